/**
 * The boundary around code that reads from or writes to a client. An unexpected exception closes
 * that client's connection, which releases its charges, and is logged and counted. A failed
 * assertion passes through, and stops the process.
 */

import { AssertionError } from './assert.ts'
import { CountedWarnings } from './counted-warnings.ts'
import type { Clock, LogFields, Logger } from './ports.ts'
import { remoteAddressOf, type RemoteEnd } from './remote-address.ts'
import { reasonOf } from './reason.ts'

/** The minimum time between two log lines about the same error. */
const LOG_INTERVAL_MS = 10_000

/** A socket, or an object that stands for one. */
export interface GuardedConnection extends RemoteEnd {
  destroy(): unknown
}

interface Emitter {
  emit(event: string, ...values: unknown[]): boolean
}

export class ConnectionGuard {
  readonly #log: CountedWarnings
  #count = 0

  constructor(logger: Logger, clock: Clock) {
    const warn = (message: string, fields?: LogFields): void => logger.error(message, fields)
    this.#log = new CountedWarnings({ warn }, clock, LOG_INTERVAL_MS)
  }

  /** The exceptions so far, for `quorate_connection_exceptions_total`. */
  get count(): number {
    return this.#count
  }

  /** Returns the result of `work`, or undefined if it threw. */
  run<Result>(connection: GuardedConnection, work: () => Result): Result | undefined {
    try {
      return work()
    } catch (error) {
      this.fail(connection, error)
      return undefined
    }
  }

  /** Guards every listener of `emitter`, including those of Node and of libraries. */
  cover(connection: GuardedConnection, emitter: Emitter): void {
    const { emit } = emitter as { emit: (this: Emitter, ...values: unknown[]) => boolean }
    emitter.emit = (...values) => this.run(connection, () => emit.apply(emitter, values)) ?? true
  }

  /** Handles an exception that the caller has caught. */
  fail(connection: GuardedConnection, error: unknown): void {
    this.report(error, { 'remote-addr': remoteAddressOf(connection) })
    connection.destroy()
  }

  /** Like `fail`, for a caller that has no connection to close, or ends only one request. */
  report(error: unknown, fields: LogFields): void {
    if (error instanceof AssertionError) throw error
    this.#count++
    const stack = error instanceof Error ? error.stack : undefined
    this.#log.tick()
    this.#log.warn(reasonOf(error), 'serving a client failed unexpectedly', {
      ...fields,
      error,
      stack,
    })
  }
}
