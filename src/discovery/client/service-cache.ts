/** Caches the instances in some scopes. */

import type { EtcdClient } from '../../client/etcd-client.ts'
import { Namespace } from '../../client/library/namespace.ts'
import { RangeCache } from '../../client/range-cache.ts'
import { encodeKeyValue, type KeyValue } from '../../codec/generated/mvccpb.ts'
import { joinNames } from '../dns-name.ts'
import { instanceOf, rangeOfScope } from '../service-instance.ts'
import type { ServiceInstance, ServiceScope } from '../service-instance.ts'

export class ServiceCache extends RangeCache<ServiceInstance> {
  constructor(client: EtcdClient, scopes: readonly ServiceScope[], names = new Namespace()) {
    const sources = scopes.map((scope) => ({
      range: names.enclose(rangeOfScope(scope)),
      parse: (record: KeyValue) => instanceOf(names.strip(encodeKeyValue(record)), scope.zone),
    }))
    super(client, sources)
  }

  /** Sorted by scope and name, so that their order of arrival does not matter. */
  get instances(): ServiceInstance[] {
    const nameOf = (one: ServiceInstance): string => joinNames(one.id, one.service, one.datacenter)
    return this.values.flatMap((scope) => scope.sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1)))
  }
}
