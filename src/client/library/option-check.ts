/** Refuses unknown options. Otherwise `put(key, value, { ttl: 5 })` would write a key that never expires. */

import type { Client } from './types.ts'

const READ = ['signal', 'revision', 'serializable']
const LIST = [...READ, 'from', 'to', 'limit', 'keysOnly', 'sortBy', 'descending']
const WATCH = ['signal', 'prefix', 'after', 'previous']
const WRITE = ['signal', 'lock']
const LOCK = ['signal', 'ttl', 'waitMs', 'value']
const SWITCHES = ['prefix', 'previous', 'serializable', 'keysOnly', 'descending']

export function checked<Options extends object | undefined>(
  options: Options,
  names: readonly string[],
): Options {
  if (options === undefined) return options
  const known = `the options are ${names.join(', ')}`
  if (typeof options !== 'object') throw new TypeError(`pass options as an object; ${known}`)
  // A lock or a lease has a `signal`, so it type-checks as the options.
  if (names.includes('lock') && 'token' in options) throw new TypeError('pass a lock as { lock }')
  if (names.includes('lease') && 'id' in options) throw new TypeError('pass a lease as { lease }')
  const unknown = Object.keys(options).find((name) => !names.includes(name))
  if (unknown !== undefined) throw new TypeError(`there is no option "${unknown}"; ${known}`)
  for (const [name, value] of Object.entries(options)) checkOption(name, value)
  return options
}

/** Refuses the values that would otherwise act as their opposite, or fail much later. */
export function checkOption(name: string, value: unknown): void {
  if (!value) return
  if (SWITCHES.includes(name) && typeof value === 'string' && value !== 'true')
    throw new TypeError(`${name} must be true or false, not the string "${value}"`)
  if (name === 'onProblem' && typeof value !== 'function')
    throw new TypeError('onProblem must be a function')
  if (name === 'signal' && !('aborted' in Object(value)))
    throw new TypeError("signal must be an AbortSignal, such as a controller's signal")
}

export function withOptionChecks(db: Client): Client {
  return {
    ...db,
    get: async (key, options) => db.get(key, checked(options, READ)),
    list: async (prefix, options) => db.list(prefix, checked(options, LIST)),
    put: async (key, value, options) => db.put(key, value, checked(options, [...WRITE, 'lease'])),
    delete: async (key, options) => db.delete(key, checked(options, [...WRITE, 'prefix'])),
    txn: async (transaction, options) => db.txn(transaction, checked(options, WRITE)),
    update: async (key, change, options) => db.update(key, change, checked(options, WRITE)),
    transact: async (work, options) => db.transact(work, checked(options, WRITE)),
    watch: (key, options) => db.watch(key, checked(options, WATCH)),
    watchRevisions: (key, options) => db.watchRevisions(key, checked(options, WATCH)),
    watchHolder: (name, options) => db.watchHolder(name, checked(options, ['signal'])),
    lease: async (options) => db.lease(checked(options, ['signal', 'ttl'])),
    withLock: async (name, work, options) => db.withLock(name, work, checked(options, LOCK)),
    whileLeader: async (name, work, options) => db.whileLeader(name, work, checked(options, LOCK)),
    holder: async (name, options) => db.holder(name, checked(options, ['signal'])),
  }
}
