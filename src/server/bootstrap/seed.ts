/**
 * Starts a new cluster from a seed, such as a backup. When all members are empty, one of them
 * creates a cluster of its own from the data. That cluster lists the others as removed, so they
 * rejoin it like members that lost their disks, and get the same data through Raft.
 *
 * Invariant: at most one member fills its directory. A member first claims that role, and then sees
 * that all others are still empty and claim nothing. If two claim, the later sees the earlier.
 */

import type { InitialMember } from '../../config/initial-cluster.ts'
import type { SeedOffer } from '../../peer/newcomer-codec.ts'
import type { RestoredIdentity } from '../etcd-files/etcd-restore.ts'
import { founding, type Origin } from './origin.ts'

/** The offers of all members of --initial-cluster, by name and in the order of names. */
export type Offers = ReadonlyMap<string, string>

export interface Seed {
  /** Tells the other members what this one could start with. */
  readonly offer: string
  /** Whether this member has nothing to offer, and agrees to found an empty cluster. */
  readonly mayFoundEmpty: boolean
  /** Names the member that fills its directory, if any. It must depend only on the offers. */
  choose(offers: Offers): string | undefined
  /**
   * Creates this member's data directory. The ids derive from the cluster token and the suffix.
   * Resolves with a sentence for the operator if it cannot.
   */
  fill(
    identityOf: (tokenSuffix: string) => RestoredIdentity,
    offers: Offers,
  ): Promise<string | undefined>
}

export class Seeding {
  readonly #seed: Seed
  readonly #name: string
  readonly #members: readonly InitialMember[]
  readonly #token: string
  #isClaiming = false

  constructor(seed: Seed, name: string, members: readonly InitialMember[], token: string) {
    this.#seed = seed
    this.#name = name
    this.#members = members
    this.#token = token
  }

  get offer(): SeedOffer {
    return { text: this.#seed.offer, isClaiming: this.#isClaiming }
  }

  /** Takes one round of offers by peer URL. Returns undefined unless this member has tried to fill. */
  async onRound(byUrl: ReadonlyMap<string, SeedOffer | undefined>): Promise<Origin | undefined> {
    const offers = new Map<string, string>()
    for (const { name, peerUrls } of this.#members.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
      const offer = peerUrls.map((url) => byUrl.get(url)).find(Boolean)
      if (name === this.#name) offers.set(name, this.#seed.offer)
      else if (offer?.isClaiming === false) offers.set(name, offer.text)
    }
    const hadClaimed = this.#isClaiming
    this.#isClaiming =
      offers.size === this.#members.length && this.#seed.choose(offers) === this.#name
    return hadClaimed && this.#isClaiming ? this.#fill(offers) : undefined
  }

  async #fill(offers: Offers): Promise<Origin> {
    const own = this.#members.filter(({ name }) => name === this.#name)
    const { members, memberId } = founding(this.#name, this.#members, this.#token)
    const removed = members.map(({ id }) => id).filter((id) => id !== memberId)
    let origin = founding(this.#name, own, this.#token)
    const message = await this.#seed.fill((suffix) => {
      origin = founding(this.#name, own, this.#token + suffix)
      return { ...origin, removed }
    }, offers)
    return message === undefined ? origin : { ok: false, message }
  }
}
