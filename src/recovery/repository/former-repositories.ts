/** Leaves a note in each repository that the cluster no longer writes to. See `move-note.ts`. */

import { leaveMoveNote } from '../../backup/ownership/move-note.ts'
import { readOwnership } from '../../backup/ownership/ownership.ts'
import type { SmallFiles } from '../../backup/stores/backup-store.ts'
import { reasonOf } from '../../base/reason.ts'
import type { MemberCalls, OwnFacts } from '../ports.ts'
import { knownRepository, type OwnerParts } from './owner-number.ts'
import { isOwnNumber } from './repository-standing.ts'

type Facts = Pick<OwnFacts, 'clusterId' | 'repositories' | 'location'>

/** The current repository's id, and the tag of the number that the leader holds there. */
interface Held {
  readonly id: string
  readonly tag?: string
}

export interface FormerParts extends Pick<OwnerParts, 'clock'> {
  readonly member: Pick<MemberCalls, 'log'>
  /** Opens another repository. Its calls must not block the thread, because it may hang. */
  readonly openFormer: (location: string) => Promise<SmallFiles>
}

export class FormerRepositories {
  readonly #parts: FormerParts
  /** A copied repository keeps its id, so the cluster forgets the original's location. */
  readonly #locations = new Set<string>()
  readonly #reported = new Set<string>()
  #isBusy = false

  constructor(parts: FormerParts) {
    this.#parts = parts
  }

  remember({ repositories, location }: Facts): void {
    for (const known of repositories)
      if (known.location !== location) this.#locations.add(known.location)
  }

  /** Never rejects, but may hang. `held` is the number that the leader has just taken. */
  async noteMove(facts: Facts, held: Held): Promise<void> {
    if (this.#isBusy) return
    this.#isBusy = true
    for (const location of this.#locations) {
      await this.#noteIn(location, facts, held).catch((error: unknown) => {
        this.#report(location, error)
      })
    }
    this.#isBusy = false
  }

  async #noteIn(location: string, facts: Facts, held: Held): Promise<void> {
    const { openFormer, clock } = this.#parts
    const store = await openFormer(location)
    const seen = await readOwnership(store)
    const { owner } = seen
    // The same tag shows another path to the current repository.
    if (owner?.owner !== facts.clusterId || owner.tag === held.tag) return
    const known = knownRepository(facts, owner.id)
    if (known === undefined || !isOwnNumber(owner, known)) return
    const move = { repositoryId: held.id, location: facts.location }
    await leaveMoveNote(store, seen, move, clock.wallMs())
  }

  #report(location: string, error: unknown): void {
    if (this.#reported.has(location)) return
    this.#reported.add(location)
    const problem = `cannot mark the former repository ${location} as outdated: ${reasonOf(error)}`
    void this.#parts.member.log('warn', `${problem}; make sure that no member's settings name it`)
  }
}
