/**
 * Makes keys what they were, by new revisions. It streams, and it uses neither sockets nor timers,
 * so the command, the console's server and the simulator share it.
 */

import type { Key } from '../base/key.ts'
import {
  isWritten,
  type Difference,
  type DifferenceKind,
  type DifferencePages,
} from './differences.ts'
import {
  GuardedWriter,
  type GuardedChange,
  type WriteOutcome,
  type WritePort,
} from './guarded-writer.ts'
import type { WriteMarkers } from './write-markers.ts'

/** Transactions in flight. They share the syncs of the Raft log. */
const WINDOW = 8

export interface Preview {
  readonly counts: Readonly<Record<DifferenceKind, number>>
  /** The first differences of each kind, in key order. */
  readonly samples: readonly Difference[]
}

export type RevertOutcome = WriteOutcome | 'leased'

export interface RevertListener {
  /** Called once for each key that differs, in no particular order. */
  onOutcome(key: Key, outcome: RevertOutcome): void
  onRevision?(revision: number): void
}

export interface RevertOptions {
  /** Gets the keys of each batch before it is sent, unless all changes fit one transaction. */
  readonly markers?: Pick<WriteMarkers, 'cover'>
  /** Set it if the pages are only one step of a larger write. */
  readonly isStep?: boolean
}

interface Batch {
  readonly changes: readonly GuardedChange[]
  readonly isLast: boolean
}

/** Counts the differences, and keeps `samplesPerKind` of each kind. */
export async function previewOf(pages: DifferencePages, samplesPerKind: number): Promise<Preview> {
  const counts = { restore: 0, change: 0, delete: 0, leased: 0, conflict: 0 }
  const samples: Difference[] = []
  for await (const differences of pages) {
    for (const difference of differences) {
      if (++counts[difference.kind] <= samplesPerKind) samples.push(difference)
    }
  }
  return { counts, samples }
}

/**
 * Writes the differences. After a failure it starts no more transactions, and rejects once those in
 * flight have ended, so the listener has received everything that is known.
 */
export async function revert(
  pages: DifferencePages,
  port: WritePort,
  listener: RevertListener,
  { markers, isStep = false }: RevertOptions = {},
): Promise<void> {
  let isSplit = isStep
  const mark = async (changes: readonly GuardedChange[]): Promise<void> =>
    markers?.cover(changes.map(({ key }) => key))
  const writer = new GuardedWriter(port, {
    onOutcome: (key, outcome) => listener.onOutcome(key, outcome),
    onRevision: (revision) => listener.onRevision?.(revision),
    onSplit: mark,
  })
  const inFlight = new Set<Promise<unknown>>()
  const failures: unknown[] = []
  try {
    for await (const { changes, isLast } of batchesOf(pages, writer, listener)) {
      if (inFlight.size === WINDOW) await Promise.race(inFlight)
      if (failures.length > 0) break
      isSplit ||= !isLast
      if (isSplit && markers) await mark(changes)
      const written: Promise<unknown> = writer
        .write(changes)
        .catch((error: unknown) => failures.push(error))
        .finally(() => inFlight.delete(written))
      inFlight.add(written)
    }
  } finally {
    await Promise.all(inFlight)
  }
  if (failures.length > 0) throw failures[0]
}

/** Fills batches across pages, so that a small revert is one atomic transaction. */
async function* batchesOf(
  pages: DifferencePages,
  writer: GuardedWriter,
  listener: RevertListener,
): AsyncGenerator<Batch, void> {
  let pending: GuardedChange[] = []
  for await (const differences of pages) {
    for (const difference of differences) {
      const { key, kind } = difference
      if (isWritten(difference)) pending.push(changeOf(difference))
      else listener.onOutcome(key, kind === 'leased' ? kind : 'conflict')
    }
    const batches = writer.batchesOf(pending)
    pending = batches.pop() ?? []
    for (const changes of batches) yield { changes, isLast: false }
  }
  if (pending.length > 0) yield { changes: pending, isLast: true }
}

function changeOf({ key, past, now }: Difference): GuardedChange {
  // Copy the value: a view would keep its whole page in memory.
  return { key, value: past && Buffer.from(past.value), modRevision: now?.modRevision ?? 0 }
}
