/**
 * Counts recent login failures by user and by address, and delays further attempts exponentially. A
 * user whose password is being guessed can still log in, after the delay.
 *
 * An address is charged once for each different guess. A repeat reveals nothing, and comes from a
 * client with an outdated password, which may share a proxy's address with everyone else.
 */

import type { Clock } from '../../../base/ports.ts'

/** Failures allowed within the window before logins are delayed. */
const FREE_FAILURES = 10
const WINDOW_MS = 60_000
const FIRST_DELAY_MS = 100
/** etcdctl allows 2 s for a login, which must also cover checking the password. */
const DELAY_MS_MAX = 1000
/** This many failures already cause the longest delay. */
const GUESSES_MAX = FREE_FAILURES + Math.ceil(Math.log2(DELAY_MS_MAX / FIRST_DELAY_MS))
/** Limits the names and addresses tracked, because clients can invent names. */
const COUNTED_MAX = 10_000

interface Failures {
  count: number
  /** Only for an address. */
  readonly guesses: string[]
  readonly untilMs: number
}

export class LoginAttempts {
  readonly #clock: Clock
  readonly #failures = new Map<string, Failures>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** How long the next login must wait before its password is checked. */
  delayMs(user: string, address: string): number {
    const count = Math.max(...keysOf(user, address).map((key) => this.#count(key)))
    if (count < FREE_FAILURES) return 0
    return Math.min(FIRST_DELAY_MS * 2 ** (count - FREE_FAILURES), DELAY_MS_MAX)
  }

  /** `guess` is equal for attempts with the same user, password and stored hash. */
  onFailure(user: string, address: string, guess: string): void {
    const [userKey, addressKey] = keysOf(user, address)
    this.#open(userKey).count++
    const failures = this.#open(addressKey)
    if (failures.count >= GUESSES_MAX || failures.guesses.includes(guess)) return
    failures.guesses.push(guess)
    failures.count++
  }

  #open(key: string): Failures {
    const known = this.#current(key)
    if (known !== undefined) return known
    if (this.#failures.size >= COUNTED_MAX) this.#forgetOldest()
    const failures = { count: 0, guesses: [], untilMs: this.#clock.nowMs() + WINDOW_MS }
    this.#failures.set(key, failures)
    return failures
  }

  #count(key: string): number {
    return this.#current(key)?.count ?? 0
  }

  #current(key: string): Failures | undefined {
    const known = this.#failures.get(key)
    if (known === undefined || this.#clock.nowMs() < known.untilMs) return known
    this.#failures.delete(key)
    return undefined
  }

  #forgetOldest(): void {
    const [oldest] = this.#failures.keys()
    if (oldest !== undefined) this.#failures.delete(oldest)
  }
}

function keysOf(user: string, address: string): readonly [string, string] {
  return [`user ${user}`, `address ${address}`]
}
