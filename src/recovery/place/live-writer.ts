/**
 * Finds out whether another process is writing to a place. A cluster that was started from a copy of a
 * volume has the ids and the memory of the original, so only watching can tell them apart.
 */

import type { BackupStore } from '../../backup/backup-store.ts'
import { parseChainName } from '../../backup/chain/chain-names.ts'
import type { MemberNote } from '../../backup/member-notes.ts'
import type { BackupClock } from '../../backup/ports.ts'

export interface WriterSearch {
  readonly store: BackupStore
  readonly clock: BackupClock
  /** Selects the clusters whose files count. */
  readonly isWatched: (clusterId: string) => boolean
  /** They may name a writer that has stopped. */
  readonly notes: readonly MemberNote[]
  /** Runs once if the answer takes time. */
  readonly onWait: (seconds: number) => void
  /** Asked after each look. The search ends when its answer is no longer needed. */
  readonly isCancelled: () => Promise<boolean>
}

/** An idle backup writes a file this often. */
const IDLE_FILE_MS = 10_000
/** Covers a slow write, and a change of leader. */
const SLACK_MS = 3000
/** A backup that ended this long ago is not running, unless its clock is as far behind. */
const LONG_AGO_MS = 15 * 60_000
const LOOK_MS = 1000

/** Returns the longest pause between two files of a running backup. */
export function quietMsOf({ writeIntervalMs }: BackupStore): number {
  return IDLE_FILE_MS + 2 * writeIntervalMs + SLACK_MS
}

/** A writer is `live` if files keep appearing. A former leader only adds its last few. */
export async function findLiveWriter(search: WriterSearch): Promise<'live' | 'none' | 'cancelled'> {
  const { store, clock } = search
  const first = await watchedFiles(search)
  if (hasEnded(first, search)) return 'none'
  const quietMs = quietMsOf(store)
  search.onWait(Math.ceil(quietMs / 1000))
  const known = new Set(first.map(({ name }) => name))
  const startMs = clock.nowMs()
  for (let changedMs = startMs; ;) {
    await clock.sleep(LOOK_MS)
    const lookMs = clock.nowMs()
    const added = (await watchedFiles(search)).filter(({ name }) => !known.has(name))
    if (await search.isCancelled()) return 'cancelled'
    if (added.length === 0 && lookMs - changedMs >= quietMs) return 'none'
    if (added.length === 0) continue
    if (lookMs - startMs >= quietMs) return 'live'
    changedMs = clock.nowMs()
    for (const { name } of added) known.add(name)
  }
}

interface WatchedFile {
  readonly name: string
  readonly timeMs: number
  /** Only log files have one. */
  readonly writer: string | undefined
}

async function watchedFiles({ store, isWatched }: WriterSearch): Promise<WatchedFile[]> {
  return (await store.list('quorate-')).flatMap(({ name }): WatchedFile[] => {
    const file = parseChainName(name)
    if (file === undefined || !isWatched(file.clusterId)) return []
    if ('writer' in file) return [{ name, timeMs: file.to.timeMs, writer: file.writer }]
    return [{ name, timeMs: file.at.timeMs, writer: undefined }]
  })
}

/** Whether the names already show that nobody is writing. */
function hasEnded(files: readonly WatchedFile[], { clock, notes }: WriterSearch): boolean {
  const endMs = files.reduce((latest, { timeMs }) => Math.max(latest, timeMs), -Infinity)
  if (clock.wallMs() - endMs > LONG_AGO_MS) return true
  const stopped = notes.flatMap(({ stoppedWriter }) => stoppedWriter ?? [])
  return files.some(({ timeMs, writer = '' }) => timeMs === endMs && stopped.includes(writer))
}
