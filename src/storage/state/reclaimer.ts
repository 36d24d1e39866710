/**
 * Deletes the dead records of one run of revision ranges, and has LevelDB merge just that part.
 *
 * A start without a saved index takes each key's last record for its state. If a tombstone were
 * deleted while an older put of its key remained, the key would come back:
 *
 *     k: put@5  deleted@8   compacted at 9   ──start──►   put@5        alive again?
 *
 * So a tombstone is held while an older range has a dead put with the same key hash. Within a run,
 * puts and tombstones are deleted in one atomic batch, which is durable before the next run begins.
 */

import { keyToBytes, type Key } from '../../base/key.ts'
import type { WriteBatch } from '../leveldb/reused-batch.ts'
import { nextTurn } from '../next-turn.ts'
import type { ReclaimScope } from '../ports.ts'
import { type RecordCodec, storedBound } from '../record-codec.ts'
import { DeadRecords } from './dead-records.ts'
import { dueRun, holdsTooMuch, oldestRun, type RangeRun } from './reclaim-choice.ts'
import type { RecordFlusher } from './record-flusher.ts'
import type { StateDatabase } from './state-database.ts'
import type { StateReads } from './state-reads.ts'
import type { RevisionRange, RevisionRanges } from './revision-ranges.ts'

/** Each is about a millisecond of work. */
const SLICE_DELETIONS = 1000
const SLICE_LOOKUPS = 30_000

export interface ReclaimerPorts {
  readonly database: StateDatabase
  readonly flusher: RecordFlusher
  readonly reads: StateReads
  readonly codec: RecordCodec
  /** Returns the bytes of a record's key and value. */
  readonly sizeOf: (key: Uint8Array) => number
}

/** The tombstones that stay in a range. */
interface Remainder {
  readonly range: RevisionRange
  readonly held: DeadRecords
  heldBytes: number
}

interface Deletions {
  readonly remainders: readonly Remainder[]
  /** The lowest and the highest stored key in the batch, unless it is empty. */
  readonly bounds: { readonly first: Buffer; readonly last: Buffer } | undefined
}

export class Reclaimer {
  readonly #ports: ReclaimerPorts
  /** Too many tombstones were held. This stays set until nothing is dead. */
  #isReclaimingAll = false

  constructor(ports: ReclaimerPorts) {
    this.#ports = ports
  }

  /** Returns the next run to reclaim. Due runs come first, because they free space soonest. */
  choose(ranges: RevisionRanges, scope: ReclaimScope): RangeRun | undefined {
    if (ranges.deadBytes === 0) this.#isReclaimingAll = false
    else this.#isReclaimingAll ||= holdsTooMuch(ranges)
    if (this.#isReclaimingAll) return oldestRun(ranges)
    return dueRun(ranges, scope === 'best') ?? (scope === 'due' ? undefined : oldestRun(ranges))
  }

  /** Changes nothing if it is canceled while it waits for reads. */
  async reclaim(ranges: RevisionRanges, run: RangeRun, isCancelled: () => boolean): Promise<void> {
    const { database, flusher, reads } = this.#ports
    const position = ranges.all.findIndex((range) => range === run[0])
    const older = ranges.all.slice(0, position)
    const heldHashes = await hashesToHold(run, older)
    const batch = database.records.batch()
    const { remainders, bounds } = await this.#fill(batch, run, heldHashes)
    const isDeleted =
      bounds === undefined ||
      (await reads.between(() => flusher.writeAlone(batch, bounds.last), isCancelled))
    await batch.close()
    if (!isDeleted) return
    for (const { range, held, heldBytes } of remainders) {
      ranges.onReclaimed(range, held, heldBytes)
    }
    ranges.joinSmall()
    if (bounds === undefined) return
    await database.rewriteRecords(bounds.first, bounds.last)
    reads.markOutdated()
  }

  async #fill(
    batch: WriteBatch,
    run: RangeRun,
    heldHashes: ReadonlySet<number>,
  ): Promise<Deletions> {
    const { codec, sizeOf } = this.#ports
    const remainders = run.map((range) => ({ range, held: new DeadRecords(), heldBytes: 0 }))
    let first: Key | undefined
    let last: Key | undefined
    let work = 0
    for (const remainder of remainders) {
      const { dead } = remainder.range
      for (let at = 0; at < dead.count; at++) {
        const key = dead.revisionKey(at)
        if (dead.isTombstone(at) && heldHashes.has(dead.keyHash(at))) {
          remainder.held.add(key, dead.keyHash(at))
          remainder.heldBytes += sizeOf(keyToBytes(key))
        } else {
          batch.del(codec.key(key))
          if (first === undefined || key < first) first = key
          if (last === undefined || key > last) last = key
        }
        if (++work % SLICE_DELETIONS === 0) await nextTurn()
      }
    }
    if (first === undefined || last === undefined) return { remainders, bounds: undefined }
    const bounds = { first: storedBound(keyToBytes(first)), last: storedBound(keyToBytes(last)) }
    return { remainders, bounds }
  }
}

/** Returns the key hashes that have both a tombstone in `run` and a dead put in `older`. */
async function hashesToHold(run: RangeRun, older: readonly RevisionRange[]): Promise<Set<number>> {
  const deleted = new Set<number>()
  await visitDead(run, (hash, isTombstone) => {
    if (isTombstone) deleted.add(hash)
  })
  const held = new Set<number>()
  if (deleted.size === 0) return held
  await visitDead(older, (hash, isTombstone) => {
    if (!isTombstone && deleted.has(hash)) held.add(hash)
  })
  return held
}

async function visitDead(
  ranges: readonly RevisionRange[],
  visit: (keyHash: number, isTombstone: boolean) => void,
): Promise<void> {
  let work = 0
  for (const { dead } of ranges) {
    for (let at = 0; at < dead.count; at++) {
      visit(dead.keyHash(at), dead.isTombstone(at))
      if (++work % SLICE_LOOKUPS === 0) await nextTurn()
    }
  }
}
