/**
 * The saved index: an image of the key index on disk, so that startup reads only the records
 * written after it.
 *
 *     heading | revision ranges … | runs of keys … | leases of keys … | ending
 *
 * The store keeps changing while the image is written. A key that changes may appear in its old or
 * new state; the records after the heading's revision bring it up to date.
 *
 * An image starts only when no sweep or index compaction is under way, so that its record count is
 * exact. It is valid until a checkpoint records a later index compaction as finished. Its
 * tombstones may then be deleted from disk, so keys deleted since the image would live on in it.
 */

import { pack, unpack } from 'msgpackr'

import { EMPTY_KEY, type Key } from '../../base/key.ts'
import type { Logger } from '../../base/ports.ts'
import { reasonOf } from '../../base/reason.ts'
import type { LeaseTable } from '../../lease/lease-table.ts'
import { loadRun, saveRun, startOfRun, type SavedRun } from '../../mvcc/saved-index.ts'
import type { SavedIndex, Store } from '../../mvcc/store.ts'
import { TreeIndex } from '../../mvcc/tree-index.ts'
import type { StateStore } from '../../storage/ports.ts'
import type { SavedRevisionRange } from '../../storage/state/revision-ranges.ts'
import type { Checkpoint } from '../apply/checkpoint.ts'
import { HeapFullError, type CheckLoad } from '../../memory/heap-check.ts'
import { nextTurn } from '../turn.ts'

/**
 * Releases up to 0.4.0 use format 1, and must ignore this one. They would not know of the dead
 * records that are kept, and would later delete the tombstones that hide them.
 */
const FORMAT = 2
/** Index leaves per slice: about a quarter of a millisecond. */
const SLICE_RUNS = 32
/** A few keys may have most of the history. A version is saved as three numbers. */
const SLICE_VERSIONS = 10_000
const SLICE_LEASES = 1000
const SLICE_REVISION_RANGES = 4

interface Heading {
  readonly format: number
  readonly revision: number
  readonly compactedRevision: number
  readonly keys: number
  /**
   * Missing up to 0.5.0. Such an image may have been left to 0.4.0, which deletes during an index
   * compaction.
   */
  readonly outlastsCompactions?: true
}

interface Ending {
  /** The store's revision when the last run was read. */
  readonly lastRevision: number
}

type Block =
  | { readonly heading: Heading }
  /** The revision ranges, under their earlier name. */
  | { readonly stretches: readonly SavedRevisionRange[] }
  | { readonly runs: readonly SavedRun[] }
  | { readonly leases: readonly (readonly [Key, bigint])[] }
  | { readonly ending: Ending }

/** A loaded image. */
export interface IndexImage extends SavedIndex {
  readonly leaseOfKey: Map<Key, bigint>
  /**
   * Counts the records up to `revision`. Some of the dead ones may have been reclaimed since, and
   * deleting those again does no harm.
   */
  readonly revisionRanges: readonly SavedRevisionRange[]
}

/** No image was made, because the store had pending work, was compacted or was replaced. */
export class OutdatedImageError extends Error {}

export async function* imageOf(
  store: Store,
  leases: LeaseTable,
  state: Pick<StateStore, 'saveRevisionRanges'>,
): AsyncGenerator<Uint8Array> {
  const {
    generation,
    completeCompactRevision: compactedRevision,
    currentRevision: revision,
  } = store
  const check = (): void => {
    if (store.generation === generation && store.completeCompactRevision === compactedRevision)
      return
    throw new OutdatedImageError('the history was compacted while its index was saved')
  }
  if (store.hasPendingSweeps || compactedRevision === undefined) {
    throw new OutdatedImageError('a sweep or compaction is still pending')
  }
  const revisionRanges = state.saveRevisionRanges()
  const keys = store.index.size
  yield block({
    heading: { format: FORMAT, revision, compactedRevision, keys, outlastsCompactions: true },
  })
  for (let at = 0; at < revisionRanges.length; at += SLICE_REVISION_RANGES) {
    yield block({ stretches: revisionRanges.slice(at, at + SLICE_REVISION_RANGES) })
    await nextTurn()
  }
  let next: Key | undefined = EMPTY_KEY
  while (next !== undefined) {
    check()
    const runs: SavedRun[] = []
    let numbers = 0
    while (next !== undefined && runs.length < SLICE_RUNS && numbers < 3 * SLICE_VERSIONS) {
      const run = startOfRun(store.index.runFrom(next), SLICE_VERSIONS)
      const saved = saveRun(run)
      runs.push(saved)
      numbers += saved[3].length
      next = run.next
    }
    yield block({ runs })
    await nextTurn()
  }
  let attached: (readonly [Key, bigint])[] = []
  for (const attachment of leases.attachments()) {
    attached.push(attachment)
    if (attached.length < SLICE_LEASES) continue
    yield block({ leases: attached })
    attached = []
    await nextTurn()
  }
  yield block({ leases: attached })
  check()
  yield block({ ending: { lastRevision: store.currentRevision } })
}

function block(content: Block): Uint8Array {
  return pack(content)
}

/** Loads the image if it is usable. A damaged one is logged and ignored. */
export async function findImage(
  state: Pick<StateStore, 'readIndex'>,
  checkpoint: Checkpoint,
  logger: Logger,
  check?: CheckLoad,
): Promise<IndexImage | undefined> {
  try {
    return await readImage(state.readIndex(), checkpoint, check)
  } catch (error) {
    if (error instanceof HeapFullError) throw error
    const reason = reasonOf(error)
    logger.warn('cannot use the saved index: startup will be slower', { error: reason })
    return undefined
  }
}

/** Returns undefined if there is no image, or it does not match the checkpoint. */
export async function readImage(
  blocks: AsyncIterable<Uint8Array>,
  { revision, compactedRevision, finishedCompactRevision }: Checkpoint,
  check?: CheckLoad,
): Promise<IndexImage | undefined> {
  const index = new TreeIndex()
  const leaseOfKey = new Map<Key, bigint>()
  const revisionRanges: SavedRevisionRange[] = []
  let heading: Heading | undefined
  for await (const bytes of blocks) {
    check?.(index, leaseOfKey.size)
    const content = unpack(bytes) as Block
    if ('heading' in content) {
      heading = content.heading
      const oldestUsable = heading.outlastsCompactions ? finishedCompactRevision : compactedRevision
      const isOutdated = heading.compactedRevision < oldestUsable
      const isAhead = heading.compactedRevision > compactedRevision
      if (heading.format !== FORMAT || isOutdated || isAhead) return undefined
    } else if (heading === undefined) {
      return undefined
    } else if ('stretches' in content) {
      // The next block reuses the memory of this one.
      for (const one of content.stretches)
        revisionRanges.push({ ...one, dead: new Uint8Array(one.dead) })
    } else if ('runs' in content) {
      for (const run of content.runs) index.append(loadRun(run), heading.keys)
      await nextTurn()
    } else if ('leases' in content) {
      for (const [key, lease] of content.leases) leaseOfKey.set(index.shared(key) ?? key, lease)
    } else {
      const { lastRevision } = content.ending
      if (lastRevision > revision) return undefined
      return { index, revision: heading.revision, lastRevision, leaseOfKey, revisionRanges }
    }
  }
  return undefined
}
