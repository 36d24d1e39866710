/** Turns the facts about a cluster into findings. It does no I/O and reads no clock. */

import { backupSummary, type BackupSummary } from './backup-summary.ts'
import { clients } from './client-rules.ts'
import type { ClusterFacts } from './facts.ts'
import { folders } from './folder-rules.ts'
import { cpu, files, space } from './host-rules.ts'
import { jobs } from './job-rules.ts'
import { identity, lag, leader, reachability, standby, versions, voters } from './member-rules.ts'
import { access, certificates } from './security-rules.ts'
import { alarms, compaction, disk, quota, schemas } from './storage-rules.ts'
import type { Gap, Problem } from './verdict.ts'

/** Scripts rely on these names. Causes come before the checks that would show their effects. */
const RULES = {
  files,
  cpu,
  space,
  reachability,
  identity,
  leader,
  voters,
  lag,
  versions,
  standby,
  clients,
  alarms,
  quota,
  folders,
  compaction,
  disk,
  jobs,
  schemas,
  certificates,
  access,
}

export type Check = keyof typeof RULES

export interface Diagnosis {
  /** `unknown` if nothing was found, but no server reported its status either. */
  readonly health: 'healthy' | 'unknown' | Problem['severity']
  /** Critical findings come first. */
  readonly findings: readonly (Problem & { readonly check: Check })[]
  readonly unchecked: readonly (Gap & { readonly check: Check })[]
  readonly backup: BackupSummary | undefined
}

export function diagnose(facts: ClusterFacts): Diagnosis {
  const verdicts = Object.entries(RULES).flatMap(([check, rule]) =>
    rule(facts).map((verdict) => ({ check: check as Check, ...verdict })),
  )
  const problems = verdicts.filter((one) => 'severity' in one)
  const findings = (['critical', 'warning'] as const).flatMap((level) =>
    problems.filter(({ severity }) => severity === level),
  )
  const hasStatus = facts.servers.some(({ status }) => status.ok)
  return {
    health: findings[0]?.severity ?? (hasStatus ? 'healthy' : 'unknown'),
    findings,
    unchecked: verdicts.filter((one) => 'reason' in one),
    backup: backupSummary(facts),
  }
}
