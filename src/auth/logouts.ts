/**
 * The logins that have been ended before their tokens expired, as replicated state. A token is
 * known here only by its ID, which is a hash.
 *
 * No entry's outcome may depend on this state, because release 0.11.0 does not keep it.
 */

import { type Fields, isCount, isText } from '../base/field.ts'

/** A full table refuses a logout, because evicting one would make its token valid again. */
export const LOGOUTS_MAX = 10_000
/** Keeps one user from filling the table. */
export const USER_LOGOUTS_MAX = 1000
/** A logout outlasts its token by this much, because the members' clocks may differ. */
export const CLOCK_MARGIN_MS = 600_000

export interface Logout {
  readonly tokenId: string
  /** Empty for a simple token that the proposer did not know. */
  readonly user: string
  /** The token's end, in Unix milliseconds. */
  readonly expiresMs: number
}

export function isLogout({ tokenId, user, expiresMs }: Fields<Logout>): boolean {
  return isText(tokenId, Infinity) && isText(user, Infinity) && isCount(expiresMs)
}

export class Logouts {
  #list: readonly Logout[] = []
  #tokenIds = new Set<string>()
  #onEnded: ((tokenIds: ReadonlySet<string>) => void) | undefined

  constructor(list?: readonly Logout[]) {
    this.adopt(list)
  }

  /** Later changes do not affect the result. */
  get list(): readonly Logout[] {
    return this.#list
  }

  /** Sets the only observer. */
  observe(onEnded: (tokenIds: ReadonlySet<string>) => void): void {
    this.#onEnded = onEnded
  }

  has(tokenId: string): boolean {
    return this.#tokenIds.has(tokenId)
  }

  hasRoom(user: string, timeMs: number): boolean {
    const needed = this.#list.filter((one) => isNeeded(one, timeMs))
    const own = needed.filter((one) => one.user === user)
    return needed.length < LOGOUTS_MAX && own.length < USER_LOGOUTS_MAX
  }

  /** Does nothing if there is no room. `timeMs` is the time of the entry. */
  add({ tokenId, user, expiresMs }: Logout, timeMs: number): void {
    if (this.has(tokenId) || !this.hasRoom(user, timeMs)) return
    for (const old of this.#list) if (!isNeeded(old, timeMs)) this.#tokenIds.delete(old.tokenId)
    this.#list = [
      ...this.#list.filter((one) => this.has(one.tokenId)),
      { tokenId, user, expiresMs },
    ]
    this.#tokenIds.add(tokenId)
    this.#onEnded?.(new Set([tokenId]))
  }

  /** Replaces the state with a checkpoint's. One without a list leaves the state as it is. */
  adopt(list: readonly Logout[] | undefined): void {
    if (list === undefined) return
    this.#list = list
    this.#tokenIds = new Set(list.map(({ tokenId }) => tokenId))
    this.#onEnded?.(this.#tokenIds)
  }
}

function isNeeded({ expiresMs }: Logout, timeMs: number): boolean {
  return timeMs - CLOCK_MARGIN_MS < expiresMs
}
