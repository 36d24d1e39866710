/**
 * Collects the lines of all members, and leaves out messages that repeat an earlier one.
 *
 * A trace has no pre-vote requests and grants, reads, forwarded proposals, transfers, heartbeat
 * responses, or contents of entries. A pre-candidate is a follower, and a refused pre-vote is a
 * refused vote. The response to a message of an older term, which accepts index 0, is written as a
 * rejection.
 *
 * `QuorateTrace.tla` replays the lines, because etcd's own trace module takes one trace per run and
 * has no place for our actions. Every step must keep `LogInv`, `LogMatchingInv`,
 * `MoreThanOneLeaderInv` and `ElectionSafetyInv`. The other invariants are too strict for long runs
 * with stale members. For example, `LeaderCompletenessInv` fails if a deposed leader lacks an older
 * entry that its successor has committed.
 */

import { NO_MEMBER, type ConfChange, type Entry, type MemberId } from '../../../src/raft/types.ts'
import type { Message, MsgSnap } from '../../../src/raft/types.ts'
import { founders } from '../../sim/world/origin.ts'
import { textOf, type Event, type Line, type StateLine, type Summary, type Trace } from './trace.ts'

export class TraceWriter {
  readonly #lines: Line[] = []
  readonly #events: Event[] = []
  readonly #founders: number
  readonly #ids: MemberId[]
  /** By the term and index of their entries. */
  readonly #proposals = new Map<string, Line>()
  /** The messages in the specification's network, which never loses one. */
  readonly #released = new Set<string>()
  #commit: number | undefined

  constructor(founderCount: number) {
    this.#founders = founderCount
    this.#ids = [NO_MEMBER, ...founders(founderCount).map(({ id }) => id)]
  }

  get trace(): Trace {
    return {
      members: this.#ids.length - 1,
      founders: this.#founders,
      commit: this.#commit ?? 0,
      lines: this.#lines,
      events: this.#events,
    }
  }

  numberOf(id: MemberId): number {
    if (!this.#ids.includes(id)) this.#ids.push(id)
    return this.#ids.indexOf(id)
  }

  /** Returns undefined for the messages that the specification does not have. */
  summaryOf(message: Message): Summary | undefined {
    const route = [this.numberOf(message.from), this.numberOf(message.to), message.term] as const
    switch (message.type) {
      case 'MsgApp': {
        const { index, logTerm, entries, commit } = message
        // The specification's sender caps the commit index; ours leaves that to the receiver.
        const capped = Math.min(commit, index + entries.length)
        return ['app', ...route, index, logTerm, entries.length, capped]
      }
      case 'MsgHeartbeat':
        return ['heartbeat', ...route, 0, 0, 0, message.commit]
      case 'MsgSnap':
        return ['snapshot', ...route, 0, 0, message.snapshot.index, message.snapshot.index]
      case 'MsgAppResp':
        // Accepting index 0 only reports a newer term.
        if (message.reject || message.index === 0) return ['reject', ...route]
        return ['accept', ...route, message.index]
      case 'MsgVote':
        return ['vote', ...route, message.index, message.logTerm]
      case 'MsgVoteResp':
      case 'MsgPreVoteResp':
        if (message.reject) return ['refuse', ...route, message.commit, message.commitTerm]
        return message.type === 'MsgVoteResp' ? ['grant', ...route] : undefined
      default:
        return undefined
    }
  }

  add(...line: Line): Line {
    this.#lines.push(line)
    return line
  }

  remove(line: Line): void {
    this.#lines.splice(this.#lines.lastIndexOf(line), 1)
  }

  count(event: Event): void {
    this.#events.push(event)
  }

  start(member: number, commit: number): void {
    this.#commit ??= commit
    this.add('Start', member, commit)
  }

  isReleased(summary: Summary): boolean {
    return this.#released.has(textOf(summary))
  }

  send(summary: Summary): void {
    if (!this.isReleased(summary)) this.add('Send', summary)
  }

  release(summary: Summary): void {
    if (!this.isReleased(summary)) this.add('Release', summary)
    this.#released.add(textOf(summary))
  }

  propose(member: number, term: number, index: number): void {
    this.#proposals.set(`${term} ${index}`, this.add('Propose', member))
  }

  /** The state machine may refuse a change, so its entry is marked only when it takes effect. */
  markChange({ term, index }: Entry, { type, id }: ConfChange): void {
    const proposal = this.#proposals.get(`${term} ${index}`)
    if (proposal === undefined) return
    this.#proposals.delete(`${term} ${index}`)
    this.#lines[this.#lines.indexOf(proposal)] = [type, proposal[1]!, this.numberOf(id)]
    this.count('membership changes')
  }

  /**
   * A snapshot is prepared outside Raft, and may leave after its sender has stepped down. So it is
   * dated to the last state in which the sender led the receiver and had committed all of it.
   */
  insertSnapshot(message: MsgSnap): void {
    const summary = this.summaryOf(message)!
    if (this.isReleased(summary)) return
    this.#released.add(textOf(summary))
    const [, from, to] = summary
    const at = this.#lines.findLastIndex((line) => {
      if (line[0] !== 'State') return false
      const [, member, term, , , , , commit, , matches] = line as StateLine
      const leads = member === from && term === message.term && matches.some(([id]) => id === to)
      return leads && commit >= message.snapshot.index
    })
    this.#lines.splice(at + 1, 0, ['Send', summary], ['Release', summary])
  }
}
