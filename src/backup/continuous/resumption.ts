/** Finds the point at which a new writer continues a lineage. */

import { isNotFound } from '../../storage/failure.ts'
import type { BackupStore } from '../backup-store.ts'
import type { Lineage } from '../chain/catalog.ts'
import { summarize } from '../chain/chain-check.ts'
import { REASONS } from '../chain/timeline-names.ts'
import { decodeLog, LogFormatError } from '../chain/log-format.ts'
import { ChainDamage } from '../chain/log-reader.ts'
import { isSound, type RestorableRange } from '../chain/restorable-ranges.ts'
import { lastLogged, type Break } from '../timeline-start.ts'
import { clockBreak, type RecorderStart } from './recorder.ts'

export interface Resumption extends RecorderStart {
  /** The time of the chain's newest snapshot. */
  readonly snapshotMs: number
}

/** Returns the restorable range that a continuous backup wrote last. */
export function lastRangeOf({ timelines }: Lineage): RestorableRange | undefined {
  return timelines.flatMap(({ ranges }) => ranges).findLast(({ kind }) => kind !== 'plain')
}

export async function findResumption(
  store: BackupStore,
  range: RestorableRange | undefined,
  wallMs: number,
  signal: AbortSignal,
): Promise<Resumption | Break> {
  if (range === undefined) return { reason: 'continuous', detail: REASONS.continuous }
  const { chain, to: position } = range
  const snapshot = range.snapshots.at(-1)
  const damaged = { reason: 'damaged', detail: 'a file is damaged or missing' } as const
  if (snapshot === undefined || !isSound(range)) return damaged
  const last = chain.log.findLast(({ to }) => to.timeMs === position.timeMs)
  try {
    const usersVersion = last ? decodeLog(last.name, await store.read(last.name)).usersVersion : ''
    const records =
      (await lastLogged(store, range)) ??
      (await store.withFile(snapshot.name, (path) => summarize(path, { signal }))).lastRecords
    const start = { chain, position, usersVersion, records, snapshotMs: snapshot.at.timeMs }
    return clockBreak(position, wallMs) ?? start
  } catch (error) {
    const isDamage = error instanceof LogFormatError || error instanceof ChainDamage
    if (isDamage || isNotFound(error)) return damaged
    throw error
  }
}
