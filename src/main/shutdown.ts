/** The signals of a server process, and its orderly exit. */

import { isatty } from 'node:tty'
import type { Logger } from '../base/ports.ts'
import type { Log } from '../server/monitoring/logger.ts'
import type { RunningServer } from './running-server.ts'
import { exposedThreadsEnded } from './runtime/process-exit.ts'

/**
 * A second signal exits at once, but only after this time. One Ctrl-C can arrive twice: from the
 * terminal, and again from the parent process.
 */
const SECOND_SIGNAL_MS = 300
/** A longer shutdown is cut short. The Raft log already holds every acknowledged write. */
const STOP_LIMIT_MS = 1900
const STDIN = 0
const STDERR = 2

export class Shutdown {
  /** Set once the server has started. Until then it has acknowledged nothing, and can just exit. */
  server: Pick<RunningServer, 'extraStopMs' | 'stop' | 'stopFailure'> | undefined
  readonly #fail: (message: string) => never
  readonly #log: Log
  readonly #logger: Logger
  #sinceMs: number | undefined

  /** Installs the signal handlers. `outputs` are those of the log and the audit log. */
  constructor(log: Log, outputs: readonly string[], fail: (message: string) => never) {
    this.#fail = fail
    this.#log = log
    this.#logger = log.logger('server')
    const stop = (signal: NodeJS.Signals): void => this.#stop(signal)
    const reopen = (signal: NodeJS.Signals): void => this.#reopen(signal)
    process.on('SIGTERM', stop)
    process.on('SIGINT', stop)
    process.on('SIGHUP', stopsOnHangUp(outputs) ? stop : reopen)
    process.on('SIGUSR1', reopen)
  }

  begin(): void {
    if (this.#sinceMs !== undefined) return
    this.#sinceMs = performance.now()
    this.#exitAtLimit(this.#sinceMs)
    if (this.server === undefined) this.#exit()
    else
      void this.server
        .stop()
        .then(exposedThreadsEnded)
        .then(() => this.#exit())
  }

  /** The limit grows while calls are in flight. */
  #exitAtLimit(sinceMs: number): void {
    const leftMs = sinceMs + STOP_LIMIT_MS + (this.server?.extraStopMs ?? 0) - performance.now()
    if (leftMs > 0) setTimeout(() => this.#exitAtLimit(sinceMs), Math.min(leftMs, STOP_LIMIT_MS))
    else this.#exit()
  }

  #reopen(signal: NodeJS.Signals): void {
    this.#log.reopen()
    this.#logger.info('received signal; reopened the log files', { signal })
  }

  #stop(signal: NodeJS.Signals): void {
    if (this.#sinceMs !== undefined) {
      if (performance.now() - this.#sinceMs > SECOND_SIGNAL_MS) process.exit(1)
      return
    }
    this.#logger.info('received signal; shutting down', { signal })
    this.begin()
  }

  #exit(): void {
    this.#logger.info('server stopped')
    if (this.server?.stopFailure !== undefined) this.#fail(this.server.stopFailure)
    this.#log.close()
    process.exit(0)
  }
}

/**
 * SIGHUP means that the terminal was closed, that log files were rotated, or that systemd reloads
 * the unit. This decides at startup, because a closed terminal no longer looks like a terminal.
 */
function stopsOnHangUp(outputs: readonly string[]): boolean {
  const hasLogFile = outputs.some((output) => output !== 'stdout' && output !== 'stderr')
  return isatty(STDIN) || (isatty(STDERR) && !hasLogFile)
}
