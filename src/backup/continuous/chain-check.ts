/**
 * Checks a chain against the next snapshot. The source may have compacted in between, so two things
 * are compared: the live keys, and all records since the compaction.
 */

import { crc32c } from '../../base/crc32c.ts'
import type { BackendRecord } from '../../base/ports.ts'
import { isRevisionMark, keyOf } from '../../mvcc/kv.ts'
import { decodeRevision } from '../../mvcc/revision.ts'
import type { EtcdState } from '../../server/etcd-files/etcd-state.ts'
import { KeyNumbering } from '../../server/etcd-files/key-numbering.ts'
import { nextTurn } from '../../server/turn.ts'
import type { BackupStore } from '../backup-store.ts'
import type { Chain } from '../chain/catalog.ts'
import { ChainDamage } from '../chain/log-reader.ts'
import { readPoint, readSnapshot } from '../chain/point-reader.ts'
import type { Position } from '../chain/position.ts'

export interface SnapshotSummary {
  readonly state: EtcdState
  readonly digest: string
  /** The records of its last revision, unless a compaction may have removed some. */
  readonly lastRecords: readonly Uint8Array[] | undefined
}

/** Reads a whole snapshot in slices. Rejects if it is damaged. */
export async function summarize(path: string, signal: AbortSignal): Promise<SnapshotSummary> {
  const digest = new HistoryDigest(signal)
  const state = await readSnapshot(path, {
    add: (records, compacted) => digest.add(records, compacted),
  })
  if (typeof state === 'string') throw new ChainDamage(`the snapshot ${state}`, undefined)
  const isWhole = state.revision > state.compactedRevision
  const lastRecords = isWhole ? digest.lastRecords.map((record) => Buffer.from(record)) : undefined
  return { state, digest: digest.text, lastRecords }
}

export interface FailedCheck {
  readonly reason: string
  /** The chain can be trusted up to here. Undefined if it has no usable snapshot. */
  readonly trusted: Position | undefined
}

/** Reads the chain's files back as a restore would. Rejects if the store fails. */
export async function checkChain(
  store: BackupStore,
  chain: Chain | undefined,
  { state, digest: expected }: SnapshotSummary,
  signal: AbortSignal,
): Promise<FailedCheck | undefined> {
  const { revision, compactedRevision } = state
  const earlier = chain?.snapshots.filter(({ at }) => at.revision <= revision) ?? []
  if (earlier.length === 0) return { reason: 'it has no earlier snapshot', trusted: undefined }
  const bases = earlier.map(({ name, at }) => ({ name, timeMs: at.timeMs })).toReversed()
  const digest = new HistoryDigest(signal)
  try {
    const add = (records: readonly BackendRecord[]) => digest.add(records, compactedRevision)
    const found = await readPoint(store, { chain, bases, revision }, { add })
    if (found.compactedRevision > compactedRevision) throw new Error('the member lags behind')
    if (found.revision < revision) {
      return {
        reason: `its files after revision ${found.revision} are missing`,
        trusted: undefined,
      }
    }
  } catch (error) {
    if (!(error instanceof ChainDamage)) throw error
    return { reason: error.message, trusted: error.reached ?? earlier[0]?.at }
  }
  if (digest.text === expected) return undefined
  const reason = `its revisions do not lead to the source's state at revision ${revision}`
  return { reason, trusted: earlier.at(-1)?.at }
}

/** The log is written on the same thread, and must not wait for longer than this. */
const SLICE_MS = 5

class HistoryDigest {
  lastRecords: Uint8Array[] = []
  readonly #signal: AbortSignal
  readonly #keys = new KeyNumbering()
  /** The checksum of each key's newest record by its number, or 0 if it is deleted. */
  readonly #live: number[] = []
  #recent = 0
  #sliceEndMs = 0

  constructor(signal: AbortSignal) {
    this.#signal = signal
  }

  get text(): string {
    return `${this.#live.reduce((sum, checksum) => (sum + checksum) % 2 ** 52, 0)} ${this.#recent}`
  }

  async add(records: readonly BackendRecord[], compactedRevision: number): Promise<void> {
    for (const { key, value } of records) {
      if (isRevisionMark(value)) continue
      const { revision, tombstone } = decodeRevision(key)
      const checksum = crc32c(value, crc32c(key))
      this.#live[this.#keys.numberOf(keyOf(value))] = tombstone ? 0 : checksum
      if (revision.main > compactedRevision) this.#recent = (this.#recent + checksum) % 2 ** 52
      if (revision.sub === 0) this.lastRecords = []
      this.lastRecords.push(value)
    }
    if (performance.now() < this.#sliceEndMs) return
    await nextTurn()
    this.#signal.throwIfAborted()
    this.#sliceEndMs = performance.now() + SLICE_MS
  }
}
