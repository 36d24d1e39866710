/**
 * Counts and logs the connections that the server closes or refuses because of a limit, so that an
 * operator can tell which limit a client has met. The counts feed
 * `quorate_connections_closed_total`.
 */

import { CountedWarnings } from './counted-warnings.ts'
import type { Clock, LogFields, Logger } from './ports.ts'

/** The minimum time between two warnings about the same limit. */
const WARNING_INTERVAL_MS = 10_000

export class ClosedConnections<Limit extends string = string> {
  readonly #reasons: Readonly<Record<Limit, string>>
  readonly #counts: Map<string, number>
  readonly #warnings: CountedWarnings

  /** `reasons` has a short explanation for each limit, keyed by its name in the manual. */
  constructor(reasons: Readonly<Record<Limit, string>>, logger: Logger, clock: Clock) {
    this.#reasons = reasons
    this.#counts = new Map(Object.keys(reasons).map((limit) => [limit, 0]))
    this.#warnings = new CountedWarnings(logger, clock, WARNING_INTERVAL_MS)
  }

  /** By limit, including the limits that no connection has met. */
  get counts(): ReadonlyMap<string, number> {
    return this.#counts
  }

  /** A warning's `count` field includes the connections that were not logged since the last one. */
  record(limit: Limit, fields: LogFields = {}): void {
    this.#counts.set(limit, (this.#counts.get(limit) ?? 0) + 1)
    this.#warnings.warn(limit, `connection closed: ${this.#reasons[limit]}`, { limit, ...fields })
  }
}
