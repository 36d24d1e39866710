/** Adds recovery advice to a message about a member's damaged data. */
export function withDamageAdvice(problem: string): string {
  return (
    `${problem}; replace this member, or run "quorate restore" on a backup if no healthy member is ` +
    'left (see docs/guarantees.md#damaged-data)'
  )
}
