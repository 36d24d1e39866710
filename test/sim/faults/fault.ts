/** Every kind of fault as data, with its parameters. */

import type { DiskPart, DiskPoint, Phase } from '../world/files.ts'
import type { DiskFailure } from '../world/level.ts'
import type { Moment } from './moments.ts'
import type { Traffic } from '../world/network.ts'

/** An index into the list of running members, or the current leader. */
export type Target = number | 'leader'

export const STRIKES = ['crash', 'crash-all', 'pause', 'isolate', 'silence', 'deafen'] as const

/** The action that an ambush takes. */
export type Strike = (typeof STRIKES)[number]

export type Fault = { readonly atMs: number } & (
  | {
      readonly kind: 'crash'
      readonly target: Target
      readonly downMs: number
      /** The write in flight reached the disk. */
      readonly keepInFlight: boolean
      /** No unsynced write reached the disk. */
      readonly loseUnsynced: boolean
      /** Selects which unsynced writes reached the disk. */
      readonly keeps: number
    }
  | {
      readonly kind: 'crash-all'
      readonly downMs: number
      readonly keeps: number
      /** A bit mask of the members whose append in flight reached the disk. */
      readonly keepsInFlight: number
    }
  /**
   * For a while, a member that reaches this moment may be struck soon after, a few times in all.
   */
  | {
      readonly kind: 'ambush'
      readonly moment: Moment
      readonly chance: number
      readonly times: number
      readonly afterMs: number
      readonly forMs: number
      readonly strike: Strike
      readonly strikeMs: number
      /** Bit masks, as in a crash. */
      readonly keeps: number
    }
  /** Each new leader is cut off, and the previous one is reconnected. */
  | { readonly kind: 'short-reigns'; readonly forMs: number }
  | { readonly kind: 'stop'; readonly target: Target; readonly downMs: number }
  | { readonly kind: 'pause'; readonly target: Target; readonly forMs: number }
  | {
      readonly kind: 'isolate'
      readonly target: Target
      readonly way: 'both' | 'in' | 'out'
      readonly forMs: number
    }
  /** Cuts off the members whose bits are set, optionally in one direction only. */
  | {
      readonly kind: 'partition'
      readonly sides: number
      readonly isOneWay: boolean
      readonly forMs: number
    }
  | {
      readonly kind: 'cut-link'
      readonly from: Target
      readonly to: Target
      readonly isOneWay: boolean
      readonly forMs: number
    }
  | { readonly kind: 'lossy'; readonly probability: number; readonly forMs: number }
  | { readonly kind: 'slow-network'; readonly factor: number; readonly forMs: number }
  | {
      readonly kind: 'disk-stall'
      readonly target: Target
      readonly disk: 'log' | 'state' | 'both'
      readonly forMs: number
    }
  | {
      readonly kind: 'slow-disk'
      readonly target: Target
      readonly meanMs: number
      readonly forMs: number
    }
  /** Power is cut the next time that the disk reaches this point. */
  | {
      readonly kind: 'power-cut-at'
      readonly target: Target
      readonly point: DiskPoint
      readonly phase: Phase
      readonly keeps: number
      readonly downMs: number
    }
  /** Writes fail. If that stops the process, it is restarted once there is free space. */
  | {
      readonly kind: 'disk-error'
      readonly target: Target
      readonly part: DiskPart | 'all'
      readonly failure: DiskFailure
      readonly forMs: number
    }
  /** Damages the disk of a stopped member. A member that cannot recover is replaced. */
  | {
      readonly kind: 'damage'
      readonly target: Target
      readonly what: 'log' | 'record' | 'checkpoint-copy' | 'checkpoint'
      readonly keeps: number
      readonly downMs: number
    }
  /** The process is killed, and its writes survive. */
  | { readonly kind: 'kill'; readonly target: Target; readonly downMs: number }
  /** Messages arrive twice or far out of order, which is worse than any of our transports. */
  | {
      readonly kind: 'hostile-network'
      readonly duplicates: number
      readonly overtakings: number
      readonly forMs: number
    }
  /** New leaders and members that request a read receive old responses again. */
  | { readonly kind: 'old-news'; readonly forMs: number }
  | {
      readonly kind: 'delay-spike'
      readonly target: Target
      readonly delayMs: number
      readonly forMs: number
    }
  /** Links are clogged one after another, and reopened in a different order. */
  | { readonly kind: 'swizzle'; readonly keeps: number; readonly forMs: number }
  /** Messages in flight between the two members are lost. */
  | { readonly kind: 'reset-link'; readonly from: Target; readonly to: Target }
  /**
   * Notifies the members whose bits are set that the target's process has exited, each at a
   * different time. By then another member may lead, or the same one again.
   */
  | {
      readonly kind: 'false-evidence'
      readonly target: Target
      readonly believers: number
      readonly forMs: number
    }
  | {
      readonly kind: 'drop-traffic'
      readonly target: Target
      readonly traffic: Traffic
      readonly forMs: number
    }
  | { readonly kind: 'clock-rate'; readonly target: Target; readonly rate: number }
  /** The monotonic clock only jumps forward. */
  | { readonly kind: 'clock-jump'; readonly target: Target; readonly ms: number }
  /** Undefined means that every start has the same wall time, as on a machine with no battery. */
  | {
      readonly kind: 'wall-clock'
      readonly target: Target
      readonly ms: number | undefined
      readonly restarts: boolean
    }
  /** A member starts an election without waiting for its timeout. */
  | { readonly kind: 'campaign'; readonly target: Target }
  | { readonly kind: 'transfer'; readonly to: number }
  /**
   * A leader that transfers leadership is cut off until its successor leads (cut-off-transfer.ts).
   */
  | { readonly kind: 'old-office'; readonly forMs: number }
  | { readonly kind: 'add-learner'; readonly promoteAfterMs: number }
  | { readonly kind: 'add-voter' }
  | { readonly kind: 'remove'; readonly target: Target }
  /** A membership change starts, and then all members lose power. */
  | {
      readonly kind: 'crash-in-change'
      readonly change: 'add-learner' | 'add-voter' | 'remove' | 'promote'
      readonly target: Target
      readonly afterMs: number
      readonly downMs: number
      readonly keeps: number
    }
  /**
   * Cuts off one member when a membership change starts: either the learner being promoted, or a
   * voter while another voter is added and made leader.
   */
  | {
      readonly kind: 'cut-in-change'
      readonly change: 'add-voter' | 'promote'
      readonly target: number
      readonly forMs: number
    }
  /**
   * As soon as a change of members is acknowledged, the operator deletes a removed member, and all
   * members lose power, or all links fail, for `briefMs`. One member then stays down for `forMs`.
   */
  | {
      readonly kind: 'strike-at-response'
      readonly change: 'add-voter' | 'remove'
      readonly target: Target
      readonly strike: 'crash-all' | 'cut-all'
      readonly briefMs: number
      readonly lost: Target | undefined
      readonly forMs: number
      readonly keeps: number
    }
  /** All others lose power as soon as a member has applied its own removal. It may restart too. */
  | {
      readonly kind: 'crash-in-removal'
      readonly target: Target
      readonly restarts: boolean
      readonly downMs: number
      readonly keeps: number
    }
  /** A member restarts at a new peer URL, possibly while another is down (moves.ts). */
  | {
      readonly kind: 'move'
      readonly target: Target
      readonly away: Target | undefined
      /** The member that was away moves too, before it starts again. */
      readonly awayMoves: boolean
      /** The time from the move to the update of its URL. Undefined updates the URL first. */
      readonly updatesAfterMs: number | undefined
      /** Its settings still advertise the old URL. */
      readonly keepsSettings: boolean
      readonly leads: boolean
    }
  /** A learner is promoted by several callers at once, or removed at the same time. */
  | { readonly kind: 'promote-race'; readonly removes: boolean; readonly afterMs: number }
  /** Several voters are added and removed at once. The new ones start only afterwards. */
  | { readonly kind: 'parallel-changes'; readonly adds: number; readonly removals: number }
  /** A member is removed while it is down, and restarts with its old disk. */
  | { readonly kind: 'remove-dead'; readonly target: Target; readonly downMs: number }
  /** A member loses its disk, and is removed and replaced. */
  | { readonly kind: 'wipe'; readonly target: Target }
  /** The members whose bits are set lose their disks at once and ask to rejoin (lost-disks.ts). */
  | { readonly kind: 'lose-disks'; readonly targets: number; readonly forMs: number }
)

export type FaultKind = Fault['kind']

/** Any other update of a peer URL could undo a move. */
export function hasMoves({ faults }: { readonly faults: readonly Fault[] }): boolean {
  return faults.some(({ kind }) => kind === 'move')
}

/** Members that never come back, so a majority must form without them. */
export interface Lost {
  readonly members: readonly number[]
  readonly how: 'down' | 'isolated'
}
