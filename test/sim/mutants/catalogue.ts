/** All mutants, by area. */

import { CATCH_UP_MUTANTS } from './catch-up-mutants.ts'
import { KV_MUTANTS } from './kv-mutants.ts'
import { LEASE_MUTANTS } from './lease-mutants.ts'
import { LIVENESS_MUTANTS } from './liveness-mutants.ts'
import { MEMBER_MUTANTS } from './member-mutants.ts'
import { FAULT_MUTANTS } from './fault-mutants.ts'
import type { Mutant } from './mutant.ts'
import { ELECTION_MUTANTS } from './election-mutants.ts'
import { RAFT_MUTANTS } from './raft-mutants.ts'
import { READ_MUTANTS } from './read-mutants.ts'
import { OVERLOAD_MUTANTS } from './overload-mutants.ts'
import { PERMISSION_MUTANTS } from './permission-mutants.ts'
import { SCENARIO_MUTANTS } from './scenario-mutants.ts'
import { SLOW_READ_MUTANTS } from './slow-read-mutants.ts'
import { STORAGE_MUTANTS } from './storage-mutants.ts'
import { UPKEEP_MUTANTS } from './upkeep-mutants.ts'
import { WATCH_MUTANTS } from './watch-mutants.ts'

export const MUTANTS: readonly Mutant[] = [
  ...RAFT_MUTANTS,
  ...READ_MUTANTS,
  ...SLOW_READ_MUTANTS,
  ...STORAGE_MUTANTS,
  ...UPKEEP_MUTANTS,
  ...CATCH_UP_MUTANTS,
  ...FAULT_MUTANTS,
  ...KV_MUTANTS,
  ...WATCH_MUTANTS,
  ...LEASE_MUTANTS,
  ...ELECTION_MUTANTS,
  ...MEMBER_MUTANTS,
  ...PERMISSION_MUTANTS,
  ...SCENARIO_MUTANTS,
  ...OVERLOAD_MUTANTS,
  ...LIVENESS_MUTANTS,
]
