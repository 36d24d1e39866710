/**
 * The main thread's side of a member's own backup. It copies each new revision into a buffer, in the
 * form of the backup's log, so that neither thread needs an object for it. The buffers are reused,
 * because every new one brings the main thread's next full GC closer.
 */

import type { MessagePort } from 'node:worker_threads'
import { encodeTombstone, leaseOf } from '../mvcc/kv.ts'
import type { Commit } from '../mvcc/store.ts'
import { EXPIRY, UNSTAMPED } from '../server/apply/stamp-block.ts'
import type { AppliedState } from '../server/member-view.ts'
import type { StampRun } from './ports.ts'

/** Asks for a `Tail`, or for the `StampRun`s of the revisions after `start` up to `last`. */
export type TailRequest = 'take' | { readonly start: number; readonly last: number }

/** The revisions after `start` up to `last`. `start` is the previous `last`, unless some were dropped. */
export interface Tail {
  readonly start: number
  readonly last: number
  /** A MessagePack array of records for each revision. The next take may overwrite it. */
  readonly bytes: Uint8Array
  /** The offset of the last revision. */
  readonly lastAt: number
  readonly leases: readonly bigint[]
  readonly stamps: readonly StampRun[]
}

/** A backup that falls further behind catches up with a watch. */
const MAX_BYTES = 16 * 1024 * 1024
const [FIXARRAY, ARRAY_32, BIN_32] = [0x90, 0xdd, 0xc6]
const HEAD_BYTES = 5

export class RevisionTail {
  readonly #state: Pick<AppliedState, 'store' | 'stamps' | 'leases'>
  readonly #leases = new Set<bigint>()
  #bytes = Buffer.alloc(0)
  /** Takes all bytes at once, because V8 copies a record into shared memory byte by byte. */
  #shared = new SharedArrayBuffer(0)
  #used = 0
  #lastAt = 0
  #start = 0
  #last = 0

  /** Answers the requests that arrive at `port`. */
  constructor(state: Pick<AppliedState, 'store' | 'stamps' | 'leases'>, port: MessagePort) {
    this.#state = state
    port.on('message', (request: TailRequest) => {
      const isTake = request === 'take'
      port.postMessage(isTake ? this.#take() : this.#stamps(request.start, request.last), [])
    })
  }

  onCommit({ revision, changes, sweeps }: Commit): void {
    if (revision === this.#last) return
    // The records of a sweep are written later.
    if (revision !== this.#last + 1 || sweeps?.length) return this.#restart(revision)
    this.#last = revision
    this.#lastAt = this.#used
    if (!this.#reserve(HEAD_BYTES)) return this.#restart(revision)
    if (changes.length < 16) this.#bytes[this.#used++] = FIXARRAY + changes.length
    else this.#head(ARRAY_32, changes.length)
    for (const change of changes) {
      const record = change.type === 'put' ? change.record : encodeTombstone(change.key)
      if (!this.#reserve(HEAD_BYTES + record.length)) return this.#restart(revision)
      this.#head(BIN_32, record.length)
      this.#bytes.set(record, this.#used)
      this.#used += record.length
      const lease = this.#state.leases.size > 0 ? leaseOf(record) : 0n
      if (lease !== 0n) this.#leases.add(lease)
    }
  }

  #take(): Tail {
    // A snapshot from the leader, or a bump, changes the revision without a commit.
    const { currentRevision } = this.#state.store
    if (currentRevision !== this.#last) this.#restart(currentRevision)
    const [start, last, lastAt] = [this.#start, this.#last, this.#lastAt]
    if (this.#used > this.#shared.byteLength)
      this.#shared = new SharedArrayBuffer(this.#bytes.length)
    const bytes = new Uint8Array(this.#shared, 0, this.#used)
    this.#bytes.copy(bytes)
    const leases = [...this.#leases]
    this.#restart(last)
    return { start, last, bytes, lastAt, leases, stamps: this.#stamps(start, last) }
  }

  #restart(revision: number): void {
    this.#start = this.#last = revision
    this.#used = 0
    this.#leases.clear()
  }

  #head(type: number, length: number): void {
    this.#bytes[this.#used] = type
    this.#used = this.#bytes.writeUInt32BE(length, this.#used + 1)
  }

  #reserve(count: number): boolean {
    const needed = this.#used + count
    if (needed <= this.#bytes.length) return true
    if (needed > MAX_BYTES) return false
    const larger = Buffer.allocUnsafeSlow(Math.min(2 * needed, MAX_BYTES))
    this.#bytes.copy(larger, 0, 0, this.#used)
    this.#bytes = larger
    return true
  }

  #stamps(start: number, last: number): StampRun[] {
    const { stamps } = this.#state
    const runs: StampRun[] = []
    for (let done = start; done < last;) {
      const { last: runEnd = done + 1, timeMs = 0, author = UNSTAMPED } = stamps.get(done + 1) ?? {}
      const user = typeof author === 'string' ? author : ''
      const stamp = author === UNSTAMPED ? undefined : { timeMs, user, isExpiry: author === EXPIRY }
      const end = Math.min(runEnd, last)
      runs.push([end - done, stamp])
      done = end
    }
    return runs
  }
}
