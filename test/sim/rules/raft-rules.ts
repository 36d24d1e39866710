/**
 * Checks single rules of Raft at the call that breaks them. Such a bug would otherwise show only in
 * the rare schedule in which it also loses data.
 */

import type { RawNode } from '../../../src/raft/raw-node.ts'
import type { Append, MemberId, Message, MsgVote, Ready } from '../../../src/raft/types.ts'
import { FOUNDING_TERM } from '../../../src/server/bootstrap/founding-entries.ts'
import type { DurabilityRules, Report } from './durability-rules.ts'

/** One process of a member. */
interface Life {
  readonly raw: RawNode
  readonly report: Report
  /** The last index that it has handed out to be applied or installed. */
  handedOut: number
  /** The last index of its log when it last began to transfer leadership. */
  transferIndex: number
}

export class RaftRules {
  readonly #report: Report
  readonly #promises: DurabilityRules
  /** By index: the term of each committed entry, and the term of the leader that committed it. */
  readonly #committed: { readonly term: number; readonly leaderTerm: number }[] = []
  /** The highest commit index that each member has known. */
  readonly #known = new Map<MemberId, number>()
  /** By applied index. */
  readonly #configurations = new Map<number, string>()
  #commitIndex = 0

  constructor(report: Report, promises: DurabilityRules) {
    this.#report = report
    this.#promises = promises
  }

  watch(raw: RawNode, name: string): void {
    const report: Report = (kind, sentence) => this.#report(kind, `${name} ${sentence}`)
    const life: Life = { raw, report, handedOut: raw.status().applied, transferIndex: 0 }
    // The founding entries may be committed from the start.
    this.#commitIndex = Math.max(this.#commitIndex, raw.committed)
    const { step, ready, appended, applied, applyConfChange, transferLeadership } = raw
    const checked = <Result>(result: Result): Result => {
      this.#checkCommit(life)
      return result
    }
    raw.step = (message) => checked(this.#step(life, message, () => step.call(raw, message)))
    raw.appended = () => checked(appended.call(raw))
    raw.applyConfChange = (change) => checked(applyConfChange.call(raw, change))
    raw.ready = (mayDelayCommit) => checked(this.#onReady(life, ready.call(raw, mayDelayCommit)))
    raw.applied = (index) => {
      applied.call(raw, index)
      this.#checkConfiguration(life, index)
    }
    raw.transferLeadership = (to, orAnyVoter) => {
      life.transferIndex = raw.status().lastIndex
      return transferLeadership.call(raw, to, orAnyVoter)
    }
  }

  /** Only a leader commits first, and only an entry of its own term (Raft §5.4.2). */
  #checkCommit({ raw, report }: Life): void {
    const { id, committed, term: leaderTerm } = raw
    this.#known.set(id, Math.max(this.#known.get(id) ?? 0, committed))
    if (committed <= this.#commitIndex) return
    if (raw.role !== 'leader' || raw.entry(committed)?.term !== leaderTerm) {
      report(
        'committed-without-right',
        `commits entry ${committed} as ${raw.role} of term ${leaderTerm}`,
      )
    }
    while (this.#commitIndex < committed) {
      const term = raw.entry(++this.#commitIndex)?.term
      if (term !== undefined) this.#committed[this.#commitIndex] = { term, leaderTerm }
    }
  }

  #step(life: Life, message: Message, step: () => void): void {
    switch (message.type) {
      case 'MsgVote':
        return checkVote(life, message, step)
      case 'MsgApp':
        return checkCommitLimit(life, message.index + message.entries.length, step)
      case 'MsgHeartbeat':
        return checkCommitLimit(life, message.commit, step)
      case 'MsgHeartbeatResp':
        return this.#checkStepDown(life, step)
      case 'MsgAppResp':
        if (message.term < life.raw.term) return checkIgnored(life, message, step)
        step()
        return this.#checkMatch(life, message.from)
      default:
        return step()
    }
  }

  /** The entries that a leader counts for a follower are on that follower's disk. */
  #checkMatch({ raw, report }: Life, follower: MemberId): void {
    const match = matchOf(raw, follower)
    if (this.#lacks(follower, raw, match)) {
      report('match-not-durable', `counts entry ${match} for ${follower}, whose disk lacks it`)
    }
  }

  /** A member that has moved on to a later term may have replaced the entry. */
  #lacks(id: MemberId, leader: RawNode, index: number): boolean {
    const entry = leader.entry(index)
    if (entry === undefined || this.#promises.durableTerm(id) > leader.term) return false
    return !this.#promises.holds(id, entry)
  }

  /** A removed leader steps down only once a majority knows that its removal is committed. */
  #checkStepDown({ raw, report }: Life, step: () => void): void {
    const { role, term } = raw
    step()
    if (role !== 'leader' || raw.role === 'leader' || raw.term > term) return
    const { voters, applied } = raw.status()
    const informed = voters.filter((id) => (this.#known.get(id) ?? 0) >= applied)
    if (informed.length > voters.length / 2) return
    report('stepped-down-too-early', `steps down before a majority knows of commit ${applied}`)
  }

  /** Members that have applied the same entries have the same voters and learners. */
  #checkConfiguration({ raw, report }: Life, index: number): void {
    // Founders go by their settings until all founding entries are applied.
    if ((raw.entry(index)?.term ?? FOUNDING_TERM) === FOUNDING_TERM) return
    const { voters, learners } = raw.status()
    const own = JSON.stringify({ voters, learners })
    const other = this.#configurations.get(index) ?? own
    this.#configurations.set(index, other)
    if (own !== other) report('configuration-differs', `has ${own} at ${index}, others ${other}`)
  }

  #onReady(life: Life, ready: Ready): Ready {
    if (ready.append !== undefined) this.#checkAppend(life, ready.append)
    if (ready.snapshot !== undefined) this.#checkSnapshot(life, ready, ready.snapshot)
    for (const { index } of ready.committedEntries) {
      const previous = life.handedOut
      if (index !== previous + 1)
        life.report('applied-out-of-order', `applies ${index} after ${previous}`)
      life.handedOut = index
    }
    for (const { type, to } of ready.messages) {
      if (type === 'MsgVote') checkCampaign(life)
      if (type === 'MsgTimeoutNow') this.#checkTransfer(life, to)
    }
    return ready
  }

  /** Only a write from before the term that committed an entry may replace it. */
  #checkAppend({ raw, report }: Life, { entries }: Append): void {
    const newestTerm = entries.at(-1)?.term ?? 0
    for (const entry of entries) {
      const committed = this.#committed[entry.index]
      if (committed === undefined || committed.term === entry.term) continue
      if (newestTerm < committed.leaderTerm) continue
      report('committed-replaced', `replaces committed entry ${entry.index} in term ${raw.term}`)
    }
  }

  /** A snapshot comes alone, and holds a committed state that the log cannot supply. */
  #checkSnapshot(life: Life, ready: Ready, { index, term }: { index: number; term: number }): void {
    const isAlone = ready.append === undefined && ready.committedEntries.length === 0
    const isNeeded = index > life.handedOut && life.raw.entry(index)?.term !== term
    const isCommitted =
      index <= this.#commitIndex && (this.#committed[index]?.term ?? term) === term
    life.handedOut = index
    if (isAlone && isNeeded && isCommitted) return
    const facts = JSON.stringify({ isAlone, isNeeded, isCommitted })
    life.report('wrong-snapshot', `installs a snapshot at ${index}: ${facts}`)
  }

  /** The target of a transfer has the leader's whole log (thesis §3.10). */
  #checkTransfer({ raw, report, transferIndex }: Life, to: MemberId): void {
    if (!this.#lacks(to, raw, transferIndex)) return
    report(
      'transfer-to-lagging',
      `tells ${to} to campaign, whose disk lacks entry ${transferIndex}`,
    )
  }
}

/** A vote goes only to a log that is at least as up to date (Raft §5.4.1). */
function checkVote({ raw, report }: Life, request: MsgVote, step: () => void): void {
  const before = raw.status()
  const lastTerm = raw.entry(before.lastIndex)?.term ?? 0
  step()
  const { term, vote } = raw.status()
  if (vote !== request.from || (term === before.term && vote === before.vote)) return
  const { logTerm, index } = request
  if (logTerm > lastTerm || (logTerm === lastTerm && index >= before.lastIndex)) return
  report('voted-for-stale-log', `votes for ${vote}, whose log ends at ${index} in term ${logTerm}`)
}

/**
 * Entries after `limit` may not be the leader's, so a follower must not commit them (Raft §5.3).
 */
function checkCommitLimit({ raw, report }: Life, limit: number, step: () => void): void {
  const before = raw.committed
  step()
  if (raw.committed <= Math.max(before, limit)) return
  report('committed-beyond-match', `commits ${raw.committed}, but matches only up to ${limit}`)
}

/** A candidate has applied every committed membership change, or its majority may be stale. */
function checkCampaign({ raw, report }: Life): void {
  const { role, applied, commit } = raw.status()
  if (role !== 'candidate') return
  for (let index = applied + 1; index <= commit; index++) {
    if (raw.entry(index)?.type !== 'EntryConfChange') continue
    report('campaigned-too-early', `campaigns before it has applied membership change ${index}`)
  }
}

/** A response from an older term is about another log, even if the entries agree (Raft §5.1). */
function checkIgnored({ raw, report }: Life, { from, term }: Message, step: () => void): void {
  const before = matchOf(raw, from)
  step()
  if (matchOf(raw, from) === before) return
  report('stale-response-counted', `counts a response of term ${term} in term ${raw.term}`)
}

function matchOf(leader: RawNode, follower: MemberId): number {
  return leader.status().progress.get(follower)?.match ?? 0
}
