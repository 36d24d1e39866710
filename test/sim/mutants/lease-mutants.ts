/**
 * Bugs in leases and locks. One is missing: answering a keep-alive whose lease was revoked while it
 * waited (etcd PR 20615). Clients cannot detect it, because the lease existed when the call
 * started, so the renewal may have come first. test/server/upkeep/lease-loop.test.ts covers it.
 */

import type { Mutant } from './mutant.ts'

export const LEASE_MUTANTS: readonly Mutant[] = [
  {
    name: 'lease-not-yet-there',
    profile: 'snapshots',
    bug: 'a member looks a lease up before it has applied its grant (etcd PR 13932)',
    file: 'server/upkeep/lease-loop.ts',
    was: `    const outcome = await this.#ports.confirmRead()
    if (outcome !== 'ready') return { ok: false, error: outcome }
    const remainder`,
    is: '    const remainder',
    test: {
      file: 'server/upkeep/lease-loop.test.ts',
      name: 'a lookup waits for a grant that this member has not yet applied',
    },
  },
  {
    name: 'ttl-of-demoted',
    bug: 'a deposed leader reports remaining lease TTLs (etcd PR 17704)',
    file: 'server/upkeep/lease-loop.ts',
    was: `    const outcome = await this.#ports.confirmRead()
    if (outcome !== 'ready') return { ok: false, error: outcome }
    const remainder`,
    is: '    const remainder',
    also: [
      {
        file: 'server/upkeep/lease-loop.ts',
        was: `    for (;;) {
      const refusal = await this.#confirm(deadlineMs)
      if (refusal !== undefined) return { ok: false, error: refusal }
      if (this.#lessor.epoch === undefined) continue
`,
        is: `    for (;;) {
      if (this.#lessor.epoch === undefined) {
        const refusal = await this.#confirm(deadlineMs)
        if (refusal !== undefined) return { ok: false, error: refusal }
        continue
      }
`,
      },
    ],
    profile: 'broken-network',
  },
  {
    name: 'stale-revoke',
    bug: 'a deposed leader revokes leases (etcd #15247)',
    file: 'server/apply/apply-request.ts',
    was: 'if (hasExpired && term !== entry.term)',
    is: 'if (hasExpired && term > entry.term)',
    profile: 'stale-leader',
    test: {
      file: 'server/apply/lease-apply.test.ts',
      name: 'an expiry takes effect only in the term of the leader that proposed it',
    },
  },
  {
    name: 'stale-keep-alive',
    bug: 'a deposed leader answers a keep-alive (etcd #15247)',
    file: 'server/upkeep/lease-loop.ts',
    was: 'const outcome = await this.#whileLeading(confirmRead())',
    is: "const outcome = (confirmRead, 'ready')",
  },
  {
    name: 'expired-is-renewed',
    profile: 'overload',
    bug: 'an expired lease is renewed while it is being revoked (etcd PR 20615)',
    file: 'lease/lessor.ts',
    was: `    if (this.#checkExpired(term, nowMs)) return { ok: false, error: 'expired', lease }
`,
    is: '',
  },
  {
    name: 'short-leases',
    bug: 'a new leader does not restart the lease timers (etcd #13508)',
    file: 'lease/lessor.ts',
    was: 'seconds * 1000 + electionTimeoutMs',
    is: 'seconds * 300',
  },
  {
    name: 'ttl-anew',
    bug: 'each new leader resets all leases to their full TTL (etcd PR 13508)',
    file: 'lease/lessor.ts',
    was: 'const seconds = remainingTtl > 0 ? remainingTtl : ttl',
    is: 'const seconds = ttl; void remainingTtl',
  },
  {
    name: 'kept-checkpoint',
    bug: 'a renewal leaves the old remaining TTL in the log for the next leader (etcd PR 13508)',
    file: 'lease/lessor.ts',
    was: 'mustClearCheckpoint: term.mayBeCheckpointed',
    is: 'mustClearCheckpoint: false',
    profile: 'elections',
    test: {
      file: 'lease/lessor.test.ts',
      name: 'a renewal must clear a proposed or applied checkpoint',
    },
  },
  {
    name: 'stale-checkpoint',
    bug: 'a deposed leader checkpoints remaining lease TTLs (etcd PR 14087)',
    file: 'server/apply/apply-request.ts',
    was: `  if (term !== entry.term) return { ok: false, error: 'leader-changed' }
  for (`,
    is: '  for (',
    profile: 'broken-network',
  },
  {
    name: 'key-stays-on-lease',
    bug: 'a key that was put without a lease still expires with its old one (etcd #10686)',
    file: 'server/apply/apply-txn.ts',
    was: `  leases.setLease(key, lease)
  return`,
    is: `  if (lease !== 0n) leases.setLease(key, lease)
  return`,
  },
  {
    name: 'lease-without-keys',
    bug: 'leases lose their keys when a snapshot is installed',
    file: 'server/snapshot/snapshot-receiver.ts',
    was: 'applier.leases.adopt(checkpoint.leases, leaseOfKey)',
    is: 'applier.leases.adopt(checkpoint.leases, new Map())',
  },
  {
    name: 'lock-after-expiry',
    bug: 'a lock is granted though its session ended while it waited (etcd PR 11408)',
    file: 'server/services/recipes/key-queue.ts',
    was: 'if (hasWaited && !(await this.#confirmTurn(entry, call))) return undefined',
    is: 'if (hasWaited && !(await this.#confirmTurn(entry, call))) return { entry, revision: entry.modRevision }',
  },
]
