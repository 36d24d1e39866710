/**
 * The logins that have been ended before their tokens expired, as replicated state. A token is
 * known here only by its ID, which is a hash.
 *
 * No entry's outcome may depend on this state, because release 0.11.0 does not keep it.
 */

import { assert } from '../base/assert.ts'
import { type Fields, isCount, isText } from '../base/field.ts'
import { Heap, type HeapItem } from '../base/heap.ts'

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

/** A logout's place in a heap, ranked by the token's end. */
interface Expiry extends HeapItem {
  readonly logout: Logout
}

export class Logouts {
  /** In the order of their entries. Each has the logout's place in its user's heap. */
  readonly #byTokenId = new Map<string, Expiry>()
  readonly #all = new Heap<Expiry>()
  readonly #byUser = new Map<string, Heap<Expiry>>()
  /** Built when a checkpoint asks for it, and kept until the next change. */
  #list: readonly Logout[] | undefined
  #onEnded: ((tokenIds: ReadonlySet<string>) => void) | undefined

  constructor(list?: readonly Logout[]) {
    this.adopt(list)
  }

  /** Later changes do not affect the result. */
  get list(): readonly Logout[] {
    return (this.#list ??= Array.from(this.#byTokenId.values(), ({ logout }) => logout))
  }

  /** Sets the only observer. */
  observe(onEnded: (tokenIds: ReadonlySet<string>) => void): void {
    this.#onEnded = onEnded
  }

  has(tokenId: string): boolean {
    return this.#byTokenId.has(tokenId)
  }

  hasRoom(user: string, timeMs: number): boolean {
    // No heap ever exceeds its limit, so a single logout that is no longer needed makes room.
    const isFull = (heap: Heap<Expiry> | undefined, max: number): boolean =>
      heap?.first !== undefined && heap.size >= max && isNeeded(heap.first.logout, timeMs)
    return !isFull(this.#all, LOGOUTS_MAX) && !isFull(this.#byUser.get(user), USER_LOGOUTS_MAX)
  }

  /** Does nothing if there is no room. `timeMs` is the time of the entry. */
  add({ tokenId, user, expiresMs }: Logout, timeMs: number): void {
    if (this.has(tokenId) || !this.hasRoom(user, timeMs)) return
    while (this.#all.first && !isNeeded(this.#all.first.logout, timeMs))
      this.#remove(this.#all.first)
    this.#insert({ tokenId, user, expiresMs })
    this.#list = undefined
    this.#onEnded?.(new Set([tokenId]))
  }

  /** Replaces the state with a checkpoint's. One without a list leaves the state as it is. */
  adopt(list: readonly Logout[] | undefined): void {
    if (list === undefined) return
    for (const index of [this.#byTokenId, this.#all, this.#byUser]) index.clear()
    for (const logout of list) this.#insert(logout)
    this.#list = list
    this.#onEnded?.(new Set(this.#byTokenId.keys()))
  }

  #insert(logout: Logout): void {
    const { tokenId, user, expiresMs: rank } = logout
    const own = { logout, rank, slot: -1 }
    const ofUser = this.#byUser.get(user) ?? new Heap()
    ofUser.push(own)
    this.#byUser.set(user, ofUser)
    this.#byTokenId.set(tokenId, own)
    this.#all.push({ logout, rank, slot: -1 })
  }

  #remove(expiry: Expiry): void {
    const { tokenId, user } = expiry.logout
    const [own, ofUser] = [this.#byTokenId.get(tokenId), this.#byUser.get(user)]
    assert(own !== undefined && ofUser !== undefined, 'a logout is in every index')
    this.#all.remove(expiry)
    this.#byTokenId.delete(tokenId)
    ofUser.remove(own)
    if (ofUser.size === 0) this.#byUser.delete(user)
  }
}

function isNeeded({ expiresMs }: Logout, timeMs: number): boolean {
  return timeMs - CLOCK_MARGIN_MS < expiresMs
}
