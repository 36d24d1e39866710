/**
 * Checks that members act only on durable state:
 * - A vote, an accepted entry or a term is on the sender's disk before the message is sent.
 * - A leader's own vote is on its disk before it leads.
 * - A committed entry is on the disks of a majority of voters.
 * - An applied entry is on the disk of the member that applies it.
 * - A written vote lasts as long as its term.
 *
 * Also checks that a read index is never below any member's commit index at the time of the
 * request.
 */

import type { RawNode } from '../../../src/raft/raw-node.ts'
import type { Entry, HardState, MemberId, Message, Ready } from '../../../src/raft/types.ts'
import type { RaftLogStore, RecoveredLog } from '../../../src/storage/ports.ts'
import type { DurableLog } from './durable-log.ts'
import { WrittenLogs } from './written-log.ts'

export type Report = (kind: string, sentence: string) => void

export class DurabilityRules {
  readonly #report: Report
  readonly #written = new WrittenLogs()
  readonly #disks = new Map<MemberId, DurableLog>()
  /** Members with damaged disks, which may have lost durable data. */
  readonly #damaged = new Set<MemberId>()
  /** The hard state that each member last started to write. */
  readonly #hardStates = new Map<MemberId, HardState>()
  #committed = 0

  constructor(report: Report) {
    this.#report = report
  }

  /** Called when a process has opened its log. */
  onStart(id: MemberId, name: string, store: RaftLogStore, recovered: RecoveredLog): void {
    const missing = this.#written.onStart(id, store, recovered)
    if (missing === undefined || this.#damaged.has(id)) return
    this.#report('log-forgotten', `${name} starts without ${missing}, which it had written`)
  }

  onLife(id: MemberId, disk: DurableLog): void {
    this.#disks.set(id, disk)
    this.#hardStates.set(id, disk.state.hardState)
  }

  /** Stops relying on this member's disk. */
  onDamage(id: MemberId): void {
    this.#damaged.add(id)
  }

  onReady(raw: RawNode, name: string, ready: Ready): void {
    const disk = this.#disks.get(raw.id)
    if (disk === undefined || this.#damaged.has(raw.id)) return
    for (const message of ready.messages) {
      const missing = notOnDisk(raw, message, disk)
      if (missing === undefined) continue
      const { type, to, term } = message
      this.#report(
        'promised-too-early',
        `${name} sends ${type} of term ${term} to ${to}, and ${missing} is not on its disk`,
      )
    }
    const { term, vote } = disk.state.hardState
    const isElected = ready.softState?.role === 'leader' && raw.role === 'leader'
    if (isElected && (term < raw.term || vote !== raw.id)) {
      this.#report(
        'led-too-early',
        `${name} leads in term ${raw.term} without its own vote on disk`,
      )
    }
    const last = ready.committedEntries.at(-1)
    if (last !== undefined && !holds(disk, last)) {
      this.#report('applied-too-early', `${name} applies entry ${last.index} before it is durable`)
    }
    if (ready.append?.hardState !== undefined)
      this.#onHardState(raw.id, name, ready.append.hardState)
    if (raw.committed > this.#committed) this.#onCommit(raw, name)
  }

  #onHardState(id: MemberId, name: string, next: HardState): void {
    const before = this.#hardStates.get(id)
    this.#hardStates.set(id, next)
    if (before === undefined) return
    const isForgotten = next.term === before.term && before.vote !== '' && next.vote !== before.vote
    if (next.term >= before.term && !isForgotten) return
    this.#report(
      'vote-overwritten',
      `${name} writes term ${next.term} and a vote for "${next.vote}" over term ${before.term} and one for "${before.vote}"`,
    )
  }

  /** Called when the cluster's highest commit index increases. */
  #onCommit(raw: RawNode, name: string): void {
    this.#committed = raw.committed
    const entry = raw.entry(raw.committed)
    const { voters } = raw.status()
    if (entry === undefined || voters.length === 0) return
    const holders = voters.filter((id) => this.holds(id, entry))
    if (holders.length > voters.length / 2) return
    this.#report(
      'committed-too-early',
      `${name} considers entry ${entry.index} committed, but only ${holders.length} of ${voters.length} voters have it on disk`,
    )
  }

  durableTerm(id: MemberId): number {
    return this.#disks.get(id)?.state.hardState.term ?? 0
  }

  /** A disk that is unknown or damaged counts as holding everything. */
  holds(id: MemberId, entry: Entry): boolean {
    const disk = this.#disks.get(id)
    return disk === undefined || this.#damaged.has(id) || holds(disk, entry)
  }
}

function holds(disk: DurableLog, { index, term }: Entry): boolean {
  const { entries, compacted } = disk.state
  return index <= compacted || entries[index - compacted - 1]?.term === term
}

/** Returns the state that the message relies on but the disk lacks. */
function notOnDisk(raw: RawNode, message: Message, { state }: DurableLog): string | undefined {
  const { type, term, to } = message
  const { hardState, entries, compacted } = state
  switch (type) {
    case 'MsgVote':
      // A member that now follows this term's leader may have another log, and counts no votes.
      if (raw.role !== 'candidate' || raw.term !== term) return undefined
      return compacted + entries.length < message.index ? 'the end of its log' : undefined
    case 'MsgApp':
      return hardState.term < term ? 'the term' : undefined
    case 'MsgVoteResp':
      if (message.reject || hardState.term > term) return undefined
      return hardState.term === term && hardState.vote === to ? undefined : 'the vote'
    case 'MsgAppResp': {
      if (message.reject) return undefined
      if (hardState.term < term) return 'the term'
      return compacted + entries.length < message.index ? `entry ${message.index}` : undefined
    }
    default:
      return undefined
  }
}

/** Checks the reads of one process. Reads do not survive a restart. */
export class ReadBounds {
  readonly #report: Report
  readonly #committed: () => number
  /** The commit index at the time that each read was first requested. Any attempt may answer it. */
  readonly #asked = new Map<string, number>()

  constructor(report: Report, committed: () => number) {
    this.#report = report
    this.#committed = committed
  }

  watch(raw: RawNode): void {
    const readIndex = raw.readIndex.bind(raw)
    raw.readIndex = (context) => {
      if (!this.#asked.has(context)) this.#asked.set(context, this.#committed())
      return readIndex(context)
    }
  }

  onReady(name: string, { readStates }: Ready): void {
    for (const { context, index } of readStates) {
      const least = this.#asked.get(context)
      if (least === undefined)
        this.#report('read-unasked', `${name} answers unknown read ${context}`)
      if (least === undefined || index >= least) continue
      this.#report(
        'read-too-old',
        `${name} may read at index ${index}, though ${least} was committed when it asked`,
      )
    }
  }
}
