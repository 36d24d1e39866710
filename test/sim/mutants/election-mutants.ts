/** Bugs in elections and the space quota. */

import type { Mutant } from './mutant.ts'

export const ELECTION_MUTANTS: readonly Mutant[] = [
  {
    name: 'campaign-after-expiry',
    bug: 'a campaign succeeds though its session ended while it waited',
    file: 'server/services/recipes/election-service.ts',
    was: 'if (turn === undefined) throw notLeader()',
    is: "if (turn === undefined) return { header: headers.at(1), leader: { name, key: name + '/' + lease.toString(16), rev: 1, lease } }",
    uses: [
      'const { queue, headers } = this.#parts',
      'queue.awaitTurn({ name, lease, value }, call)',
    ],
  },
  {
    name: 'late-clean-up',
    profile: 'impatient',
    bug: 'the clean-up of a failed call deletes the key that a repeated call has taken up (0.8.0)',
    file: 'server/services/recipes/queue-places.ts',
    was: '{ compare: [modifiedAt(key, modRevision)], success: [deleteOp(key)], failure: [] }',
    is: '{ compare: [], success: [deleteOp(key)], failure: [] }',
  },
  {
    name: 'stale-owner-check',
    profile: 'impatient',
    bug: 'a transaction without operations counts as serializable (0.8.0, and etcd)',
    file: 'server/reads/read-txn.ts',
    was: 'return compare.length === 0',
    is: 'return true',
  },
  {
    name: 'missed-reign',
    bug: 'an observer looks up the current leader, not the leader after the event that it received',
    file: 'server/services/recipes/leader-observation.ts',
    was: 'leadership = await this.#leadershipAt(end)',
    is: 'leadership = await this.#leadershipNow(end !== undefined)',
    uses: ['let leadership = await this.#leadershipNow(false)'],
    test: {
      file: 'server/services/recipes/election-service.test.ts',
      name: 'Observe misses no short-lived leader, however slowly its client reads',
    },
  },
  {
    name: 'leader-of-long-ago',
    bug: 'a member reports an election leader without checking that it is up to date',
    file: 'server/services/recipes/election-service.ts',
    was: 'this.#parts.kv.range(oldestOf(name), caller)',
    is: 'this.#parts.kv.range({ ...oldestOf(name), serializable: true }, caller)',
  },
  {
    name: 'proclaimed-by-anybody',
    bug: 'a candidate that has lost its key can still proclaim, which brings the key back',
    file: 'server/services/recipes/election-service.ts',
    was: `      compare: [createdAt(key, rev)],
      success: [putOp(key, value, lease)]`,
    is: `      compare: [],
      success: [putOp(key, value, lease)]`,
  },
  {
    name: 'quota-at-the-door',
    bug: 'a write that passed the first quota check is applied despite an alarm (etcd: quotaApplierV3)',
    file: 'server/apply/apply-request.ts',
    was: "return requestCost(growing) > 0 ? { ok: false, error: 'no-space' } : undefined",
    is: "return requestCost(growing) < 0 ? { ok: false, error: 'no-space' } : undefined",
  },
  {
    name: 'alarms-lost-in-snapshot',
    bug: 'a snapshot does not restore the alarms',
    file: 'server/apply/applier.ts',
    was: '    this.alarms.adopt(checkpoint.alarms)\n',
    is: '',
    test: {
      file: 'server/snapshot/snapshot-transfer.slow.test.ts',
      name: 'receives the alarms that were raised while it was away',
    },
  },
  {
    name: 'full-for-all',
    bug: 'a full cluster also rejects deletes, so space can never be freed',
    file: 'server/apply/apply-request.ts',
    was: 'if (growing === undefined || !state.alarms.isActive(AlarmType.NOSPACE)) return undefined\n  return requestCost(growing) > 0',
    is: 'if (!state.alarms.isActive(AlarmType.NOSPACE)) return undefined\n  return growing === undefined || requestCost(growing) > 0',
  },
]
