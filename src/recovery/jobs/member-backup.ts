/** All of a member's work on its place. A server runs it in a thread, and the drills run it directly. */

import { assert } from '../../base/assert.ts'
import { LeaderBackup, type BackupParts, type LeaderStatus } from './leader-backup.ts'
import { PlaceKeeper, type PlaceCheck } from '../place/place-keeper.ts'

export class MemberBackup {
  readonly #parts: BackupParts
  readonly #keeper: PlaceKeeper
  #leader: LeaderBackup | undefined

  constructor(parts: BackupParts) {
    this.#parts = parts
    this.#keeper = new PlaceKeeper(parts)
  }

  check(): Promise<PlaceCheck> {
    return this.#keeper.check()
  }

  /** Keeps the backup until `stopLeading`. Resolves with a phrase if it lacks something then. */
  lead(): Promise<string | undefined> {
    assert(this.#leader === undefined, 'a member keeps one backup at a time')
    this.#leader = new LeaderBackup(this.#parts, this.#keeper)
    return this.#leader.run().finally(() => (this.#leader = undefined))
  }

  stopLeading(): void {
    this.#leader?.stop()
  }

  leaderStatus(): LeaderStatus | undefined {
    return this.#leader?.status
  }
}
