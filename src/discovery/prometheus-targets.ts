/** Formats instances for Prometheus's `http_sd_configs`, with labels in the style of Consul's. */

import { addressOf, type ServiceInstance } from './service-instance.ts'
import type { ServiceListing } from './service-listing.ts'

/** Returns a group for each instance. A disabled one is scraped too, unless its check fails. */
export function targetsOf({
  instances,
  disabled = [],
}: Pick<ServiceListing, 'instances' | 'disabled'>): object {
  const running = disabled.flatMap(({ host, port = 0, ...one }) =>
    host === undefined || one.check?.status === 'critical' ? [] : { ...one, host, port },
  )
  return [
    ...instances.map((one) => groupOf(one)),
    ...running.map((one) => groupOf(one, { __meta_quorate_disabled: 'true' })),
  ]
}

function groupOf(instance: ServiceInstance, labels = {}): object {
  return { targets: [addressOf(instance)], labels: { ...labelsOf(instance), ...labels } }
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
