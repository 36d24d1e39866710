/**
 * The interface between faults and a cluster of real processes. A fault draws its choices from the
 * run's seed, declares whom it touches, and is undone once all others have been served. It need not
 * wait for the cluster to recover, because the run does that.
 */

import type { ProcessCluster } from '../support/processes/cluster.ts'
import type { Request } from '../sim/check/history.ts'
import type { SeededRandom } from '../support/seeded-random.ts'
import type { ClusterMember } from '../support/processes/cluster-member.ts'
import type { TcpRelay } from '../support/processes/tcp-relay.ts'
import type { NameServer } from './edge/name-server.ts'
import type { PeerNetwork } from './network.ts'
import type { Recorder } from './recorder.ts'
import type { Security } from './security.ts'
import type { Subjects } from './subjects/subjects.ts'

export interface Fault {
  /** The name in kebab case, as passed to `--only`. */
  readonly name: string
  /** One line for `--list`. */
  readonly about: string
  /** The cluster sizes that it applies to. */
  readonly nodes: readonly number[]
  readonly needs?: readonly Requirement[]
  /** Setup that is needed before the processes start. */
  readonly rig?: Rig
  /**
   * How long the fault lasts before service is demanded, in milliseconds. Defaults to 1000 to 2500.
   */
  readonly lastsMs?: readonly [least: number, most: number]
  /** Allows the members that it touches to exit by themselves, as on a failed disk. */
  readonly endsProcesses?: boolean
  /**
   * Undo this fault last, because its undo needs a responsive cluster, as a membership change does.
   */
  readonly finishesLast?: boolean
  /** Keep this fault until the others are undone and everybody has been served again. */
  readonly outlastsRecovery?: boolean
  /** Two faults with the same value are never paired. */
  readonly alone?: string
  /** The names of more faults that it is never paired with. */
  readonly notWith?: readonly string[]
  /**
   * Marks a negative control: the run fails unless it loses acknowledged writes, or has a problem
   * for each pattern. Controls are never paired.
   */
  readonly mustBeCaught?: 'lost-write' | readonly RegExp[]
  /** Replaces the run's bound, so that a control does not take long to miss it. */
  readonly boundMs?: number
  /** Resolves when the fault is in effect. An error counts as a failure of the harness. */
  apply(site: Site, draws: SeededRandom): Promise<Disturbance>
}

/** A fault in effect. */
export interface Disturbance {
  readonly touches: Touch
  /** A further service that the fault must not prevent. */
  readonly duty?: MemberDuty
  readonly undo: Undo
}

/** The parties that need not be served while a fault lasts. */
export interface Touch<Member = ClusterMember> {
  readonly members?: readonly Member[]
  /** Pairs of members that cannot reach each other, in one direction or both. */
  readonly links?: readonly (readonly [Member, Member])[]
  readonly subjects?: boolean
}

/** A service that is owed to somebody. */
export interface Duty {
  readonly party: string
  /** Throws if the party has not been served yet. */
  readonly attempt: () => Promise<void>
}

/** It is owed unless another fault touches the member, or takes the majority away. */
export interface MemberDuty extends Duty {
  readonly member: ClusterMember
}

/** Undoes the fault. The run restarts any members that are still down afterwards. */
export type Undo = () => Promise<void>

export interface Site {
  /** Finds the members and the leader, and kills, pauses, adds and removes members. */
  readonly cluster: ProcessCluster
  /** The proxies between the members. Unused in a single-member cluster. */
  readonly network: PeerNetwork
  /** Our own clients, as processes. */
  readonly subjects: Subjects
  /** The proxies between the subjects and each founder. */
  readonly relays: ReadonlyMap<ClusterMember, TcpRelay>
  /** The DNS server that `Rig.hasNames` set up. */
  readonly names: NameServer
  /** Returns the volume that `Rig.volume` created for a member. */
  volumeOf(member: string): DataVolume
  /** The certificates and users that `Rig.isSecured` set up. */
  readonly security: Security
  /** Records the calls of a fault's own clients. */
  readonly recorder: Recorder
  /** Calls any member that is awake, records the call, and returns whether it succeeded. */
  perform(request: Request, timeoutMs?: number): Promise<boolean>
  /** The highest revision that may be compacted: a watch and every subject have got that far. */
  readonly watchedRevision: number
  /** Adds a line to the run's timeline. */
  note(text: string): void
  /** Resolves after `ms`, or at once when the run is abandoned. */
  elapse(ms: number): Promise<void>
}

export interface Rig {
  /** Creates a member's volume before the cluster starts. The default is a plain folder. */
  readonly volume?: (member: string) => Promise<DataVolume>
  /** Wraps the command that starts a process: the program and its first arguments. */
  readonly wrap?: (member: string, command: Command) => Command
  /** Flags for every member, after the usual ones. */
  readonly flags?: readonly string[]
  /** Members and clients use TLS, and every client is a user. */
  readonly isSecured?: boolean
  /** Members reach each other by name, and the subjects have one name for all members. */
  readonly hasNames?: boolean
  /** The store gets some megabytes before the fault. */
  readonly hasBallast?: boolean
  /** The load uses only single-key calls, and so never compacts. */
  readonly hasPlainLoad?: boolean
}

export type Command = readonly [program: string, ...args: string[]]

/** A folder that contains a member's data directory. */
export interface DataVolume {
  readonly path: string
  /** Called after all processes have exited. */
  dispose(): Promise<void>
}

/** Returns a sentence that says what this machine lacks, or undefined if it lacks nothing. */
export type Requirement = () => string | undefined
