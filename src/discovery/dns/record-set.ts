/** The records of one name and type, which resolvers cache as a unit. */

import type { Answer, OptAnswer } from 'dns-packet'

export type ZoneRecord = Exclude<Answer, OptAnswer>

/** Removes duplicates, and gives the records of each name and type their lowest TTL (RFC 2181). */
export function recordSets(records: readonly ZoneRecord[]): ZoneRecord[] {
  const ttls = new Map<string, number>()
  const unique = new Map<string, ZoneRecord>()
  for (const record of records) {
    const set = setOf(record)
    const key = `${set} ${JSON.stringify(record.data)}`
    if (unique.has(key)) continue
    unique.set(key, record)
    ttls.set(set, Math.min(record.ttl ?? 0, ttls.get(set) ?? Infinity))
  }
  return [...unique.values()].map((record) => ({ ...record, ttl: ttls.get(setOf(record)) ?? 0 }))
}

function setOf({ type, name }: ZoneRecord): string {
  return `${type} ${name}`
}
