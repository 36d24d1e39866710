/**
 * The Raft log on LevelDB: one synced write of one value per group commit (log-block.ts).
 *
 *   00               anchor: blocks before it are obsolete
 *   segment-…        nested databases that hold the blocks (log-segments.ts)
 *   durable-mark     a file beside them (durable-marker.ts)
 *
 * Invariant: open() either returns every entry whose append resolved, or fails. Exception: the
 * marker is not synced, so after a power loss, damage to the newest writes may go unnoticed.
 *
 * Compaction advances the anchor and moves the segments entirely before it to the tail. If there
 * are any, the anchor is synced first, because the old anchor needs their blocks. Otherwise it is
 * not synced: losing it in a crash only makes the log longer.
 */

import { join } from 'node:path'

import { assert } from '../../base/assert.ts'
import type { Logger } from '../../base/ports.ts'
import type { Entry } from '../../raft/types.ts'
import { encodeMark, MARKER_NAME, readMarker } from './durable-marker.ts'
import { FailStop } from '../fail-stop.ts'
import { REAL_FILES } from '../files.ts'
import type { Files } from '../files.ts'
import type { DiskSpace } from '../free-space.ts'
import type { OverwritableFile } from '../leveldb/level-appender.ts'
import type { LevelDatabase, OpenedLevel } from '../leveldb/level.ts'
import { BlockEncoder, decodeAnchor, decodeBlock, encodeAnchor, FIRST_ANCHOR } from './log-block.ts'
import type { LogAnchor, StoredBlock } from './log-block.ts'
import { EntryReplay } from './entry-replay.ts'
import { LogReplay } from './log-replay.ts'
import { blockKey, type StoredBlockEntry } from './log-segment.ts'
import { LogSegments, removeLeftovers, type LogFailure } from './log-segments.ts'
import type { LogBlock, RaftLogStore, RecoveredLog, StorageOptions } from '../ports.ts'
import { corrupt, explainFailure, explainOpenFailure, type StorageFailure } from '../failure.ts'

export type OpenedRaftLog =
  | { readonly ok: true; readonly store: RaftLogStore; readonly recovered: RecoveredLog }
  | StorageFailure

const ANCHOR_KEY = Buffer.from([0])

/** This database holds only the anchor. */
const LEVEL_OPTIONS = {
  writeBufferSize: 64 * 1024,
  cacheSize: 64 * 1024,
  maxFileSize: 1024 * 1024,
  maxOpenFiles: 100,
}

/**
 * Opens and replays the log in `directory`, or creates it if the directory is absent or empty. A
 * torn tail that was never acknowledged is dropped. Any other missing or changed data is an error.
 */
export async function openRaftLogStore(
  directory: string,
  options: StorageOptions,
): Promise<OpenedRaftLog> {
  const { files = REAL_FILES, logger, unsafeNoFsync = false, appendsInPool = false } = options
  const opened = await openAnchor(files, directory)
  if (!opened.ok) return opened
  const { db } = opened
  const failStop = new FailStop(options.onFatal)
  const onFailure: LogFailure = (doing, error) => {
    failStop.fail(explainFailure(`${doing} the raft log`, directory, error), error)
  }
  // LevelDB locks the database of the anchor, so this process has the directory to itself.
  const segments = new LogSegments(
    { files, logger, onFailure, isSynced: !unsafeNoFsync, appendsInPool },
    directory,
  )
  let marker: OverwritableFile | undefined
  const refuse = async (failure: StorageFailure): Promise<StorageFailure> => {
    await segments.close()
    await db.close()
    await marker?.close()
    return failure
  }
  try {
    const read = await readLog(directory, db, segments, new EntryReplay(options.loadedLogBytes))
    if (!read.ok) return await refuse(read)
    const { replay, recovered } = read
    const markerPath = join(directory, MARKER_NAME)
    const problem = await checkMarker(files, markerPath, replay, logger)
    if (problem !== undefined) return await refuse(corrupt(directory, problem))
    // The recovered blocks are durable now: LevelDB has rewritten them as synced tables.
    await segments.retireBefore(replay.anchor.sequence)
    await segments.dropTail(replay.compacted)
    marker = await files.openOverwritable(markerPath)
    const { nextSequence, lastIndex, checksum } = replay
    await marker.rewrite(encodeMark({ sequence: nextSequence - 1, lastIndex, checksum }))
    const store = new LevelRaftLogStore(db, segments, marker, replay, failStop, onFailure)
    return { ok: true, store, recovered }
  } catch (error) {
    return refuse(explainOpenFailure(directory, error))
  }
}

/** The tail must not keep a member from starting on a full disk. */
async function openAnchor(files: Files, directory: string): Promise<OpenedLevel> {
  const opened = await files.openLevel(directory, LEVEL_OPTIONS)
  // LevelDB locks before it writes, so this error also shows that no other process has the log.
  if (opened.ok || !/No space left|quota exceeded/.test(opened.message)) return opened
  const hasFreed = await removeLeftovers(files, directory).catch(() => false)
  return hasFreed ? files.openLevel(directory, LEVEL_OPTIONS) : opened
}

type ReadLog =
  | { readonly ok: true; readonly replay: LogReplay; readonly recovered: RecoveredLog }
  | StorageFailure

async function readLog(
  directory: string,
  db: LevelDatabase,
  segments: LogSegments,
  entries: EntryReplay,
): Promise<ReadLog> {
  const anchor = await readAnchor(db)
  if (anchor === undefined) return corrupt(directory, 'its anchor record is damaged')
  const replay = new LogReplay(anchor)
  let bytes = 0
  for await (const opened of segments.open()) {
    if (!opened.ok) return opened
    const { segment } = opened
    const onBlock = (block: StoredBlock, length: number): void => {
      entries.add(block)
      segments.index.add(block, segment, 'recovered', bytes, bytes + length)
      bytes += length
    }
    for await (const blocks of segment.read(anchor.sequence)) {
      const problem = addBlocks(replay, blocks, onBlock)
      if (problem !== undefined) return corrupt(directory, problem)
    }
  }
  // Compaction leaves the newest block, which has the vote.
  const wasCompacted = anchor.sequence > FIRST_ANCHOR.sequence || anchor.compacted > 0
  if (wasCompacted && replay.nextSequence === anchor.sequence) {
    return corrupt(directory, `all group commits after index ${anchor.compacted} are missing`)
  }
  const { hardState, compacted } = replay
  const recovered = { hardState, ...entries.live(compacted), compacted, bytes }
  return { ok: true, replay, recovered }
}

async function readAnchor(db: LevelDatabase): Promise<LogAnchor | undefined> {
  const value = await db.get(ANCHOR_KEY)
  return value === undefined ? FIRST_ANCHOR : decodeAnchor(value)
}

/** Adds the blocks to the replay. Returns a description of the first damage, if any. */
function addBlocks(
  replay: LogReplay,
  blocks: readonly StoredBlockEntry[],
  onBlock: (block: StoredBlock, length: number) => void,
): string | undefined {
  for (const [key, value] of blocks) {
    const block = decodeBlock(value)
    const where = `the group commit after index ${replay.lastIndex}`
    if (typeof block === 'string') return `${where} cannot be read: ${block}`
    if (Buffer.compare(key, blockKey(block.sequence)) !== 0) {
      return `${where} is stored in the wrong place`
    }
    const problem = replay.problemWith(block)
    if (problem !== undefined) return problem
    replay.add(block, block.checksum)
    onBlock(block, value.length)
  }
  return undefined
}

/** Compares the log with the marker, and describes any acknowledged data that is missing. */
async function checkMarker(
  files: Files,
  path: string,
  replay: LogReplay,
  logger: Logger,
): Promise<string | undefined> {
  const found = await readMarker(files, path)
  const lastSequence = replay.nextSequence - 1
  if (found.kind !== 'found') {
    if (lastSequence > 0) logger.warn('raft log has no durable mark', { path, kind: found.kind })
    return undefined
  }
  const { mark } = found
  if (mark.sequence > lastSequence) {
    const count = mark.sequence - lastSequence
    return `it ends at index ${replay.lastIndex}, but the ${count} group commits after it, up to index ${mark.lastIndex}, had been acknowledged`
  }
  const checksum = replay.checksumAt(mark.sequence)
  if (checksum !== undefined && checksum !== mark.checksum) {
    return `the group commit that ended at index ${mark.lastIndex} is not the one that was written`
  }
  return undefined
}

class LevelRaftLogStore implements RaftLogStore {
  readonly #db: LevelDatabase
  readonly #segments: LogSegments
  readonly #marker: OverwritableFile
  readonly #replay: LogReplay
  readonly #failStop: FailStop
  readonly #onFailure: LogFailure
  readonly #encoder: BlockEncoder
  #appending: Promise<void> | undefined
  /** The write of the empty block that `seal` adds. The caller's next write waits for it. */
  #sealing: Promise<void> | undefined
  #compacting: Promise<void>

  constructor(
    db: LevelDatabase,
    segments: LogSegments,
    marker: OverwritableFile,
    replay: LogReplay,
    failStop: FailStop,
    onFailure: LogFailure,
  ) {
    this.#db = db
    this.#segments = segments
    this.#marker = marker
    this.#replay = replay
    this.#failStop = failStop
    this.#onFailure = onFailure
    this.#encoder = new BlockEncoder()
    this.#appending = undefined
    this.#compacting = Promise.resolve()
  }

  get segmentFolders(): readonly string[] {
    return this.#segments.folders
  }

  get isDirect(): boolean {
    return this.#segments.isDirect
  }

  get compacted(): number {
    return this.#replay.compacted
  }

  bytesAfter(index: number): number {
    return this.#segments.index.bytesAfter(index)
  }

  diskSpace(): Promise<DiskSpace | undefined> {
    return this.#segments.diskSpace()
  }

  read(first: number, last: number): Promise<Entry[]> {
    return this.#segments.read(first, last)
  }

  append(block: LogBlock, mayBlock = false): Promise<void> {
    if (this.#sealing !== undefined) return this.#sealing.then(() => this.append(block, mayBlock))
    const { entries } = block
    assertContiguous(entries, this.#replay)
    const { nextSequence, checksum, compacted } = this.#replay
    const hardState = block.hardState ?? this.#replay.hardState
    // No object spread here: it took 5% of a follower's CPU time.
    const stored = {
      sequence: nextSequence,
      previousChecksum: checksum,
      compacted,
      reset: false,
      hardState,
      entries,
    }
    return this.#write(stored, mayBlock)
  }

  async reset(index: number): Promise<void> {
    while (this.#sealing !== undefined) await this.#sealing
    const { nextSequence, checksum, hardState, compacted } = this.#replay
    assert(index >= compacted, 'a log is not reset below its compacted index', { index, compacted })
    await this.#write({
      sequence: nextSequence,
      previousChecksum: checksum,
      compacted: index,
      reset: true,
      hardState,
      entries: [],
    })
    await this.compact(index)
    await this.dropTail(index)
  }

  compact(index: number): Promise<void> {
    const { lastIndex } = this.#replay
    assert(index <= lastIndex, 'a log is compacted up to its last index', { index, lastIndex })
    this.#replay.compactTo(index)
    return this.#shrink(() => this.#advanceAnchor())
  }

  dropTail(index: number): Promise<void> {
    return this.#shrink(() => this.#segments.dropTail(index))
  }

  async seal(): Promise<number> {
    await this.#segments.seal()
    // The newest block is never dropped, so the new segment needs one, even if the log is idle.
    while (this.#segments.isSealed) await (this.#appending ?? this.#appendEmpty())
    await this.#appending
    return this.#replay.lastIndex
  }

  async close(): Promise<void> {
    if (!this.#failStop.failed) {
      await this.#appending
      await this.#compacting
    }
    await this.#segments.close()
    await this.#db.close()
    await this.#marker.close()
  }

  #appendEmpty(): Promise<void> {
    this.#sealing = this.append({ entries: [] }).then(() => (this.#sealing = undefined))
    return this.#sealing
  }

  #write(block: StoredBlock, mayBlock = false): Promise<void> {
    if (this.#failStop.failed) return this.#failStop.never()
    assert(this.#appending === undefined, 'one append to the raft log at a time')
    const { bytes, checksum } = this.#encoder.encode(block)
    const { sequence } = block
    const lastIndex = this.#replay.lastIndexWith(block)
    const mark = { file: this.#marker, bytes: encodeMark({ sequence, lastIndex, checksum }) }
    this.#appending = this.#segments.append(sequence, bytes, { mayBlock, mark }).then(
      () => this.#onDurable(block, checksum),
      (error: unknown) => this.#fail('writing to', error),
    )
    return this.#appending
  }

  #onDurable(block: StoredBlock, checksum: number): void | Promise<void> {
    this.#appending = undefined
    if (this.#failStop.failed) return this.#failStop.never()
    this.#replay.add(block, checksum)
    this.#segments.onDurable(block)
  }

  /** Runs the step after all earlier ones. */
  #shrink(step: () => Promise<void>): Promise<void> {
    this.#compacting = this.#compacting
      .then(() => (this.#failStop.failed ? this.#failStop.never() : step()))
      .catch((error: unknown) => this.#fail('compacting', error))
    return this.#compacting
  }

  async #advanceAnchor(): Promise<void> {
    const anchor = this.#replay.drop()
    const sync = this.#segments.hasBefore(anchor.sequence)
    await this.#db.put(ANCHOR_KEY, encodeAnchor(anchor), { sync })
    await this.#segments.retireBefore(anchor.sequence)
  }

  #fail(doing: string, error: unknown): Promise<never> {
    this.#onFailure(doing, error)
    return this.#failStop.never()
  }
}

function assertContiguous(entries: readonly Entry[], replay: LogReplay): void {
  const first = entries[0]
  if (first === undefined) return
  const { compacted, lastIndex } = replay
  if (first.index <= compacted || first.index > lastIndex + 1) {
    assert(false, 'entries continue the log', { first: first.index, compacted, lastIndex })
  }
  for (let i = 1; i < entries.length; i++) {
    const index = entries[i]?.index
    if (index !== first.index + i) assert(false, 'entries are contiguous', { index, i })
  }
}
