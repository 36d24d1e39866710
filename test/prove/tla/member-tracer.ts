/**
 * Translates one process's calls into lines. It names the step that each change of state claims to
 * be, and TLC decides whether the specification allows that step with that result.
 */

import type { Raft } from '../../../src/raft/raft.ts'
import { NO_MEMBER, type Append, type ConfChange, type Entry } from '../../../src/raft/types.ts'
import type { HardState, Message, MsgSnap } from '../../../src/raft/types.ts'
import { FOUNDING_TERM } from '../../../src/server/bootstrap/founding-entries.ts'
import type { TraceWriter } from './trace-writer.ts'
import { textOf, type StateLine, type Summary } from './trace.ts'

/** The parts of a member's state that steps change. */
interface View {
  readonly term: number
  readonly vote: string
  readonly role: string
  readonly follows: boolean
  readonly lastIndex: number
  readonly lastTerm: number
  readonly commit: number
}

function viewOf({ id, term, vote, role, leader, log }: Raft): View {
  return {
    term,
    vote,
    // The specification has no pre-votes.
    role: role === 'pre-candidate' ? 'follower' : role,
    follows: leader !== NO_MEMBER && leader !== id,
    lastIndex: log.lastIndex,
    lastTerm: log.lastTerm,
    commit: log.committed,
  }
}

const RESPONSES = new Set(['MsgAppResp', 'MsgVoteResp', 'MsgPreVoteResp'])

export class MemberTracer {
  readonly #raft: Raft
  readonly #writer: TraceWriter
  readonly #number: number
  /** The messages in the trace that have not left yet. */
  readonly #pending = new WeakMap<Message, Summary>()
  /** The state that the lines so far account for. */
  #view: View
  #stateText = ''
  /** The configuration in the trace. It is empty while the member's is not comparable. */
  #members: StateLine[8]
  #appliedChange = 0
  #hardState: HardState
  /** The message that is being handled, and the response to it. */
  #stepped: Message | undefined
  #response: Message | undefined
  /** A leader's acknowledgement of its write in flight. */
  #ownAccept: Summary | undefined
  /** The snapshot that is accepted but not installed yet. */
  #offer: MsgSnap | undefined
  #hasLostLeader = false

  constructor(raft: Raft, writer: TraceWriter, previous: MemberTracer | undefined) {
    this.#raft = raft
    this.#writer = writer
    this.#number = writer.numberOf(raft.id)
    this.#view = viewOf(raft)
    this.#members = raft.log.committed === 0 ? this.#configuration() : []
    this.#hardState = raft.config.initial.hardState
    if (previous !== undefined) previous.#onCrash(raft.log.committed)
    writer.start(this.#number, raft.log.committed)
    this.afterCall()
  }

  #onCrash(recoveredCommit: number): void {
    this.#writer.count('crashes')
    if (this.#raft.log.writing) this.#writer.count('crashes during a write')
    if (recoveredCommit >= (this.#offer?.snapshot.index ?? Infinity)) this.beforeInstalled()
  }

  /** Writes the steps that follow from the change of state since the last line. */
  catchUp(): void {
    const writer = this.#writer
    const member = this.#number
    const was = this.#view
    const now = (this.#view = viewOf(this.#raft))
    const isNewTerm = now.term > was.term
    if (isNewTerm && now.role === 'candidate') {
      writer.add('Campaign', member)
    } else if (isNewTerm) {
      writer.add('UpdateTerm', member, writer.numberOf(this.#stepped?.from ?? NO_MEMBER), now.term)
    } else if (now.role === 'leader' && was.role !== 'leader') {
      writer.add('ForgetChange', member)
      writer.add('Lead', member)
      writer.count('elections')
    } else if (now.role !== was.role) {
      writer.add('StepDown', member)
    }
    const followed = was.follows && !isNewTerm
    if (followed && !now.follows) writer.add('ForgetLeader', member)
    if (!followed && now.follows) {
      writer.add('Follow', member, writer.numberOf(this.#raft.leader), now.term)
      this.#hasLostLeader = false
    }
    this.#catchUpConfiguration()
    if (now.role !== 'leader') return
    this.#hasLostLeader = false
    for (let index = was.lastIndex + 1; index <= now.lastIndex; index++) {
      writer.propose(member, now.term, index)
    }
    if (now.commit > was.commit) writer.add('Commit', member)
  }

  /** The specification jumps to the last committed change, so earlier ones get no line. */
  #catchUpConfiguration(): void {
    const { log } = this.#raft
    if (log.hasConfChange(Math.max(log.applied, this.#appliedChange) + 1, log.committed)) return
    const members = this.#configuration()
    if (textOf(members) === textOf(this.#members)) return
    this.#members = members
    this.#writer.add('ApplyChange', this.#number)
  }

  #configuration(): StateLine[8] {
    const { voters, learners } = this.#raft.tracker.confState
    const numbers = (ids: readonly string[]): Set<number> =>
      new Set(ids.map((id) => this.#writer.numberOf(id)))
    return [numbers(voters), numbers(learners)]
  }

  /** `messages` are those that no longer wait for the disk. */
  afterCall(messages: readonly Message[] = this.#raft.messages): void {
    this.catchUp()
    for (const message of messages) this.#release(message)
    const state = this.#state()
    const text = textOf(state)
    if (text !== this.#stateText) this.#writer.add(...state)
    this.#stateText = text
  }

  #state(): StateLine {
    const writer = this.#writer
    const { term, vote, role, lastIndex, lastTerm, commit } = this.#view
    const led = role === 'leader' ? this.#raft.tracker.members : []
    const matches = led.map((id) => [writer.numberOf(id), this.#matchOf(id)] as const)
    const own = [this.#number, term, writer.numberOf(vote), role] as const
    return ['State', ...own, lastIndex, lastTerm, commit, this.#members, matches]
  }

  #matchOf(id: string): number {
    return this.#raft.tracker.progress(id)?.match ?? 0
  }

  onSend(message: Message): void {
    this.catchUp()
    const summary = this.#writer.summaryOf(message)
    if (summary === undefined) return
    this.#pending.set(message, summary)
    const isResponse = RESPONSES.has(message.type) && message.to === this.#stepped?.from
    if (isResponse) this.#response = message
    else this.#writer.send(summary)
    if (summary[0] === 'grant' && this.#hasLostLeader) {
      this.#writer.count("votes after a leader's exit")
      this.#hasLostLeader = false
    }
  }

  #release(message: Message): void {
    const summary = this.#pending.get(message)
    if (summary === undefined) return
    this.#pending.delete(message)
    this.#writer.release(summary)
    const { id, role, tracker } = this.#raft
    if (message.type === 'MsgVote' && role === 'candidate' && !tracker.hasVoted(id)) {
      this.#writer.count('vote requests during a write')
    }
  }

  /** A message that has no effect and gets no new response counts as lost. */
  step(message: Message, step: () => void): void {
    const writer = this.#writer
    this.catchUp()
    this.#release(message)
    if (message.type === 'MsgSnap') writer.insertSnapshot(message)
    const was = this.#view
    const match = this.#matchOf(message.from)
    const summary = writer.summaryOf(message)
    // These two come before the steps that they cause: an election won, or a commit.
    const isVote = summary?.[0] === 'grant' && was.role === 'candidate'
    const isAccept = summary?.[0] === 'accept' && was.role === 'leader'
    const line = (isVote || isAccept) && writer.add('Receive', summary, [])
    this.#stepped = message
    this.#response = undefined
    step()
    this.catchUp()
    this.#stepped = undefined
    if (line !== false && isAccept && this.#matchOf(message.from) <= match) writer.remove(line)
    else if (line !== false && message.term > was.term) writer.remove(line)
    if (summary !== undefined) this.#afterStep(message, summary, was)
    else if (this.#response !== undefined) writer.send(this.#pending.get(this.#response)!)
  }

  #afterStep(message: Message, summary: Summary, was: View): void {
    const writer = this.#writer
    const now = this.#view
    const hasCommitted = now.commit > was.commit
    const response = this.#response && this.#pending.get(this.#response)
    switch (message.type) {
      case 'MsgApp':
        return this.#afterAppend(message.logTerm, summary, was)
      case 'MsgHeartbeat':
        if (response !== undefined) this.#answer(summary, response)
        else if (hasCommitted && was.commit === 0) writer.add('FirstCommit', summary)
        else if (hasCommitted) writer.add('Receive', summary, [])
        return
      case 'MsgVote':
        if (response?.[0] === 'grant') return this.#answer(summary, response)
        // Unlike the specification, a member refuses if it knows the leader.
        if (response !== undefined && !now.follows) {
          writer.add('Receive', summary, response.slice(0, 4))
        }
        break
      case 'MsgSnap':
        if (hasCommitted) writer.add('Install', summary)
        if (this.#raft.offer?.snapshot === message.snapshot) this.#offer = message
        break
      default:
        if (summary[0] !== 'refuse' || !hasCommitted) return
        writer.add('LearnCommit', summary)
        return writer.count('commits learned from a refusal')
    }
    if (response !== undefined) writer.send(response)
  }

  #afterAppend(previousTerm: number, request: Summary, was: View): void {
    const response = this.#response && this.#pending.get(this.#response)
    if (response === undefined) {
      // A bare commit index gets no response. To the specification, that response is lost.
      if (this.#view.commit > was.commit) this.#writer.add('Receive', request, [])
      return
    }
    // Uncommitted founding entries may differ despite their equal terms (src/raft/raft-log.ts).
    if (response[0] === 'reject' && previousTerm === FOUNDING_TERM && response[3] === request[3]) {
      this.#pending.delete(this.#response!)
      return
    }
    const { lastIndex, commit } = this.#view
    const isTruncated = this.#raft.log.term(was.lastIndex) !== was.lastTerm
    if (isTruncated) this.#writer.count('truncated logs')
    if (isTruncated || lastIndex > was.lastIndex || commit > was.commit) {
      this.#writer.add('Receive', request, response)
    } else this.#answer(request, response)
  }

  #answer(request: Summary, response: Summary): void {
    if (!this.#writer.isReleased(response)) this.#writer.add('Receive', request, response)
  }

  onAppend({ entries, hardState = this.#hardState }: Append): void {
    const writer = this.#writer
    const member = this.#number
    const { role, lastIndex } = this.#view
    const { term, vote, commit } = (this.#hardState = hardState)
    const kept = (entries[0]?.index ?? lastIndex + 1) - 1
    writer.add('BeginWrite', member, term, writer.numberOf(vote), commit, kept, entries.length)
    // The specification's leader acknowledges its own entries with a message.
    const isOwn = role === 'leader' && entries.length > 0
    this.#ownAccept = isOwn ? ['accept', member, member, term, lastIndex] : undefined
    if (this.#ownAccept !== undefined) writer.send(this.#ownAccept)
  }

  beforeAppended(): void {
    const accept = this.#ownAccept
    this.#writer.add('FinishWrite', this.#number)
    if (accept?.[3] !== this.#view.term) return
    this.#writer.release(accept)
    this.#writer.add('Receive', accept, [])
  }

  beforeInstalled(): void {
    this.#writer.add('Install', this.#writer.summaryOf(this.#offer!)!)
    this.#writer.count('snapshots')
    this.#offer = undefined
    this.#members = []
  }

  beforeChange(entry: Entry, change: ConfChange): void {
    this.#appliedChange = entry.index
    this.#writer.markChange(entry, change)
  }

  beforeExitReport(id: string): void {
    const { config, leader } = this.#raft
    this.#hasLostLeader ||= config.preVote && this.#view.follows && leader === id
  }
}
