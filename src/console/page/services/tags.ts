/** Formats the tags and metadata of instances, and filters by them. */

import type { ServicesResponse, ServiceState } from '../../api-types.ts'
import { fromText, shown } from '../bytes.ts'

/** Returns the tags, and then the metadata as `key=value`, with invisible characters escaped. */
export function tagsOf({ tags = [], meta = {} }: ServiceState): string[] {
  const pairs = Object.entries(meta).map(([key, value]) => `${key}=${value}`)
  return [...tags, ...pairs].map((text) => shown(fromText(text)))
}

/** Keeps the instances whose tags contain every word of the filter, in any case. */
export function filtered(response: ServicesResponse, filter: string): ServicesResponse {
  const words = filter.toLowerCase().split(/\s+/)
  const isWanted = (instance: ServiceState): boolean => {
    const text = tagsOf(instance).join(' ').toLowerCase()
    return words.every((word) => text.includes(word))
  }
  return {
    ...response,
    instances: response.instances.filter(isWanted),
    failing: response.failing.filter(isWanted),
    disabled: response.disabled?.filter(isWanted),
    removed: response.removed.filter(isWanted),
  }
}
