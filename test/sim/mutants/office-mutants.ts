/** Bugs of elections, and of the quota of space. */

import type { Mutant } from './mutant.ts'

export const OFFICE_MUTANTS: readonly Mutant[] = [
  {
    name: 'campaign-after-expiry',
    bug: 'a campaign is answered though the session ended while it waited',
    file: 'server/services/recipes/election-service.ts',
    was: '    if (!turn.ok) throw notLeader()\nreturn { header, leader }',
    is: '    if (!turn.ok && !this.#stopped) return { header, leader }\nreturn { header, leader }',
    uses: ["if (this.#stopped) throw etcdError('stopped')"],
  },
  {
    name: 'missed-reign',
    bug: 'an observer looks up the present leader, not the one after the change it was told of',
    file: 'server/services/recipes/leader-observation.ts',
    was: 'leadership = await this.#leadershipAt(end)',
    is: 'leadership = await this.#leadershipNow(end !== undefined)',
    uses: ['let leadership = await this.#leadershipNow(false)'],
  },
  {
    name: 'leader-of-long-ago',
    bug: 'a member names the leader of an election without asking whether it is up to date',
    file: 'server/services/recipes/election-service.ts',
    was: 'this.#parts.kv.range(oldestOf(name), caller)',
    is: 'this.#parts.kv.range({ ...oldestOf(name), serializable: true }, caller)',
  },
  {
    name: 'proclaimed-by-anybody',
    bug: 'a contender that has lost its place proclaims all the same, and its key is back',
    file: 'server/services/recipes/election-service.ts',
    was: `      compare: [createdAt(key, rev)],
      success: [putOp(key, value, lease)]`,
    is: `      compare: [],
      success: [putOp(key, value, lease)]`,
  },
  {
    name: 'quota-at-the-door',
    bug: 'what got past the door is applied though there is an alarm (etcd: quotaApplierV3)',
    file: 'server/apply/apply-request.ts',
    was: "return requestCost(growing) > 0 ? { ok: false, error: 'no-space' } : undefined",
    is: "return requestCost(growing) < 0 ? { ok: false, error: 'no-space' } : undefined",
  },
  {
    name: 'alarms-lost-in-snapshot',
    bug: 'a snapshot does not bring the alarms',
    file: 'server/apply/applier.ts',
    was: '    this.alarms.adopt(checkpoint.alarms)\n',
    is: '',
  },
  {
    name: 'full-for-all',
    bug: 'without space deletes are refused as well, so that no room can be made',
    file: 'server/apply/apply-request.ts',
    was: 'if (growing === undefined || !state.alarms.isActive(AlarmType.NOSPACE)) return undefined\n  return requestCost(growing) > 0',
    is: 'if (!state.alarms.isActive(AlarmType.NOSPACE)) return undefined\n  return growing === undefined || requestCost(growing) > 0',
  },
]
