/** Keeps a continuous backup small: merges log files, and removes expired ones. */

import type { BackupStore } from '../backup-store.ts'
import { CLOCK_SKEW_MS, type Chain, type ClusterCatalog } from '../chain/catalog.ts'
import { logFile, type PointFile } from '../chain/chain-names.ts'
import { decodeLog, encodeLog, LogFormatError, type LogBody } from '../chain/log-format.ts'
import { isBeyond } from '../chain/position.ts'
import { keptTimes, type Retention } from '../retention.ts'
import { FILE_BYTES } from './log-writer.ts'

export interface ChainRetention extends Retention {
  /** Every second of this period stays restorable. */
  readonly revisionsMs: number
}

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const READS_AT_ONCE = 16

type Files = Chain['log']
type OnDamage = (name: string, phrase: string) => void

/**
 * Merges one writer's files into one for each past minute, and those into one for each past hour. The
 * parts stay until the next call, so that a listing made in the meantime misses nothing.
 */
export async function mergeLog(
  store: BackupStore,
  files: Files,
  nowMs: number,
  onDamage: OnDamage,
): Promise<void> {
  const groups: Files[] = []
  let [untilMs, groupBytes] = [0, 0]
  let lastPeriod: number | undefined
  for (const file of files) {
    if (file.to.timeMs <= untilMs) {
      await store.remove(file.name)
      continue
    }
    const period = file.kind === 'silence' ? undefined : periodOf(file.to.timeMs, nowMs)
    const follows = period !== undefined && period === lastPeriod && file.from.timeMs === untilMs
    groupBytes += file.bytes
    if (follows && groupBytes <= FILE_BYTES) groups.at(-1)?.push(file)
    else {
      groups.push([file])
      groupBytes = file.bytes
    }
    lastPeriod = period
    untilMs = file.to.timeMs
  }
  for (const group of groups) await merge(store, group, onDamage)
}

/** Returns the start of the longest finished period around a time. */
function periodOf(timeMs: number, nowMs: number): number | undefined {
  for (const lengthMs of [HOUR_MS, MINUTE_MS]) {
    const startMs = timeMs - (timeMs % lengthMs)
    if (startMs + lengthMs <= nowMs) return startMs
  }
  return undefined
}

async function merge(store: BackupStore, files: Files, onDamage: OnDamage): Promise<void> {
  const [first, last] = [files[0], files.at(-1)]
  if (first === undefined || last === undefined || first === last) return
  const bodies: LogBody[] = []
  for (let at = 0; at < files.length; at += READS_AT_ONCE) {
    const reads = files.slice(at, at + READS_AT_ONCE).map(async ({ name }) => {
      try {
        return [decodeLog(name, await store.read(name))]
      } catch (error) {
        if (!(error instanceof LogFormatError)) throw error
        onDamage(name, error.message)
        return []
      }
    })
    bodies.push(...(await Promise.all(reads)).flat())
  }
  if (bodies.length < files.length) return
  const { name } = logFile({ ...first, to: last.to })
  const usersVersion = bodies.at(-1)?.usersVersion ?? ''
  const entries = bodies.flatMap((body) => body.entries)
  await store.write(name, encodeLog({ name, usersVersion, entries }))
}

/**
 * Returns a cluster's expired files, in an order of removal that leaves no log without its snapshot.
 * The period ends at the newest file, so a pause in backups deletes nothing.
 */
export function expiredFiles(
  { chains, spans }: ClusterCatalog,
  retention: ChainRetention,
  nowMs: number,
): readonly string[] {
  const isPast = (timeMs: number): boolean => timeMs <= nowMs + CLOCK_SKEW_MS
  const endMs = Math.max(...spans.map(({ extent }) => extent.timeMs).filter(isPast))
  const startMs = endMs - retention.revisionsMs
  // Each span in the period needs the snapshot that its part of the period starts from.
  const anchors = spans.flatMap(({ snapshots, extent }) => {
    if (extent.timeMs < startMs) return []
    return snapshots.findLast(({ at }) => at.timeMs <= startMs) ?? snapshots[0] ?? []
  })
  const snapshots = chains.flatMap((chain) => chain.snapshots).filter(({ at }) => isPast(at.timeMs))
  const kept = keptTimes(
    snapshots.map(({ at }) => at.timeMs),
    retention,
  )
  const isExpired = (file: PointFile): boolean =>
    !kept.has(file.at.timeMs) && !anchors.includes(file)
  const logs = chains.flatMap(({ chainId, log, rejections }) => {
    const own = anchors.filter((anchor) => anchor.chainId === chainId)
    const expired = log.filter(
      ({ to }) => to.timeMs < startMs && !own.some(({ at }) => isBeyond(to, at)),
    )
    return [...expired.toReversed(), ...(expired.length === log.length ? rejections : [])]
  })
  return [...logs, ...snapshots.filter(isExpired)].map(({ name }) => name)
}
