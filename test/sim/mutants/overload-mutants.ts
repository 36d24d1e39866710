/** Bugs under pauses, backlogs and slow disks. */

import type { Mutant } from './mutant.ts'

export const OVERLOAD_MUTANTS: readonly Mutant[] = [
  {
    name: 'pause-ends-leases',
    bug: 'leases expire in a pause of the leader, although their keep-alives are waiting',
    file: 'lease/expiry-lag.ts',
    was: 'const isPaused = lateMs > delayMs',
    is: 'const isPaused = false',
    profile: 'overload',
  },
  {
    name: 'pauses-add-up',
    bug: 'every pause restarts the allowance for the earlier ones',
    file: 'lease/expiry-lag.ts',
    was: 'this.#holds.push({ sinceMs, untilRunMs: this.#runMs + this.#electionTimeoutMs })',
    is: `this.#holds = [
      { sinceMs: this.#holds[0]?.sinceMs ?? sinceMs, untilRunMs: this.#runMs + this.#electionTimeoutMs },
    ]`,
    profile: 'overload',
  },
  {
    name: 'pause-is-stall',
    bug: 'a leader that was paused during a write blames its disk, and hands over',
    file: 'server/consensus/block-writer.ts',
    was: 'this.#writingSinceMs = Math.min(nowMs, this.#writingSinceMs + pausedMs)',
    is: '',
    profile: 'overload',
  },
  {
    name: 'renewal-behind-backlog',
    bug: 'a late renewal waits until all expired leases are revoked',
    file: 'server/upkeep/lease-loop.ts',
    was: 'if (this.#lessor.takeAhead(renewal.lease)) this.#startRevoke(renewal.lease)',
    is: '',
    profile: 'overload',
  },
  {
    name: 'leader-takes-all',
    bug: 'a leader accepts forwarded proposals that its state disk has no room for',
    file: 'server/consensus/message-intake.ts',
    was: 'return !this.#backlog.hasRoomFor(',
    is: 'return false && this.#backlog.hasRoomFor(',
    profile: 'overload',
  },
  {
    name: 'applies-without-bound',
    bug: 'a follower applies entries however much its state disk has left to write',
    file: 'server/consensus/message-intake.ts',
    was: 'const isOverrun = this.#backlog.isOverrun(isLeader)',
    is: 'const isOverrun = false',
    profile: 'tight-limits',
  },
  {
    name: 'slow-leader-stays',
    bug: 'a leader whose state disk is behind keeps the leadership',
    file: 'server/cluster/leadership.ts',
    was: 'this.#transfer(id, reason, false)',
    is: 'true',
    profile: 'overload',
  },
  {
    name: 'leadership-circles',
    bug: 'a leader hands over to a member whose state disk is just as slow',
    file: 'server/cluster/leadership.ts',
    was: 'intake?.isBelowLowWater === true',
    is: 'intake !== undefined',
    profile: 'overload',
    test: {
      file: 'server/cluster/leadership.test.ts',
      name: 'stays while no disk is better, and asks once in each election timeout',
    },
  },
  {
    name: 'stuck-leader-stays',
    bug: 'a leader whose entries are lost keeps the leadership',
    file: 'server/cluster/leadership.ts',
    was: 'raftNode.resign()',
    is: '',
    profile: 'overload',
  },
  {
    name: 'resigns-for-slow-followers',
    bug: 'a leader resigns while its followers are writing its entries',
    file: 'server/cluster/commit-watch.ts',
    was: 'ping?.intake?.isBusy === true',
    is: 'false',
    profile: 'overload',
  },
  {
    name: 'retried-past-snapshot',
    bug: 'a former leader proposes a request again that its new snapshot contains',
    file: 'server/consensus/proposer.ts',
    was: "this.#move(proposal, 'in-doubt')",
    is: 'continue',
    profile: 'snapshots',
    test: {
      file: 'server/consensus/proposer.test.ts',
      name: 'a proposal that an installed snapshot may contain is not proposed again',
    },
  },
]
