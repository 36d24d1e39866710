/**
 * One member's disk across its restarts. The real stores run on it. Every write takes simulated
 * time, and each step is a point at which a schedule may cut the power.
 *
 *     log/ …     a LevelDB (level.ts) for the anchor, one per log segment, and the durable
 *                mark, which is never synced
 *     state/ …   a LevelDB for the records and one for the checkpoint, plus staged states;
 *                a rename is either durable or not done
 */

import type { Files } from '../../../src/storage/files.ts'
import type { LevelDatabase } from '../../../src/storage/leveldb/level.ts'
import { decodeAnchor } from '../../../src/storage/log/log-block.ts'
import { readUint64 } from '../../../src/storage/uint64.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import { ANCHOR_KEY, DurableLog, sequenceOf } from '../rules/durable-log.ts'
import { LevelDisk, type CrashChoice, type CrashEffect, type DiskFailure } from './level.ts'
import type { DiskSchedule } from '../../support/storage/disks.ts'
import {
  openMemoryLevel,
  type LevelWriter,
  type Write,
} from '../../../src/storage/memory/memory-level.ts'
import { MemoryTree, type TreeChange } from '../../../src/storage/memory/memory-tree.ts'
import { inUse as alreadyOpen } from '../../../src/storage/failure.ts'

export const LOG = 'disk/log'
export const STATE = 'disk/state'
const STAGING = `${STATE}.staging`
const CHECKPOINT = `${STATE}/checkpoint`

/** The kinds of disk step. */
export const DISK_POINTS = [
  'append',
  'log-compaction',
  'segment-sync',
  'segment-in',
  'segment-out',
  'segment-remove',
  'state-write',
  'checkpoint-barrier',
  'copies-barrier',
  'first-checkpoint-copy',
  'second-checkpoint-copy',
  'staging-write',
  'staging-barrier',
  'staging-checkpoint',
  'staging-sync',
  'publish',
  'switch-out',
  'switch-in',
  'remove',
  'index',
] as const

export type DiskPoint = (typeof DISK_POINTS)[number]

/** Before the step; after it, but before the member knows; and one turn after the member knows. */
export const PHASES = ['begun', 'done', 'told'] as const
export type Phase = (typeof PHASES)[number]

/** The part of the disk that a failure affects. */
export type DiskPart = 'log' | 'state' | 'staging'

export interface DiskHost {
  /** Returns true if the power is cut now, so the step never resolves. */
  readonly onPoint: (point: DiskPoint, phase: Phase) => boolean
}

export class SimFiles {
  readonly durableLog = new DurableLog()
  readonly #sizes: SeededRandom
  readonly #logSegmentBytes: number
  readonly #revisionRangeBytes: number
  readonly #tree = new MemoryTree<LevelDisk>()
  /** Recent contents of the log's durable mark, newest last. None of them was synced. */
  #marks: Buffer[] = []
  #failures = new Map<DiskPart, DiskFailure>()
  #host: DiskHost | undefined
  #failed = 0

  constructor(seed: number, name: string) {
    this.#sizes = new SeededRandom(seed, `file sizes ${name}`)
    this.#logSegmentBytes = new SeededRandom(seed, `log segments ${name}`).pick(LOG_SEGMENT_BYTES)
    this.#revisionRangeBytes = new SeededRandom(seed, `stretches ${name}`).pick(
      REVISION_RANGE_BYTES,
    )
  }

  /** Returns the files for one run of the member. */
  open(host: DiskHost, log: DiskSchedule, state: DiskSchedule): Files {
    this.#host = host
    this.durableLog.load(new Map(this.#logParts().flatMap(([, { base }]) => [...base])))
    const scheduleOf = (path: string): DiskSchedule => (partOf(path) === 'log' ? log : state)
    const inUse = new Set<LevelDisk>()
    const handleOn = (directory: string, disk: LevelDisk): LevelDatabase => {
      inUse.add(disk)
      const onClose = (): void => void inUse.delete(disk)
      return openMemoryLevel(disk, {
        ...this.#writerOf(directory, disk, scheduleOf(directory)),
        onClose,
      })
    }
    return {
      ...this.#tree.operations((change, path, effect) =>
        this.#step(scheduleOf(path), treePointOf(change, path), () => {
          const failure = change === 'write-file' ? this.#failureAt(path) : undefined
          if (failure !== undefined) return this.#errorOf(failure)
          effect()
          return undefined
        }),
      ),
      openLevel: async (directory) => {
        if (this.#failureAt(directory) === 'full') {
          this.#failed++
          const message = `data directory ${directory} is not writable: No space left on device`
          return { ok: false, error: 'unwritable', message }
        }
        const disk = this.#tree.databases.get(directory) ?? this.#create(directory)
        if (inUse.has(disk)) return alreadyOpen(directory)
        return { ok: true, db: handleOn(directory, disk) }
      },
      openAppender: async (directory, isSynced) => {
        const disk = this.#tree.databases.get(directory)
        if (disk === undefined || inUse.has(disk))
          throw new Error(`${directory} is not there alone`)
        const handle = handleOn(directory, disk)
        return {
          put: async (_sequence, key, value, { mark } = {}) => {
            await handle.put(key, value, { sync: isSynced })
            await mark?.file.rewrite(mark.bytes)
          },
          close: () => handle.close(),
        }
      },
      logSegmentBytes: this.#logSegmentBytes,
      revisionRangeBytes: this.#revisionRangeBytes,
      syncTree: (path) => {
        const point = partOf(path) === 'log' ? 'segment-sync' : 'staging-sync'
        return this.#step(scheduleOf(path), point, () => {
          const failure = this.#failureAt(path)
          if (failure !== undefined) return this.#errorOf(failure)
          for (const [, disk] of this.#tree.below(path)) disk.syncAll()
          return undefined
        })
      },
      read: async () => this.#marks.at(-1),
      openOverwritable: async () => ({
        rewrite: async (bytes) => {
          this.#marks = [...this.#marks.slice(-4), Buffer.from(bytes)]
        },
        close: async () => undefined,
      }),
    }
  }

  /** Makes writes fail from now on. */
  fail(part: DiskPart, failure: DiskFailure): void {
    this.#failures.set(part, failure)
  }

  get isFailing(): boolean {
    return this.#failures.size > 0
  }

  /** Returns how many operations have failed since the last call. */
  takeFailures(): number {
    const failed = this.#failed
    this.#failed = 0
    return failed
  }

  heal(): void {
    this.#failures.clear()
  }

  /** The process has exited but the system is still up, so every write survives. */
  settle(): void {
    for (const disk of this.#tree.databases.values()) disk.settle()
  }

  /** Cuts the power. */
  crash(choice: CrashChoice): { readonly log: CrashEffect; readonly state: CrashEffect } {
    const effects = new Map(
      [...this.#tree.databases].map(([path, disk]) => [path, disk.crash(choice)]),
    )
    const { draws } = choice
    const mark = draws.chance(0.5)
      ? this.#marks.at(-1)
      : this.#marks[draws.below(this.#marks.length)]
    this.#marks = mark === undefined ? [] : [mark]
    const log = this.#logParts().map(([path]) => effects.get(path) ?? NOTHING)
    return { log: log.reduce(bothOf, NOTHING), state: effects.get(STATE) ?? NOTHING }
  }

  /** Damages a group commit that is still needed. Returns false if there is none. */
  corruptLog(draws: SeededRandom): boolean {
    const parts = this.#logParts().map(([, { base }]) => base)
    const anchor = parts.find((base) => base.has(ANCHOR_KEY))?.get(ANCHOR_KEY)
    const from = decodeAnchor(anchor ?? Buffer.alloc(0))?.sequence ?? 0
    const keys = parts.flatMap((base) => [...base.keys()])
    const blocks = keys.filter((key) => key !== ANCHOR_KEY && sequenceOf(key) >= from)
    if (blocks.length < 2) return false
    const newest = blocks.toSorted().at(-1)!
    const key = draws.chance(0.5) ? draws.pick(blocks) : newest
    const base = parts.find((part) => part.has(key))!
    // A dropped record leaves a gap or a short log. The durable mark reveals a short log, unless
    // the mark is older than that record.
    const isTold = key !== newest || sequenceOf(key) <= this.#markedSequence
    if (isTold && draws.chance(0.5)) base.delete(key)
    else flip(base, key, draws)
    return true
  }

  get #markedSequence(): number {
    const mark = this.#marks.at(-1)
    return mark === undefined ? 0 : readUint64(mark, 8)
  }

  corruptRecord(draws: SeededRandom): boolean {
    const base = this.#tree.databases.get(STATE)?.base
    const records = [...(base?.keys() ?? [])].filter((key) => key[0] === '\u0002')
    if (base === undefined || records.length === 0) return false
    flip(base, draws.pick(records), draws)
    // A start with a saved index reads no records. Only the table audit would find the damage, and
    // the simulator has none.
    this.#tree.files.clear()
    return true
  }

  corruptCheckpoint(copies: readonly (1 | 2)[], draws: SeededRandom): boolean {
    const base = this.#tree.databases.get(CHECKPOINT)?.base
    if (base === undefined) return false
    // A crash during the first checkpoint can leave one copy, which nothing could repair.
    if (!base.has('\u0001') || !base.has('\u0002')) return false
    for (const copy of copies) flip(base, String.fromCharCode(copy), draws)
    return true
  }

  #writerOf(directory: string, disk: LevelDisk, schedule: DiskSchedule): LevelWriter {
    return {
      write: (writes, isSync) => {
        const finish = disk.begin(writes, isSync)
        const point = pointOf(directory, writes, isSync)
        return this.#step(schedule, point, () => {
          const failure = this.#failureAt(directory)
          if (!finish(failure)) return this.#errorOf(failure ?? 'failed-sync')
          const block = writes[0]?.value
          if (point === 'append' && block !== undefined) this.durableLog.add(block)
          return undefined
        })
      },
      // Like LevelDB, this reports no error. On a full disk the only sign is that no new log file
      // appears. Any other failure is sticky.
      compact: () => {
        const isFull = this.#failureAt(directory) === 'full'
        if (isFull) this.#failed++
        else disk.rotate()
        return this.#step(schedule, barrierPointOf(directory), () => {
          if (isFull) return undefined
          if (this.#failureAt(directory) === undefined) disk.flushOld()
          else disk.die()
          return undefined
        })
      },
    }
  }

  /** Waits for the disk, then applies the effect atomically. */
  #step(schedule: DiskSchedule, point: DiskPoint, effect: () => Error | undefined): Promise<void> {
    const host = this.#host
    return new Promise((resolve, reject) => {
      host?.onPoint(point, 'begun')
      schedule(() => {
        const error = effect()
        if (host?.onPoint(point, 'done') === true) return
        if (error === undefined) resolve()
        else reject(error)
        host?.onPoint(point, 'told')
      })
    })
  }

  #errorOf(failure: DiskFailure): Error {
    this.#failed++
    const reason = failure === 'full' ? 'No space left on device' : 'Input/output error'
    // The stores tell a failed system call from damage by its code.
    return Object.assign(new Error(`IO error: ${reason}`), { code: 'LEVEL_IO_ERROR' })
  }

  #failureAt(directory: string): DiskFailure | undefined {
    return this.#failures.get(partOf(directory))
  }

  /** Returns the log databases that a start reads, oldest first. */
  #logParts(): [path: string, disk: LevelDisk][] {
    return this.#tree
      .below(LOG)
      .filter(([path]) => !/\.(new|old)$/.test(path))
      .sort(([a], [b]) => (a < b ? -1 : 1))
  }

  #create(directory: string): LevelDisk {
    const segmentBytes = this.#sizes.pick([2000, 20_000, 400_000])
    const blockBytes = this.#sizes.pick([512, 4096, 32_768])
    const disk = new LevelDisk(segmentBytes, blockBytes, this.#sizes.pick([1, 5, 30]))
    this.#tree.databases.set(directory, disk)
    return disk
  }
}

/** Small, so that short runs fill some. */
const LOG_SEGMENT_BYTES = [1000, 10_000, 100_000]
const REVISION_RANGE_BYTES = [50, 200, 4000]

const NOTHING: CrashEffect = { lost: 0, kept: 0, inFlightLost: 0, inFlightKept: 0, isTorn: false }

function bothOf(a: CrashEffect, b: CrashEffect): CrashEffect {
  return {
    lost: a.lost + b.lost,
    kept: a.kept + b.kept,
    inFlightLost: a.inFlightLost + b.inFlightLost,
    inFlightKept: a.inFlightKept + b.inFlightKept,
    isTorn: a.isTorn || b.isTorn,
  }
}

function partOf(directory: string): DiskPart {
  if (directory === LOG || directory.startsWith(`${LOG}/`)) return 'log'
  return directory.startsWith(STAGING) ? 'staging' : 'state'
}

function barrierPointOf(directory: string): DiskPoint {
  if (directory.startsWith(STAGING)) return 'staging-barrier'
  return directory === CHECKPOINT ? 'copies-barrier' : 'checkpoint-barrier'
}

function pointOf(directory: string, writes: readonly Write[], isSync: boolean): DiskPoint {
  if (directory === LOG) return 'log-compaction'
  if (partOf(directory) === 'log') return 'append'
  const isLive = !directory.startsWith(STAGING)
  if (!isSync) return isLive ? 'state-write' : 'staging-write'
  if (!isLive) return 'staging-checkpoint'
  return writes[0]?.key === '\u0001' ? 'first-checkpoint-copy' : 'second-checkpoint-copy'
}

function treePointOf(change: TreeChange, path: string): DiskPoint {
  const isLog = partOf(path) === 'log'
  if (change === 'write-file') return 'index'
  if (change === 'remove') return isLog ? 'segment-remove' : 'remove'
  if (path.endsWith('.old')) return isLog ? 'segment-out' : 'switch-out'
  if (isLog) return 'segment-in'
  return path.endsWith('.staged') ? 'publish' : 'switch-in'
}

function flip(records: Map<string, Buffer>, key: string, draws: SeededRandom): void {
  const bytes = Buffer.from(records.get(key)!)
  const at = draws.below(bytes.length)
  bytes[at] = (bytes[at] ?? 0) ^ (1 << draws.below(8))
  records.set(key, bytes)
}
