/** Missing or wrong permission checks, including published etcd vulnerabilities. */

import type { Mutant } from './mutant.ts'

export const PERMISSION_MUTANTS: readonly Mutant[] = [
  {
    name: 'nested-unchecked',
    bug: 'a nested transaction needs no permissions (CVE-2026-33343)',
    file: 'server/apply/permission-check.ts',
    was: "      case 'requestTxn':\n        return this.#allowsTxn(request.value)",
    is: "      case 'requestTxn':\n        return true",
    profile: 'rights',
  },
  {
    name: 'previous-value-unchecked',
    bug: 'a user with only write permission receives previous values (CVE-2026-44283)',
    file: 'server/apply/permission-check.ts',
    was: "      (!prevKv || this.#allowsKey('read', key)) &&\n",
    is: '',
    profile: 'rights',
  },
  {
    name: 'lease-unchecked',
    bug: 'a user attaches a key to a lease whose other keys it may not write (CVE-2026-44283)',
    file: 'server/apply/permission-check.ts',
    was: "      (!prevKv || this.#allowsKey('read', key)) &&\n      this.#allowsKeysOf('write', lease)",
    is: "      (!prevKv || this.#allowsKey('read', key)) &&\n      lease >= 0n",
    profile: 'rights',
  },
  {
    name: 'watch-end-unchecked',
    bug: 'an open-ended watch is checked like a single-key watch (CVE-2026-73499)',
    file: 'server/services/watch/watch-call.ts',
    was: '    const value = { key, rangeEnd: request.rangeEnd }',
    is: '    const value = { key, rangeEnd: request.rangeEnd === ZERO_KEY ? key : request.rangeEnd }\n    if (value.rangeEnd === key) value.rangeEnd = (key + "\\0") as typeof key',
    uses: ['request.key.length === 0 ? ZERO_KEY'],
    profile: 'rights',
  },
  {
    name: 'compaction-unchecked',
    bug: 'every user may compact the history (CVE-2026-33413)',
    file: 'server/services/auth/call-permissions.ts',
    was: "  '/etcdserverpb.KV/Compact': 'administrator'",
    is: "  '/etcdserverpb.KV/Compact': 'user'",
    also: [
      {
        file: 'server/apply/permission-check.ts',
        was: "    case 'leaseGrant':\n      return problemWithIdentity",
        is: "    case 'compaction':\n    case 'leaseGrant':\n      return problemWithIdentity",
      },
    ],
    profile: 'rights',
  },
  {
    name: 'rights-at-the-door',
    bug: 'a write is authorized by the receiving member, not when its entry is applied',
    file: 'server/apply/permission-check.ts',
    was: "      return problemWithKeys(auth, leases, identity, request)\n    case 'leaseGrant':",
    is: "      return undefined\n    case 'leaseGrant':",
    also: [
      {
        file: 'server/services/kv/kv-service.ts',
        was: '    const response = new ProposedResponse<Response>(this.#parts.headers, complete)',
        is: "    if (request.case === 'put' || request.case === 'txn' || request.case === 'deleteRange') this.#parts.access.check(request, caller)\n    const response = new ProposedResponse<Response>(this.#parts.headers, complete)",
        uses: ["this.#parts.proposer.submit(request, caller, 'client', response, known)"],
      },
    ],
    profile: 'rights',
  },
  {
    name: 'read-before-rights',
    bug: 'a read is authorized before the member has caught up',
    file: 'server/reads/kv-reads.ts',
    was: '    const pending = new PendingRead((ms) => this.#readRange(request, caller, meter, ms))',
    is: "    this.#parts.access.check({ case: 'range', value: request }, caller)\n    const pending = new PendingRead((ms) => this.#readRange(request, { ...caller, identity: { type: 'server' } }, meter, ms))",
    uses: ['const { readIndex } = this.#parts'],
    profile: 'rights',
  },
  {
    name: 'users-lost-in-snapshot',
    bug: 'a snapshot does not restore users and permissions',
    file: 'server/apply/applier.ts',
    was: '    this.auth.adopt(checkpoint.auth)\n',
    is: '',
    profile: 'rights',
  },
  {
    name: 'watch-outlives-right',
    bug: 'a watch continues after its permission is revoked (etcd)',
    file: 'server/services/client-services.ts',
    was: 'onPermissionsChanged: () => watch.onPermissionsChanged()',
    is: 'onPermissionsChanged: () => undefined',
    profile: 'rights',
  },
]
