/** Finds the place at which a restarted backup continues. */

import { isNotFound } from '../../storage/failure.ts'
import type { BackupStore } from '../backup-store.ts'
import { CLOCK_SKEW_MS, isSound, newestSpan, type ClusterCatalog } from '../chain/catalog.ts'
import { decodeLog, LogFormatError } from '../chain/log-format.ts'
import { ChainDamage } from '../chain/log-reader.ts'
import { summarize } from './chain-check.ts'
import type { RecorderStart } from './recorder.ts'

export interface Resumption extends RecorderStart {
  /** The time of the chain's newest snapshot. */
  readonly snapshotMs: number
}

/** Returns undefined if the newest chain cannot be continued. */
export async function findResumption(
  store: BackupStore,
  { spans }: ClusterCatalog,
  nowMs: number,
  signal: AbortSignal,
): Promise<Resumption | undefined> {
  const span = newestSpan(spans, nowMs)
  const snapshot = span?.snapshots.at(-1)
  if (span === undefined || snapshot === undefined || !isSound(span)) return undefined
  const { chain, to: position } = span
  if (position.timeMs > nowMs + CLOCK_SKEW_MS) return undefined
  const { revision } = position
  const read = async (name: string) => decodeLog(name, await store.read(name))
  const last = chain.log.findLast(({ to }) => to.timeMs === position.timeMs)
  const holder = chain.log.findLast(
    ({ from, to }) => from.revision < revision && to.revision === revision,
  )
  try {
    const usersVersion = last === undefined ? '' : (await read(last.name)).usersVersion
    const start = { chain, position, usersVersion, snapshotMs: snapshot.at.timeMs }
    if (holder !== undefined) {
      const { entries } = await read(holder.name)
      const records = entries.findLast((entry) => entry.type === 'revisions')?.revisions.at(-1)
      return { ...start, records }
    }
    const summary = await store.withFile(snapshot.name, (path) => summarize(path, signal))
    return { ...start, records: summary.lastRecords }
  } catch (error) {
    const isDamage = error instanceof LogFormatError || error instanceof ChainDamage
    if (isDamage || isNotFound(error)) return undefined
    throw error
  }
}
