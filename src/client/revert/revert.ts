/**
 * Makes keys what they were, by new revisions. It streams, and it uses neither sockets nor timers,
 * so the command, the console's server and the simulator share it.
 */

import type { Key } from '../../base/key.ts'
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
): Promise<void> {
  const writer = new GuardedWriter(port, {
    onOutcome: (key, outcome) => listener.onOutcome(key, outcome),
    onRevision: (revision) => listener.onRevision?.(revision),
  })
  const inFlight = new Set<Promise<unknown>>()
  const failures: unknown[] = []
  try {
    for await (const batch of batchesOf(pages, writer, listener)) {
      if (inFlight.size === WINDOW) await Promise.race(inFlight)
      if (failures.length > 0) break
      const written: Promise<unknown> = writer
        .write(batch)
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
): AsyncGenerator<readonly GuardedChange[], void> {
  let pending: GuardedChange[] = []
  for await (const differences of pages) {
    for (const difference of differences) {
      const { key, kind } = difference
      if (isWritten(difference)) pending.push(changeOf(difference))
      else listener.onOutcome(key, kind === 'leased' ? kind : 'conflict')
    }
    const batches = writer.batchesOf(pending)
    pending = batches.pop() ?? []
    yield* batches
  }
  if (pending.length > 0) yield pending
}

function changeOf({ key, past, now }: Difference): GuardedChange {
  // Copy the value: a view would keep its whole page in memory.
  return { key, value: past && Buffer.from(past.value), modRevision: now?.modRevision ?? 0 }
}
