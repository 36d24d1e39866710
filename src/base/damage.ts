/** Adds recovery advice to a message about a member's damaged data. */
export function withDamageAdvice(problem: string): string {
  return (
    `${problem}; replace this member, or run "quorate restore" on a backup if no healthy member is ` +
    'left (see docs/guarantees.md#damaged-data)'
  )
}

/** For a member whose cluster has gone on without the writes that it has. */
export const LOST_HISTORY =
  'the other members have lost data that this member has, and have gone on without it: to keep ' +
  "this member's data, stop the others, and start this one with --force-new-cluster; to keep " +
  'theirs, move its data directory aside'
