/**
 * Rate-limits warnings that clients or peers can trigger at will: logs the first, then at most one
 * line per interval, with a count.
 */

import type { Clock, LogFields, Logger } from './ports.ts'

/** The most keys tracked at once. Warnings with further keys are dropped. */
const MAX_KEYS = 100

interface Warning {
  readonly message: string
  readonly fields: LogFields
  /** Occurrences not logged yet. */
  count: number
  loggedMs: number
}

export class CountedWarnings {
  readonly #logger: Pick<Logger, 'warn'>
  readonly #clock: Clock
  readonly #intervalMs: number
  readonly #onFirst: () => void
  readonly #recent = new Map<string, Warning>()

  /** `onFirst` is called when ticks become necessary after a quiet period. */
  constructor(
    logger: Pick<Logger, 'warn'>,
    clock: Clock,
    intervalMs: number,
    onFirst: () => void = () => undefined,
  ) {
    this.#logger = logger
    this.#clock = clock
    this.#intervalMs = intervalMs
    this.#onFirst = onFirst
  }

  /** Whether `tick` has nothing to do. */
  get isQuiet(): boolean {
    return this.#recent.size === 0
  }

  /** Warnings with the same `key` are counted together, and the latest fields are logged. */
  warn(key: string, message: string, fields: LogFields = {}): void {
    const before = this.#recent.get(key)
    if (before === undefined && this.#recent.size >= MAX_KEYS) return
    const { count, loggedMs } = before ?? { count: 0, loggedMs: -Infinity }
    const warning = { message, fields, count: count + 1, loggedMs }
    if (this.isQuiet) this.#onFirst()
    this.#recent.set(key, warning)
    if (this.#isDue(warning)) this.#log(warning)
  }

  /** Call periodically: logs pending counts and forgets old keys. */
  tick(): void {
    for (const [key, warning] of this.#recent) {
      if (!this.#isDue(warning)) continue
      if (warning.count > 0) this.#log(warning)
      else this.#recent.delete(key)
    }
  }

  #isDue({ loggedMs }: Warning): boolean {
    return this.#clock.nowMs() - loggedMs >= this.#intervalMs
  }

  #log(warning: Warning): void {
    this.#logger.warn(warning.message, { ...warning.fields, count: warning.count })
    warning.count = 0
    warning.loggedMs = this.#clock.nowMs()
  }
}
