/**
 * Checks a user's password. A wrong password costs the same for every user, and more with each
 * failure. A correct one goes through bcrypt only once:
 *
 *     password ─► cached as correct, and no sign of guessing ─► accept
 *              ├► already being checked ─► share that result
 *              └► the address's lane ─► delay after recent failures ─► bcrypt, in a thread
 *
 * Correct passwords are cached because all clients log in again after a restart, some once per
 * connection. The cache holds only HMACs, which reveal no password and are useless to another
 * process.
 */

import { createHmac, randomBytes } from 'node:crypto'
import type { Passwords } from '../../../auth/passwords.ts'
import type { LoginAttempts } from './login-attempts.ts'
import { LoginLanes } from './login-lanes.ts'

/** This many concurrent checks for one user suggest guessing, so the cache is bypassed. */
const QUICK_COMPARISONS_MAX = 10
const KNOWN_MAX = 10_000

export interface CheckedLogin {
  readonly user: string
  readonly password: string
  /** Without the port. */
  readonly address: string
  /** Undefined if the user does not exist or has no password. */
  readonly passwordHash: string | undefined
}

export class PasswordCheck {
  readonly #passwords: Passwords
  readonly #attempts: LoginAttempts
  readonly #lanes = new LoginLanes()
  readonly #wait: (ms: number) => Promise<void>
  /** The HMAC key, which never leaves this process. */
  readonly #secret = randomBytes(32)
  /** Fingerprints of correct passwords, by bcrypt hash. The hash changes with the password. */
  readonly #known = new Map<string, string>()
  /** Checks in progress, by user and fingerprint. */
  readonly #comparisons = new Map<string, Map<string, Promise<boolean>>>()

  constructor(passwords: Passwords, attempts: LoginAttempts, wait: (ms: number) => Promise<void>) {
    this.#passwords = passwords
    this.#attempts = attempts
    this.#wait = wait
  }

  async isRight(login: CheckedLogin): Promise<boolean> {
    const { user, address, passwordHash } = login
    const fingerprint = this.#fingerprintOf(login)
    const comparisons = this.#comparisons.get(user)
    const isQuick =
      (comparisons?.size ?? 0) < QUICK_COMPARISONS_MAX &&
      this.#attempts.delayMs(user, address) === 0
    if (isQuick && passwordHash !== undefined && this.#known.get(passwordHash) === fingerprint)
      return true
    return comparisons?.get(fingerprint) ?? this.#begin(login, fingerprint)
  }

  #begin(login: CheckedLogin, fingerprint: string): Promise<boolean> {
    const { user, address } = login
    const comparisons = this.#comparisonsOf(user)
    const comparison = this.#lanes
      .run(address, () => this.#compare(login, fingerprint))
      .finally(() => {
        comparisons.delete(fingerprint)
        if (comparisons.size === 0) this.#comparisons.delete(user)
      })
    comparisons.set(fingerprint, comparison)
    this.#comparisons.set(user, comparisons)
    return comparison
  }

  async #compare(login: CheckedLogin, fingerprint: string): Promise<boolean> {
    const { user, address, password, passwordHash } = login
    const delayMs = this.#attempts.delayMs(user, address)
    if (delayMs > 0) await this.#wait(delayMs)
    const isRight = await this.#passwords.matches(password, passwordHash)
    if (!isRight) this.#attempts.onFailure(user, address, this.#hmacOf(fingerprint + user))
    else if (passwordHash !== undefined) this.#remember(passwordHash, fingerprint)
    return isRight
  }

  #comparisonsOf(user: string): Map<string, Promise<boolean>> {
    return this.#comparisons.get(user) ?? new Map<string, Promise<boolean>>()
  }

  #remember(passwordHash: string, fingerprint: string): void {
    if (this.#known.size >= KNOWN_MAX) this.#known.clear()
    this.#known.set(passwordHash, fingerprint)
  }

  /** Unique for each pair of password and hash. */
  #fingerprintOf({ password, passwordHash = '' }: CheckedLogin): string {
    return this.#hmacOf(`${passwordHash}\0${password}`)
  }

  #hmacOf(text: string): string {
    return createHmac('sha256', this.#secret).update(text).digest('base64')
  }
}
