/**
 * Tracks each member's completed log writes, which must be there at its next start.
 * durability-rules.ts checks the disks themselves; this file checks what a start recovers.
 */

import type { Entry, HardState, MemberId } from '../../../src/raft/types.ts'
import type { LogBlock, RaftLogStore, RecoveredLog } from '../../../src/storage/ports.ts'

interface WrittenLog {
  hardState: HardState
  entries: Entry[]
  compacted: number
  /** The index of an unfinished log reset. */
  resetting: number | undefined
  /** The index from which an unfinished append replaces the log. */
  replacing: number | undefined
}

export class WrittenLogs {
  readonly #logs = new Map<MemberId, WrittenLog>()

  /** Called when a process starts. Returns what its log lacks, and tracks its further writes. */
  onStart(id: MemberId, store: RaftLogStore, recovered: RecoveredLog): string | undefined {
    const before = this.#logs.get(id)
    const { hardState, compacted } = recovered
    const entries = withoutGaps(recovered.entries)
    const log = {
      hardState,
      entries: [...entries],
      compacted,
      resetting: undefined,
      replacing: undefined,
    }
    this.#logs.set(id, log)
    follow(store, log)
    return before === undefined ? undefined : missingFrom({ ...recovered, entries }, before)
  }
}

/** Gives each entry that the start has left on disk the term of its predecessor. */
function withoutGaps(entries: readonly Entry[]): Entry[] {
  return entries.flatMap((entry, at) => {
    const length = (entries[at + 1]?.index ?? entry.index + 1) - entry.index
    return Array.from({ length }, (_, n) => ({ ...entry, index: entry.index + n }))
  })
}

/** Records each completed write in `log`. */
function follow(store: RaftLogStore, log: WrittenLog): void {
  const append = store.append.bind(store)
  const compact = store.compact.bind(store)
  const reset = store.reset.bind(store)
  store.append = async (block) => {
    log.replacing = block.entries[0]?.index
    await append(block)
    log.replacing = undefined
    onAppended(log, block)
  }
  store.compact = async (index) => {
    await compact(index)
    log.entries = log.entries.filter((entry) => entry.index > index)
    log.compacted = Math.max(log.compacted, index)
  }
  store.reset = async (index) => {
    log.resetting = index
    await reset(index)
    Object.assign(log, { entries: [], compacted: index, resetting: undefined })
  }
}

function onAppended(log: WrittenLog, { entries, hardState }: LogBlock): void {
  if (hardState !== undefined) log.hardState = hardState
  const first = entries[0]
  if (first === undefined) return
  // A compaction may have finished while the append was in flight.
  log.entries.length = Math.min(log.entries.length, Math.max(0, first.index - log.compacted - 1))
  for (const entry of entries) if (entry.index > log.compacted) log.entries.push(entry)
}

/** The log may also contain an append that was in flight during the crash. */
function missingFrom(found: RecoveredLog, log: WrittenLog): string | undefined {
  const { term, vote } = log.hardState
  if (found.hardState.term < term) return `term ${term}`
  if (found.hardState.term === term && vote !== '' && found.hardState.vote !== vote) {
    return `its vote of term ${term}`
  }
  if (found.compacted === log.resetting) return undefined
  for (const { index, term: written } of log.entries) {
    if (index <= found.compacted) continue
    const there = found.entries[index - found.compacted - 1]
    // A later leader's entries may have older terms.
    if (log.replacing !== undefined && index >= log.replacing) return undefined
    if (there === undefined || there.term < written) return `entry ${index} of term ${written}`
    // A later leader has replaced this entry and all after it.
    if (there.term > written) return undefined
  }
  return undefined
}
