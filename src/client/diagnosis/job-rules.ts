/** The rules about the jobs that members run by themselves, such as the one of --backup-to. */

import type { ClusterFacts } from './facts.ts'
import { critical, listed, serverName, warning, type Verdict } from './verdict.ts'

/** A job that fails for less time may only be waiting for a remote server to restart. */
const CRITICAL_MS = 60_000

export function jobs(facts: ClusterFacts): Verdict[] {
  const members = facts.servers.flatMap((server) => {
    const { metrics } = server
    return metrics.ok ? { name: serverName(facts, server), jobs: metrics.value.jobs ?? [] } : []
  })
  const failures = members.flatMap((member) =>
    member.jobs
      .filter(({ failingMs }) => failingMs > 0)
      .map(({ name, failingMs, problem }) =>
        (failingMs < CRITICAL_MS ? warning : critical)(
          `The ${name} job of ${member.name} has been failing for ${Math.ceil(failingMs / 1000)} s` +
            (problem ? `: ${problem}.` : '.'),
          `The member keeps serving, and retries by itself. Its log ${problem ? 'has more' : 'and the console give the reason'}.`,
        ),
      ),
  )
  const without = members.filter((member) => !member.jobs.some(({ name }) => name === 'backup'))
  if (without.length === 0 || without.length === members.length) return failures
  const uneven = warning(
    `Some members have --backup-to, but not ${listed(without.map(({ name }) => name))}.`,
    'Only the leader makes the backup, so give every member the flag.',
  )
  return [...failures, uneven]
}
