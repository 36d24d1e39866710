/** Random requests for an etcd that requires logins. It refuses about half of them. */

import type { Message } from '../../support/clients/grpc-client.ts'
import type { SeededRandom } from '../../support/seeded-random.ts'

export type MixedRequest = readonly [method: string, request: Message]

export const QUOTA_BYTES = 1_000_000

const prefix = (folder: string): Message => ({
  key: Buffer.from(`${folder}/`),
  range_end: Buffer.from(`${folder}0`),
})

/** The user ann has a different permission for each folder, and none for `d`. */
export const SETUP: readonly MixedRequest[] = [
  ...['root', 'ann'].flatMap((name): MixedRequest[] => [
    ['Auth.UserAdd', { name, password: name }],
    ['Auth.RoleAdd', { name }],
    ['Auth.UserGrantRole', { user: name, role: name }],
  ]),
  ...Object.entries({ a: 'READWRITE', b: 'READ', c: 'WRITE' }).map(
    ([folder, permType]): MixedRequest => [
      'Auth.RoleGrantPermission',
      { name: 'ann', perm: { permType, ...prefix(folder) } },
    ],
  ),
  ['Auth.AuthEnable', {}],
]

/** These change nothing, even when root sends them. */
const FUTILE: readonly MixedRequest[] = [
  ['Auth.AuthEnable', {}],
  ['Auth.UserAdd', { name: 'ann', password: 'other' }],
  ['Auth.UserDelete', { name: 'root' }],
  ['Auth.UserGrantRole', { user: 'ann', role: 'ann' }],
  ['Auth.RoleDelete', { role: 'missing' }],
  ['Auth.Authenticate', { name: 'ann', password: 'wrong' }],
]

const ONLY_FOR_ROOT: readonly MixedRequest[] = [
  ['Auth.AuthDisable', {}],
  ['Auth.UserChangePassword', { name: 'root', password: 'other' }],
  ['Auth.UserGrantRole', { user: 'ann', role: 'root' }],
]

export class RequestMix {
  readonly #random: SeededRandom
  readonly #hasFullTxns: boolean

  /** Without `hasFullTxns`, a transaction has only deletions, and puts without options. */
  constructor(random: SeededRandom, hasFullTxns: boolean) {
    this.#random = random
    this.#hasFullTxns = hasFullTxns
  }

  next(isRoot: boolean, revision: number): MixedRequest {
    const random = this.#random
    const weights = { put: 16, delete: 4, txn: 8, grant: 5, revoke: 4, compact: 1, users: 2 }
    switch (random.weighted(weights)) {
      case 'put':
        return ['KV.Put', this.#put(true)]
      case 'delete':
        return ['KV.DeleteRange', this.#deletion()]
      case 'txn':
        return ['KV.Txn', this.#txn()]
      case 'grant':
        return ['Lease.LeaseGrant', { ID: this.#lease(), TTL: random.pick([600, 700, 800, 1e10]) }]
      case 'revoke':
        return ['Lease.LeaseRevoke', { ID: this.#lease() }]
      case 'compact':
        return ['KV.Compact', { revision: random.between(1, revision + 5) }]
      case 'users':
        return random.pick(isRoot ? FUTILE : ONLY_FOR_ROOT)
    }
  }

  #put(hasOptions: boolean): Message {
    const random = this.#random
    const key = this.#key()
    if (random.oneIn(10)) return { key, ignore_value: true }
    const value = Buffer.from(String(random.below(1000)))
    if (!hasOptions) return { key, value }
    return { key, value, lease: random.oneIn(2) ? this.#lease() : 0, prev_kv: random.oneIn(4) }
  }

  #deletion(): Message {
    const range = this.#random.oneIn(2) ? prefix(this.#folder()) : { key: this.#key() }
    return { ...range, prev_kv: this.#random.oneIn(4) }
  }

  #txn(): Message {
    const exists = { key: this.#key(), target: 'VERSION', result: 'GREATER', version: 0 }
    const branch = (): Message[] =>
      Array.from({ length: this.#random.below(3) }, () => this.#operation())
    return { compare: this.#random.oneIn(2) ? [exists] : [], success: branch(), failure: branch() }
  }

  #operation(): Message {
    const full = this.#hasFullTxns ? 1 : 0
    switch (this.#random.weighted({ put: 4, delete: 1, range: full, txn: full })) {
      case 'put':
        return { request_put: this.#put(this.#hasFullTxns) }
      case 'delete':
        return { request_delete_range: this.#deletion() }
      case 'range':
        return { request_range: { key: this.#key(), revision: this.#random.pick([0, 1, 1e6]) } }
      case 'txn':
        return { request_txn: { success: [{ request_put: this.#put(true) }] } }
    }
  }

  #folder(): string {
    return this.#random.weighted({ a: 3, b: 1, c: 1, d: 1 })
  }

  #key(): Buffer {
    return Buffer.from(`${this.#folder()}/${this.#random.below(4)}`)
  }

  #lease(): number {
    return this.#random.between(1, 4)
  }
}
