/** Formats instances for Prometheus's `http_sd_configs`, with labels in the style of Consul's. */

import { addressOf, type ServiceInstance } from './service-instance.ts'

/** Returns a group for each instance. */
export function targetsOf(instances: readonly ServiceInstance[]): object {
  return instances.map((one) => ({ targets: [addressOf(one)], labels: labelsOf(one) }))
}

function labelsOf({ service, id, datacenter, tags, meta = {} }: ServiceInstance): object {
  // One invalid label name would make Prometheus reject the whole list.
  const pairs = Object.entries(meta).map(([key, value]): [string, string] => [
    `__meta_quorate_service_metadata_${key.replaceAll(/\W/gu, '_')}`,
    value,
  ])
  return {
    __meta_quorate_service: service,
    __meta_quorate_instance: id,
    ...(datacenter !== undefined && { __meta_quorate_datacenter: datacenter }),
    // The outer commas let `.*,canary,.*` match a tag in any position.
    ...(tags !== undefined && { __meta_quorate_tags: `,${tags.join(',')},` }),
    ...Object.fromEntries(pairs),
  }
}
