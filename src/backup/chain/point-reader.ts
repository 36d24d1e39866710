/** Reads the state at one point of a backup: a snapshot's records, and then the log's. */

import type { BackendRecord } from '../../base/ports.ts'
import { DatabaseReader } from '../../bbolt/database-reader.ts'
import { isTombstoneRecord } from '../../mvcc/kv.ts'
import { decodeRevision, encodeRevisionParts } from '../../mvcc/revision.ts'
import {
  readEtcdState,
  type AddHistory,
  type EtcdState,
} from '../../server/etcd-files/etcd-state.ts'
import { SnapshotFile, type OnRead } from '../../server/etcd-files/snapshot-file.ts'
import { isNotFound } from '../../storage/failure.ts'
import type { BackupStore } from '../backup-store.ts'
import type { Chain } from './catalog.ts'
import { Ledger } from './ledger.ts'
import type { LogEntry } from './log-format.ts'
import { ChainDamage, LogReader } from './log-reader.ts'

export interface Target {
  readonly revision?: number | undefined
  readonly timeMs?: number | undefined
}

/** Without a revision or a time, it is the end of the chain. */
export interface Point extends Target {
  /** The snapshots to start from, best first. The next one stands in for a damaged one. */
  readonly bases: readonly Base[]
  /** Undefined to read the snapshot alone. */
  readonly chain?: Chain | undefined
}

interface Base {
  readonly name: string
  readonly timeMs: number
}

export interface PointSink {
  readonly add: AddHistory
  /** Returns the leases of the live keys, once all records have been added. */
  readonly leasesInUse?: () => ReadonlySet<bigint>
  readonly onRead?: OnRead | undefined
  readonly warn?: ((text: string) => void) | undefined
}

/** A lease's TTL is logged after its first key, but no later than this. */
const TTL_DELAY_MS = 60_000
const BATCH_RECORDS = 1024

/** Returns the state without alarms. Throws a ChainDamage if the point cannot be reached. */
export async function readPoint(
  store: BackupStore,
  point: Point,
  sink: PointSink,
): Promise<EtcdState> {
  const { state, timeMs } = await readBase(store, point, sink)
  const ledger = new Ledger(state, timeMs)
  const base = { revision: state.revision, timeMs }
  const log = point.chain && new LogReader(store, point.chain, base).entries()
  const replay = new Replay(state, point, ledger, sink)
  let rest: readonly LogEntry[] = []
  try {
    while (log !== undefined && rest.length === 0) {
      const { value: entries } = await log.next()
      if (entries === undefined) break
      rest = await replay.add(entries)
    }
  } catch (error) {
    if (!isAfterTarget(error, point)) throw error
  }
  await replay.flush()
  const inUse = sink.leasesInUse?.() ?? new Set<bigint>()
  if (log !== undefined) await findTtls(ledger, inUse, rest, log, timeMs)
  const { revision } = replay
  return { ...state, revision, alarms: [], auth: ledger.auth, leases: ledger.leases(inUse) }
}

/** Passes on a snapshot's records up to a revision. Returns a phrase if its hash is wrong. */
export async function readSnapshot(
  path: string,
  { add, onRead }: PointSink,
  revision = Infinity,
): Promise<EtcdState | string> {
  const file = new SnapshotFile(path, onRead)
  try {
    if (!(await file.hasRightHash())) return 'is damaged: its checksum does not match'
    const isKept = ({ key }: BackendRecord): boolean =>
      decodeRevision(key).revision.main <= revision
    const state = await readEtcdState(new DatabaseReader(file), (records, compactedRevision) => {
      return add(
        records.slice(-1).every(isKept) ? records : records.filter(isKept),
        compactedRevision,
      )
    })
    return { ...state, revision: Math.min(state.revision, revision) }
  } finally {
    file.close()
  }
}

async function readBase(
  store: BackupStore,
  { bases, revision }: Point,
  sink: PointSink,
): Promise<{ readonly state: EtcdState; readonly timeMs: number }> {
  const problems: string[] = []
  for (const { name, timeMs } of bases) {
    if (problems.length > 0) sink.warn?.(`${problems.at(-1)}; using an earlier snapshot`)
    let isOpen = false
    const read = (path: string): Promise<EtcdState | string> => {
      isOpen = true
      return readSnapshot(path, sink, revision)
    }
    const state = await store.withFile(name, read).catch((error: unknown) => {
      if (isOpen || !isNotFound(error)) throw error
      return 'is missing'
    })
    if (typeof state !== 'string') return { state, timeMs }
    problems.push(`${store.locationOf(name)} ${state}`)
  }
  throw new ChainDamage(problems.join('; '), undefined)
}

function isAfterTarget(error: unknown, { revision, timeMs }: Target): boolean {
  if (!(error instanceof ChainDamage) || error.reached === undefined) return false
  const { reached } = error
  return reached.revision >= (revision ?? Infinity) || reached.timeMs >= (timeMs ?? Infinity)
}

/** Reads on from `rest`, the first entries after the target, until every lease has its TTL. */
async function findTtls(
  ledger: Ledger,
  ids: ReadonlySet<bigint>,
  rest: readonly LogEntry[],
  log: AsyncGenerator<readonly LogEntry[], void>,
  baseTimeMs: number,
): Promise<void> {
  const untilMs = Math.max(rest[0]?.time ?? 0, baseTimeMs) + TTL_DELAY_MS
  try {
    let entries: readonly LogEntry[] | void = rest
    while (entries !== undefined) {
      for (const entry of entries) {
        if (entry.time > untilMs) return
        if (entry.type === 'leases') ledger.learnTtls(entry)
      }
      if ([...ids].every((id) => ledger.knowsTtl(id))) return
      entries = (await log.next()).value
    }
  } catch (error) {
    if (!(error instanceof ChainDamage)) throw error
  }
}

/** Applies the log up to a target: revisions become the store's records, and the rest goes to the ledger. */
class Replay {
  revision: number
  readonly #compactedRevision: number
  readonly #target: Target
  readonly #ledger: Ledger
  readonly #sink: PointSink
  #batch: BackendRecord[] = []

  constructor(base: EtcdState, target: Target, ledger: Ledger, sink: PointSink) {
    this.revision = base.revision
    this.#compactedRevision = base.compactedRevision
    this.#target = target
    this.#ledger = ledger
    this.#sink = sink
  }

  /** Returns the entries that go beyond the target. */
  async add(entries: readonly LogEntry[]): Promise<readonly LogEntry[]> {
    const { revision: last, timeMs = Infinity } = this.#target
    for (const [index, entry] of entries.entries()) {
      if (entry.time > timeMs) return entries.slice(index)
      if (entry.type !== 'revisions') {
        this.#ledger.apply(entry)
        continue
      }
      for (const records of entry.revisions) {
        if (this.revision === last) return entries.slice(index)
        this.revision++
        let sub = 0
        for (const value of records) {
          const key = encodeRevisionParts(this.revision, sub++, isTombstoneRecord(value))
          if (this.#batch.push({ key, value }) >= BATCH_RECORDS) await this.flush()
        }
      }
    }
    return []
  }

  flush(): Promise<void> {
    const batch = this.#batch
    this.#batch = []
    return this.#sink.add(batch, this.#compactedRevision)
  }
}
