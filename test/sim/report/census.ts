/** Counts how often each hard situation occurred. */

/** A run of many seeds must reach each of these, or it has not tested what it claims. */
const RARE = [
  'two candidates in one term',
  'leader change',
  'leader change with a snapshot in flight',
  'snapshot installed',
  'snapshot received by a learner',
  'crash while a snapshot comes in',
  'append in flight torn off by a crash',
  'append in flight kept by a crash',
  'unsynced state lost in a crash',
  'log compaction lost in a crash',
  'later state kept by a crash, earlier state lost',
  'member that ended on a failed write',
  'start refused while the disk is full',
  'start refused on a damaged disk',
  'all members crashed at once',
  'majority lost and recovered',
  'minority lost for good',
  'member paused while it led',
  'disk stalled longer than an election timeout',
  'one-way cut',
  'message lost',
  'message delivered twice',
  'message overtaken by later ones',
  'old response delivered again',
  'only some traffic dropped',
  'clock rate changed',
  'leadership transferred',
  'learner promoted',
  'voter added',
  'member removed',
  'leader removed',
  'member replaced',
  'member with a damaged disk replaced',
  'checkpoint copy damaged',
  'members changed in parallel',
  'lock granted to a repeated call',
  'learner promotion raced with another change',
  'removed member back with its disk',
  'all members crashed during a change of members',
  'cut off when a change of members began',
  'connections broken',
  'process exit noticed',
  'links clogged one after another',
  'messages later than an election timeout',
  'monotonic clock jumped',
  'wall clock changed',
  'membership change with unknown outcome',
  'keys deleted in a sweep',
  'write with unknown outcome',
  'write of unknown outcome that took effect',
  'read with unknown outcome',
  'lease expired',
  'lease expired after a leader change',
  'renewed at a follower',
  'lock waited for',
  'lock lost with its lease',
  'campaign that waited for its turn',
  'campaign lost with its lease',
  'proclaim by a former leader',
  'next leader seen by an observer',
  'proclamation seen by an observer',
  'refused for lack of space',
  'NOSPACE alarm disarmed',
  'put that found space again',
  'allowed by a permission',
  'refused for lack of permission',
  'watch ended by a revoked permission',
  'txn that failed its compare',
  'read of a compacted revision refused',
  'watch ended by a compaction',
  'slow watch that caught up',
  'watch resumed on another member',
  'progress request answered',
  'lease that outlived leaders',
  'leader that handed over and was not reached',
  'history hash compared',
  'restart that replayed the log',
  'start with a saved index',
  'divergent log entries replaced',
  'membership change rolled back',
  'read that waited for the first commit of a term',
  'read index retried',
  'live watch that fell behind and caught up',
  'tick after an idle period',
] as const

/** Events of the `lost-disks` profile, which runs only when it is chosen by name. */
const RARE_WITH_LOST_DISKS = [
  'several disks lost at once',
  'member that rejoined without its disk',
  'lost disk restored',
] as const

/** Events of the profiles `standby`, `undo` and `lasting`, which low seeds never choose. */
const RARE_IN_SCENARIOS = [
  'standby with the hash of its source',
  'write refused by a standby',
  'promotion that failed',
  'standby promoted behind a fence',
  'standby promoted by force',
  'key reverted',
  'key left by a revert',
  'feed with the hash of its cluster',
  'served while a fault lasted',
  'member moved',
  'member moved while another was away',
  'member moved before its URL was updated',
  'fault at the response to a change of members',
] as const

/** Only the profile `slow-reads` reaches these. */
export const RARE_WITH_SLOW_READS = [
  'read that waited for the disk',
  'read run again for lack of room',
  'stream that waited for its client',
  'stream frozen for good',
] as const

/** Only schedules with a small cache of the log reach these. */
export const RARE_WITH_LOG_READS = [
  'entries read from the log',
  'read of the log that failed',
] as const

/** Only the profile `large-revisions` is sure to reach these. */
export const RARE_WITH_LARGE_REVISIONS = ['watch given up inside a revision'] as const

export type Rare = (
  | typeof RARE_WITH_LARGE_REVISIONS
  | typeof RARE_WITH_LOG_READS
  | typeof RARE_WITH_SLOW_READS
  | typeof RARE
  | typeof RARE_WITH_LOST_DISKS
  | typeof RARE_IN_SCENARIOS
)[number]

export class Census {
  readonly counts = new Map<string, number>()

  count(what: Rare, by = 1): void {
    this.#add(what, by)
  }

  /** Counts an event that a run is not required to reach. */
  tally(what: string, by = 1): void {
    this.#add(what, by)
  }

  add(others: Iterable<readonly [string, number]>): void {
    for (const [what, by] of others) this.#add(what, by)
  }

  get missing(): Rare[] {
    return RARE.filter((what) => !this.counts.has(what))
  }

  #add(what: string, by: number): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + by)
  }
}
