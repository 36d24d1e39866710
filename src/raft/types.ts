/**
 * The types of the Raft core: entries, messages, and the Ready that carries its output. Names
 * follow the Raft paper and etcd's raft. Everything here is plain readonly data.
 */

import type { Logger, Random } from '../base/ports.ts'

/** A member's id: 16 lowercase hex digits, so that string order is numeric order. '' is nobody. */
export type MemberId = string

export const NO_MEMBER: MemberId = ''

/**
 * EntryConfChange carries an encoded membership change; an empty EntryNormal is a leader's no-op.
 */
export type EntryType = 'EntryNormal' | 'EntryConfChange'

export interface Entry {
  readonly index: number
  readonly term: number
  readonly type: EntryType
  readonly data: Uint8Array
}

/** The state that must be durable before any message that depends on it is sent (Raft figure 2). */
export interface HardState {
  readonly term: number
  readonly vote: MemberId
  readonly commit: number
}

export const EMPTY_HARD_STATE: HardState = { term: 0, vote: NO_MEMBER, commit: 0 }

/** The configuration: the members that vote, and those that only receive entries. */
export interface ConfState {
  readonly voters: readonly MemberId[]
  readonly learners: readonly MemberId[]
}

export interface SnapshotMetadata {
  readonly index: number
  readonly term: number
  readonly confState: ConfState
}

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

/** The volatile state that callers observe. */
export interface SoftState {
  readonly leader: MemberId
  readonly role: Role
}

/** A linearizable read may be served once everything up to `index` is applied. */
export interface ReadState {
  readonly index: number
  readonly context: string
}

/** An entry before the leader gives it an index and a term. */
export interface ProposedEntry {
  readonly type: EntryType
  readonly data: Uint8Array
}

/**
 * A change of one member (thesis §4.1); there is no joint consensus. It takes effect when its entry
 * is applied. `add-voter` also promotes a learner, and `add-learner` also demotes a voter.
 */
export interface ConfChange {
  readonly type: 'add-voter' | 'add-learner' | 'remove'
  readonly id: MemberId
}

/**
 * `term` is the sender's; it is 0 in MsgProp, MsgPropRefused and MsgReadIndex, which belong to no
 * term.
 */
interface Envelope {
  readonly from: MemberId
  readonly to: MemberId
  readonly term: number
}

/** Proposals forwarded to the leader. They may get lost, and accepted ones get no response. */
export interface MsgProp extends Envelope {
  readonly type: 'MsgProp'
  /** The sender's number for this message, new with every message. */
  readonly forwardId: number
  readonly entries: readonly ProposedEntry[]
}

/** No entry of that MsgProp was or will be appended, so the sender may safely retry. */
export interface MsgPropRefused extends Envelope {
  readonly type: 'MsgPropRefused'
  readonly forwardId: number
}

/** AppendEntries (Raft §5.3). `index` and `logTerm` name the entry just before `entries`. */
export interface MsgApp extends Envelope {
  readonly type: 'MsgApp'
  readonly index: number
  readonly logTerm: number
  readonly entries: readonly Entry[]
  readonly commit: number
}

/**
 * Accepted: the log matches the leader's up to `index`, durably. Rejected: there is no match at
 * `index`; the last possible one is `rejectHint`, where this log has the term `logTerm`.
 */
export interface MsgAppResp extends Envelope {
  readonly type: 'MsgAppResp'
  readonly index: number
  readonly reject: boolean
  readonly rejectHint: number
  readonly logTerm: number
}

/**
 * RequestVote (Raft §5.2), or a pre-vote (thesis §9.6), whose `term` is the one the sender would
 * campaign in. `index` and `logTerm` identify the last entry of the sender's log.
 */
export interface MsgVote extends Envelope {
  readonly type: 'MsgVote' | 'MsgPreVote'
  readonly index: number
  readonly logTerm: number
  /** The leader asked for this election, so leader stickiness does not apply (thesis §4.2.3). */
  readonly transfer: boolean
}

/**
 * A rejection carries the sender's commit index and the term of the entry there; both are 0 in a
 * granted vote. After a removal, the remaining voters may not know that it is committed, while the
 * removed member has the longer log but may not lead.
 */
export interface MsgVoteResp extends Envelope {
  readonly type: 'MsgVoteResp' | 'MsgPreVoteResp'
  readonly reject: boolean
  readonly commit: number
  readonly commitTerm: number
}

/** `round` is the leader's newest round of reads; the response echoes it. */
export interface MsgHeartbeat extends Envelope {
  readonly type: 'MsgHeartbeat'
  readonly commit: number
  readonly round: number
}

export interface MsgHeartbeatResp extends Envelope {
  readonly type: 'MsgHeartbeatResp'
  readonly round: number
  /** The sender's commit index. */
  readonly commit: number
  /** The sender is installing a snapshot and does not need another one yet. */
  readonly installing: boolean
}

/** A follower asks for a read index (thesis §6.4). `context` is new with every attempt. */
export interface MsgReadIndex extends Envelope {
  readonly type: 'MsgReadIndex'
  readonly context: string
}

export interface MsgReadIndexResp extends Envelope {
  readonly type: 'MsgReadIndexResp'
  readonly index: number
  readonly context: string
}

/** Tells the target of a leadership transfer to campaign now, without a pre-vote (thesis §3.10). */
export interface MsgTimeoutNow extends Envelope {
  readonly type: 'MsgTimeoutNow'
}

/**
 * InstallSnapshot (Raft §7). The state travels separately; this message is stepped once all of it
 * has arrived and been verified. The response is a MsgAppResp.
 */
export interface MsgSnap extends Envelope {
  readonly type: 'MsgSnap'
  readonly snapshot: SnapshotMetadata
}

export type Message =
  | MsgProp
  | MsgPropRefused
  | MsgApp
  | MsgAppResp
  | MsgVote
  | MsgVoteResp
  | MsgHeartbeat
  | MsgHeartbeatResp
  | MsgReadIndex
  | MsgReadIndexResp
  | MsgTimeoutNow
  | MsgSnap

export type MessageType = Message['type']

/** One atomic, synced write. It replaces the log from the index of its first entry on. */
export interface Append {
  readonly entries: readonly Entry[]
  /** Present when any of its fields changed since the last append. */
  readonly hardState?: HardState
}

/**
 * A request for the entries from `first` on. Any number up to `last` will do. `to` is a follower,
 * or this member itself, which will apply them.
 */
export interface LogFetch {
  readonly to: MemberId
  readonly first: number
  readonly last: number
}

/** The effects of everything stepped since the last Ready. */
export interface Ready {
  /** Send these now, in order, even while `append` is in flight. */
  readonly messages: readonly Message[]
  /** At most one is in flight: the next one comes only after RawNode.appended(). */
  readonly append?: Append
  /** Committed and durable here: apply in order, then call RawNode.applied(). */
  readonly committedEntries: readonly Entry[]
  readonly readStates: readonly ReadState[]
  /** Forward ids of proposals that the leader refused: they are in no log. */
  readonly refusedProposals: readonly number[]
  /**
   * Members that need compacted entries. Send each a snapshot, then call RawNode.reportSnapshot();
   * a member is not listed again until then.
   */
  readonly snapshotsToSend: readonly MemberId[]
  /** Entries to read from the disk. Pass each result to RawNode.fetched(). */
  readonly fetches?: readonly LogFetch[]
  /**
   * A leader's snapshot to install. It comes only in a Ready without an append or entries, and
   * while no append is in flight. No Ready has either until RawNode.snapshotInstalled().
   */
  readonly snapshot?: SnapshotMetadata
  /** Present when it changed. */
  readonly softState?: SoftState
}

/** The state on disk when the member started. */
export interface InitialState {
  readonly hardState: HardState
  /** The configuration as of `applied`; empty before bootstrap's entries are applied. */
  readonly confState: ConfState
  /** The entry before the first of `entries`: 0 and term 0 for a log that was never compacted. */
  readonly snapshotIndex: number
  readonly snapshotTerm: number
  readonly entries: readonly Entry[]
  /**
   * The committed entries up to this index stay on disk. Of those, `entries` needs only the
   * membership changes, the first of each term and the last, and only the changes need their data.
   */
  readonly evicted?: number
  /** The state machine's applied index; later entries are handed out again. */
  readonly applied: number
  /** The index of the last founding entry, while those are uncommitted. See RaftLog. */
  readonly lastFoundingIndex?: number
}

export interface RaftConfig {
  readonly id: MemberId
  /** The election timeout is drawn at random from [electionTicks, 2 * electionTicks). */
  readonly electionTicks: number
  readonly heartbeatTicks: number
  readonly preVote: boolean
  readonly checkQuorum: boolean
  /** Limits the entries of one MsgApp. A single larger entry is sent alone. */
  readonly maxBytesPerMessage: number
  /** Limits the non-empty MsgApps in flight to one follower. */
  readonly maxInflightMessages: number
  /** Limits the bytes in flight to one follower. One message is always allowed. */
  readonly maxInflightBytes: number
  /** Limits a leader's uncommitted payload. A proposal is always accepted if there is none. */
  readonly maxUncommittedBytes: number
  /** Limits the entries in memory that are applied, or delayed. Without it, none is evicted. */
  readonly maxCachedBytes?: number
  /** Entries to apply per Ready; maxBytesPerMessage when not given. */
  readonly maxCommittedBytesPerReady?: number
  readonly random: Random
  readonly logger: Logger
  readonly initial: InitialState
}
