/** Takes instances out of rotation and puts them back, by writing and deleting their marks. */

import { hostname, userInfo } from 'node:os'
import { keyFromText, keyToBytes, type Key } from '../../base/key.ts'
import { ClientError } from '../../client/client-error.ts'
import type { ClientOptions, EtcdClient } from '../../client/etcd-client.ts'
import { Namespace } from '../../client/library/namespace.ts'
import * as pb from '../../codec/generated/etcdserverpb.ts'
import { markKeyOf, REASON_LENGTH_MAX } from '../disabled-marks.ts'
import { keyOfInstance, nameOfInstance } from '../service-instance.ts'
import { readerIn, readScope, type ScopeContents } from '../service-listing.ts'

export interface InstanceAddress {
  readonly service: string
  /** As it was registered, or as lists show it. */
  readonly id: string
  readonly zone: string
}

export interface Disabling {
  readonly by: string
  readonly reason: string
  /** Also disables the last healthy instance, or one that is not registered. */
  readonly isForced: boolean
  /** How an error tells the caller to set `isForced`. */
  readonly forceHint: string
}

interface Found extends ScopeContents {
  /** The key under which the instance would register. */
  readonly ownKey: Key
  /** The instance's keys. There are several if they differ only in case. */
  readonly keys: readonly Key[]
  /** The keys of the service's other instances that are in rotation. */
  readonly others: readonly Key[]
}

/** Names the cluster's user, or else the account on this machine. */
export function operatorName({ user }: ClientOptions): string {
  try {
    return user?.name ?? `${userInfo().username}@${hostname()}`
  } catch {
    // A container's user may have no name.
    return hostname()
  }
}

export class Rotation {
  readonly #kv: EtcdClient['kv']
  readonly #instance: InstanceAddress
  readonly #names: Namespace
  readonly #name: string

  constructor(kv: EtcdClient['kv'], instance: InstanceAddress, names = new Namespace()) {
    this.#kv = kv
    this.#instance = instance
    this.#names = names
    this.#name = `${instance.service}/${instance.id}`
  }

  /** Resolves with the objection that `isForced` has overruled, if there was one. */
  async disable({ by, reason, isForced, forceHint }: Disabling): Promise<string | undefined> {
    if (typeof reason !== 'string' || reason.length > REASON_LENGTH_MAX) {
      throw new RangeError(`the reason must be a text of at most ${REASON_LENGTH_MAX} characters`)
    }
    const value = Buffer.from(JSON.stringify({ by, reason, since: new Date().toISOString() }))
    for (;;) {
      const found = await this.#find()
      // Without a new reason, the existing mark says more than a new one would.
      const isDisabled = found.keys.length > 0 && found.keys.every((key) => found.disabled.has(key))
      if (isDisabled && reason === '') return undefined
      const objection = this.#objection(found)
      if (objection !== undefined && !isForced) {
        throw new ClientError('ERR_REFUSED', `${objection}; to disable it anyway, ${forceHint}`)
      }
      const { keys, ownKey, others, instances } = found
      const marks = (keys.length > 0 ? keys : [ownKey]).map(markKeyOf)
      if (marks.some((key) => instances.has(key))) {
        throw new ClientError('ERR_CONFLICT', `${this.#name}.disabled is an instance; rename it`)
      }
      const { succeeded } = await this.#kv.txn({
        // Another instance must still be in rotation, or two callers could disable the last two.
        compare: others.slice(0, 1).flatMap((key) => this.#inRotation(key, found.revision)),
        success: marks.map((key) => ({
          request: { case: 'requestPut', value: { key: this.#names.key(keyToBytes(key)), value } },
        })),
      })
      if (succeeded) return objection
    }
  }

  /** Resolves with whether the instance was disabled. */
  async enable(): Promise<boolean> {
    const { keys, disabled } = await this.#find()
    if (keys.length === 0) {
      throw new ClientError('ERR_REFUSED', `${this.#name} is neither registered nor disabled`)
    }
    const marks = keys.filter((key) => disabled.has(key)).map(markKeyOf)
    for (const key of marks) await this.#kv.deleteRange({ key: this.#names.key(keyToBytes(key)) })
    return marks.length > 0
  }

  async #find(): Promise<Found> {
    const { service, id, zone } = this.#instance
    const ownKey = keyFromText(keyOfInstance(service, id, zone))
    const own = nameOfInstance(ownKey, zone)
    const contents = await readScope(readerIn(this.#kv, this.#names), { service, zone })
    const { instances, failing, disabled } = contents
    // The folder also holds the services below this one, such as eu.web below web.
    const all = [...instances, ...failing, ...disabled].filter(
      ([, one]) => one.service === own?.service,
    )
    const withId = (wanted?: string): Key[] =>
      all.flatMap(([key, one]) => (one.id === wanted ? key : []))
    const listed = withId(id.toLowerCase())
    const keys = listed.length > 0 ? listed : withId(own?.id)
    const others = all.flatMap(([key]) => (instances.has(key) && !keys.includes(key) ? key : []))
    return { ...contents, ownKey, keys, others }
  }

  #objection({ keys, others, instances }: Found): string | undefined {
    if (keys.length === 0) return `${this.#name} is not registered`
    if (others.length > 0 || !keys.some((key) => instances.has(key))) return undefined
    return `${this.#name} is the last healthy instance of ${this.#instance.service}`
  }

  /** The entry still exists, and no mark was written after `revision`. */
  #inRotation(key: Key, revision: number): pb.CompareInput[] {
    const compare = (one: Key, result: pb.Compare_CompareResult, value: number) => ({
      key: this.#names.key(keyToBytes(one)),
      result,
      target: pb.Compare_CompareTarget.MOD,
      targetUnion: { case: 'modRevision' as const, value },
    })
    const { GREATER, LESS } = pb.Compare_CompareResult
    return [compare(key, GREATER, 0), compare(markKeyOf(key), LESS, revision + 1)]
  }
}
