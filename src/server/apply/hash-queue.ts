/**
 * Queues input for the state hash. The hash needs every change of every entry in order, but a sweep
 * reports its changes in slices, so later entries wait here until it is done.
 *
 * Invariant: an unfinished sweep is at the front of the queue, or after another unfinished sweep.
 */

import { assert } from '../../base/assert.ts'
import type { Change } from '../../mvcc/change.ts'
import type { Commit } from '../../mvcc/commit.ts'
import { Sweep } from '../../mvcc/sweep.ts'
import type { Entry } from '../../raft/types.ts'
import type { StateHash } from './state-hash.ts'

/** Items hashed per new entry. An entry adds at most three, so the queue drains under any load. */
const TAKEN_PER_ENTRY = 6

interface CommitBegin {
  readonly type: 'commit'
  readonly revision: number
  /** The total number of changes. */
  readonly count: number
}

interface EntryEnd {
  readonly type: 'end'
  readonly entry: Entry
  readonly operation: string
  readonly outcome: string
  readonly revision: number
}

interface HashRequest {
  readonly type: 'request'
  readonly onHash: (hash: number) => void
}

/** Queued in the order in which they are hashed. */
type Waiting = CommitBegin | readonly Change[] | Sweep | EntryEnd | HashRequest

export class HashQueue {
  readonly #hash: StateHash
  #waiting: Waiting[]
  /** The index of the queue's first item in `#waiting`. */
  #head: number

  constructor(hash: StateHash) {
    this.#hash = hash
    this.#waiting = []
    this.#head = 0
  }

  /** Whether the hash lags behind the applied index. */
  get isBehind(): boolean {
    return this.#waiting.length > 0
  }

  /** Roughly the number of queued entries and transactions. */
  get length(): number {
    return this.#waiting.length - this.#head
  }

  change(commit: Commit): void {
    if (this.isBehind || commit.sweeps !== undefined) this.#waiting.push(...piecesOf(commit))
    else this.#hash.change(commit)
  }

  endEntry(entry: Entry, operation: string, outcome: string, revision: number): void {
    if (!this.isBehind) return this.#hash.endEntry(entry, operation, outcome, revision)
    this.#waiting.push({ type: 'end', entry, operation, outcome, revision })
    this.step(TAKEN_PER_ENTRY)
  }

  /** Calls back with the hash once everything queued so far is hashed; at once if nothing is. */
  requestHash(onHash: (hash: number) => void): void {
    if (this.isBehind) this.#waiting.push({ type: 'request', onHash })
    else onHash(this.#hash.value)
  }

  /** Hashes a batch of changes from the oldest unfinished sweep. */
  onSwept(sweep: Sweep, changes: readonly Change[]): void {
    this.step(Infinity)
    assert(this.#waiting[this.#head] === sweep, 'sweeps are written in order')
    this.#hash.addChanges(changes)
    if (!sweep.isWritten) return
    this.#head++
    this.#forgetTaken()
  }

  /** Hashes up to `max` items. Returns false at a sweep or when the queue is empty. */
  step(max: number): boolean {
    for (let i = 0; i < max; i++) {
      const next = this.#waiting[this.#head]
      if (next === undefined || next instanceof Sweep) {
        this.#forgetTaken()
        return false
      }
      this.#head++
      this.#take(next)
    }
    return true
  }

  /** Empties the queue after the state was replaced. */
  clear(): void {
    this.#waiting = []
    this.#head = 0
  }

  #take(next: Exclude<Waiting, Sweep>): void {
    if (!('type' in next)) this.#hash.addChanges(next)
    else if (next.type === 'request') next.onHash(this.#hash.value)
    else if (next.type === 'commit') this.#hash.beginCommit(next.revision, next.count)
    else this.#hash.endEntry(next.entry, next.operation, next.outcome, next.revision)
  }

  #forgetTaken(): void {
    if (this.#head === 0) return
    this.#waiting = this.#waiting.slice(this.#head)
    this.#head = 0
  }
}

function piecesOf({ revision, sweeps = [], changes }: Commit): Waiting[] {
  const count = sweeps.reduce((sum, sweep) => sum + sweep.count, changes.length)
  if (count === 0) return []
  const pieces: Waiting[] = [{ type: 'commit', revision, count }]
  let taken = 0
  for (const sweep of sweeps) {
    pieces.push(changes.slice(taken, sweep.changesBefore), sweep)
    taken = sweep.changesBefore
  }
  pieces.push(changes.slice(taken))
  return pieces
}
