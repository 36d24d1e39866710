/** All of a member's work on its repository. A server runs it in a thread, and the drills run it directly. */

import { assert } from '../../base/assert.ts'
import { LeaderBackup, type BackupParts, type LeaderStatus } from './leader-backup.ts'
import { RepositoryKeeper, type RepositoryCheck } from '../repository/repository-keeper.ts'

export class MemberBackup {
  readonly #parts: BackupParts
  readonly #keeper: RepositoryKeeper
  #leader: LeaderBackup | undefined

  constructor(parts: BackupParts) {
    this.#parts = parts
    this.#keeper = new RepositoryKeeper(parts)
  }

  check(): Promise<RepositoryCheck> {
    return this.#keeper.check()
  }

  noteRole(): Promise<void> {
    return this.#keeper.noteRole()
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
