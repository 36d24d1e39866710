/** A copy of the instances in some scopes, which moves by whole revisions. */

import { isDeepStrictEqual } from 'node:util'
import type { Key } from '../../base/key.ts'
import type { EtcdClient } from '../../client/etcd-client.ts'
import type { WireRange } from '../../client/key-pages.ts'
import { Namespace } from '../../client/library/namespace.ts'
import { isRefusal } from '../../client/refusals.ts'
import { byRevision, cancellationOf, watchUntilBreak } from '../../client/watch.ts'
import { decodeKeyValue } from '../../codec/generated/mvccpb.ts'
import { joinNames } from '../dns-name.ts'
import {
  instanceOf,
  rangeOfScope,
  type ServiceInstance,
  type ServiceScope,
} from '../service-instance.ts'

/** An updated instance is removed and then added. */
export interface ServiceChange {
  readonly type: 'added' | 'removed'
  readonly instance: ServiceInstance
}

/** Each scope has a watch of its own, and those are not in step. */
interface ScopeCopy {
  readonly range: WireRange
  readonly zone: string
  readonly instances: Map<Key, ServiceInstance>
  revision: number
}

export class ServiceView {
  readonly #client: EtcdClient
  readonly #names: Namespace
  readonly #copies: readonly ScopeCopy[]

  constructor(client: EtcdClient, scopes: readonly ServiceScope[], names = new Namespace()) {
    this.#client = client
    this.#names = names
    this.#copies = scopes.map((scope) => {
      const range = names.enclose(rangeOfScope(scope))
      return { range, zone: scope.zone, instances: new Map(), revision: 0 }
    })
  }

  /** Sorted by scope and name, so that their order of arrival does not matter. */
  get instances(): ServiceInstance[] {
    const nameOf = (one: ServiceInstance): string => joinNames(one.id, one.service, one.datacenter)
    return this.#copies.flatMap(({ instances }) =>
      [...instances.values()].sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1)),
    )
  }

  /** Brings all scopes to the newest revision among them, or at first to the cluster's. Returns it. */
  async align(): Promise<number> {
    let revision = Math.max(...this.#copies.map((copy) => copy.revision))
    for (const copy of this.#copies) {
      if (revision === 0 || copy.revision < revision) await this.#read(copy, revision)
      revision = copy.revision
    }
    return revision
  }

  /**
   * Yields the changes of each revision. Ends after a compaction, and throws if the member fails.
   * `onWatching` runs once the member has accepted the watches of all scopes.
   */
  async *follow(onWatching?: () => void): AsyncGenerator<ServiceChange[], void> {
    const watches = this.#copies.map(({ range, revision }) => ({ ...range, after: revision }))
    let created = 0
    for await (const { response } of watchUntilBreak(this.#client, watches)) {
      if (response.compactRevision !== 0) return
      if (response.canceled) throw cancellationOf(response)
      if (response.created && ++created === watches.length) onWatching?.()
      const copy = this.#copies[Number(response.watchId)]
      for (const [revision, events] of byRevision(response.events)) {
        if (copy === undefined || revision <= copy.revision) continue
        copy.revision = revision
        yield events.flatMap(({ record, kv, isDeleted }) =>
          this.#set(copy, record.key, isDeleted ? undefined : kv),
        )
      }
    }
  }

  /**
   * Yields the corrections that let `follow` continue. It reads each scope at its last revision,
   * which may differ in a restored cluster, or at the newest if the cluster lacks that one.
   */
  async *recover(): AsyncGenerator<ServiceChange[], void> {
    for (const copy of this.#copies) {
      yield await this.#read(copy, copy.revision).catch((error: unknown) => {
        if (!isRefusal(error, 'compacted', 'future')) throw error
        return this.#read(copy, 0)
      })
    }
  }

  async #read(copy: ScopeCopy, revision: number): Promise<ServiceChange[]> {
    const { header, kvs } = await this.#client.kv.range({ ...copy.range, revision })
    copy.revision = revision || (header?.revision ?? 0)
    const records = new Map(kvs.map((record) => [decodeKeyValue(record).key, record]))
    const keys = new Set([...copy.instances.keys(), ...records.keys()])
    return [...keys].flatMap((key) => this.#set(copy, key, records.get(key)))
  }

  #set({ instances, zone }: ScopeCopy, key: Key, record: Uint8Array | undefined): ServiceChange[] {
    const before = instances.get(key)
    const after = record && instanceOf(this.#names.strip(record), zone)
    if (isDeepStrictEqual(before, after)) return []
    if (after === undefined) instances.delete(key)
    else instances.set(key, after)
    const removed: ServiceChange[] = before ? [{ type: 'removed', instance: before }] : []
    return after ? [...removed, { type: 'added', instance: after }] : removed
  }
}
