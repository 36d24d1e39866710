/** Formats the tags and metadata of instances, and filters by them. */

import type { ServiceState } from '../../api-types.ts'
import { fromText, shown } from '../bytes.ts'

/** Returns the tags, and then the metadata as `key=value`, with invisible characters escaped. */
export function tagsOf({ tags = [], meta = {} }: ServiceState): string[] {
  const pairs = Object.entries(meta).map(([key, value]) => `${key}=${value}`)
  return [...tags, ...pairs].map((text) => shown(fromText(text)))
}

/** Whether the instance's tags contain every word of the filter, in any case. */
export function hasTags(instance: ServiceState, filter: string): boolean {
  const text = tagsOf(instance).join(' ').toLowerCase()
  return filter
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.includes(word))
}
