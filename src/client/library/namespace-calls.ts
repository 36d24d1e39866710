/** The calls of one namespace. Each checks its arguments, and copies those that it needs later. */

import type { AnyKey } from '../transport/cluster-address.ts'
import type { AlarmClock } from '../time/alarm-clock.ts'
import { watchCalls } from './change-stream.ts'
import type { ClientLeases } from './client-leases.ts'
import type { ClientLocks } from './client-locks.ts'
import { keyCalls } from './key-calls.ts'
import { asText } from './key-text.ts'
import { Namespace } from './namespace.ts'
import { checked, refusingExtras } from './option-check.ts'
import { Requests } from './requests.ts'
import type { ClientNamespace } from './types.ts'

const READ = ['signal', 'revision', 'serializable']
const LIST = [...READ, 'from', 'to', 'after', 'limit', 'keysOnly', 'sortBy', 'descending']
const WATCH = ['signal', 'prefix', 'after', 'previous']
const WRITE = ['signal', 'lock', 'message']
const LOCK = ['signal', 'ttl', 'waitMs', 'value']

/** All namespaces of a client share these, so a namespace has nothing to close. */
interface SharedParts {
  readonly leases: ClientLeases
  readonly locks: ClientLocks
  readonly clock: AlarmClock
  readonly onProblem: (reason: string) => void
}

export function namespaceCalls(requests: Requests, parts: SharedParts): ClientNamespace<AnyKey> {
  const { client, closed, names } = requests
  const { leases, locks, clock, onProblem } = parts
  const db = { ...keyCalls(requests), ...watchCalls(requests, clock, onProblem) }
  const lock = (name: AnyKey) => ({ names, name: asText(name, "a lock's name") })
  return refusingExtras<ClientNamespace<AnyKey>>({
    get: async (key, options) => db.get(key, checked(options, READ)),
    list: async (prefix, options) => db.list(prefix, checked(options, LIST)),
    ls: async (prefix, options) => db.ls(prefix, checked(options, READ)),
    put: async (key, value, options) => db.put(key, value, checked(options, [...WRITE, 'lease'])),
    delete: async (key, options) => db.delete(key, checked(options, [...WRITE, 'prefix'])),
    deleteAll: async (options) => db.deleteAll(checked(options, WRITE)),
    txn: async (transaction, options) => db.txn(transaction, checked(options, WRITE)),
    update: async (key, change, options) => db.update(key, change, checked(options, WRITE)),
    transact: async (work, options) => db.transact(work, checked(options, WRITE)),
    watch: (key, options) => db.watch(asText(key), checked(options, WATCH)),
    watchRevisions: (key, options) => db.watchRevisions(asText(key), checked(options, WATCH)),
    watchHolder: (name, options) => db.watchHolder(asText(name), checked(options, ['signal'])),
    lease: async (options) => leases.grantToUser(checked(options, ['signal', 'ttl'])),
    withLock: async (name, work, options) =>
      locks.withLock(lock(name), work, checked(options, LOCK)),
    whileLeader: async (name, work, options) =>
      locks.whileLeader(lock(name), work, checked(options, LOCK)),
    holder: async (name, options) => db.holder(name, checked(options, ['signal'])),
    namespace(prefix) {
      const text = asText(prefix, 'a namespace')
      // An unset variable must not give access to the keys of all tenants.
      if (text === '') throw new TypeError('the prefix of a namespace is empty')
      return namespaceCalls(new Requests(client, closed, new Namespace(names.key(text))), parts)
    },
  })
}
