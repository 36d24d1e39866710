/**
 * Chooses and orders the records of one reply, so that every instance gets traffic. Clients use the
 * first record, so the records rotate from one reply (a "turn") to the next.
 *
 * The addresses of hosts outside our zones come from the forwarders. Without forwarders, only a
 * CNAME can point to such a host, and a reply can hold only one. These hosts then take turns, with
 * a TTL of 0 so that no resolver caches one turn. For a caching resolver, which can follow a CNAME,
 * they also take turns with the addresses in our zones.
 */

import type { Answer, RecordType } from 'dns-packet'
import type { Forwarder } from './forwarder.ts'
import { recordSets, type ZoneRecord } from './record-set.ts'
import type { ZoneAnswer } from './zone-answers.ts'

/** Limits the questions to the forwarders for one reply. Further hosts wait for their turn. */
const LOOK_UPS_MAX = 8
/** BIND fails a question whose answer has more records of one type. */
const CACHEABLE_MAX = 100

export function turnCountOf(found: ZoneAnswer): number {
  return Math.max(1, found.records.length + standIns(found).length)
}

export function recordsInTurn(found: ZoneAnswer, turn: number): readonly Answer[] {
  const { aliases, records } = found
  const hosts = standIns(found)
  const at = turn % turnCountOf(found)
  const host = hosts[at - records.length]
  const chosen = host === undefined ? rotated(records, at) : [host]
  return [...aliases, ...(hosts.length > 0 ? chosen.map((one) => ({ ...one, ttl: 0 })) : chosen)]
}

export function needsLookUp({ outside, outsideTarget }: ZoneAnswer, type: RecordType): boolean {
  return outside.length > 0 || (outsideTarget !== undefined && type !== 'CNAME')
}

/**
 * Like `recordsInTurn`, but asks the forwarders for the records of hosts outside our zones, because
 * programs expect addresses and do not follow a CNAME.
 */
export async function lookedUpRecords(
  found: ZoneAnswer,
  turn: number,
  type: RecordType,
  forwarder: Pick<Forwarder, 'resolve'>,
): Promise<readonly Answer[]> {
  const { aliases, records, outside, outsideTarget } = found
  if (outsideTarget !== undefined) {
    return [...aliases, ...((await forwarder.resolve(outsideTarget, type)) ?? [])]
  }
  const hosts = type === 'CNAME' ? [] : rotated(outside, turn).slice(0, LOOK_UPS_MAX)
  const results = await Promise.all(
    hosts.map(async (host) => {
      const answers = await forwarder.resolve(host.data, type)
      return answers && addressesIn(answers, type, host)
    }),
  )
  const all = recordSets([...records, ...results.flatMap((some) => some ?? [])])
  if (all.length === 0 && results.includes(undefined)) return recordsInTurn(found, turn)
  // Rotate by a random amount, not by `turn`. The hosts and the forwarder's records already rotate,
  // and two regular rotations could cancel each other out.
  return [...aliases, ...rotated(all, Math.floor(Math.random() * all.length))]
}

/**
 * Limits the records to a number that every resolver accepts, and keeps those with the best
 * priority. The records rotate, so others of the same priority appear in later replies.
 */
export function cacheable(
  records: readonly Answer[],
  additionals: readonly Answer[],
): [records: readonly Answer[], additionals: readonly Answer[]] {
  return [
    records.toSorted((a, b) => priorityOf(a) - priorityOf(b)).slice(0, CACHEABLE_MAX),
    additionals.length > CACHEABLE_MAX ? [] : additionals,
  ]
}

/** Aliases have the best priority, so they stay first. */
function priorityOf(record: Answer): number {
  if (record.type === 'MX') return record.data.preference ?? 0
  return record.type === 'SRV' ? (record.data.priority ?? 0) : 0
}

/**
 * Returns an outside host's addresses under the name that was asked for. Their TTL is the lowest of
 * all records that led to them.
 */
function addressesIn(answers: readonly Answer[], type: RecordType, host: ZoneRecord): ZoneRecord[] {
  const records = answers.filter((one) => one.type !== 'OPT')
  const ttl = Math.min(...[host, ...records].map((one) => one.ttl ?? 0))
  return records.filter((one) => one.type === type).map((one) => ({ ...one, name: host.name, ttl }))
}

/** Returns the CNAME records that may stand in for addresses. */
function standIns({ outside, mayBeAlias }: ZoneAnswer): readonly ZoneRecord[] {
  return mayBeAlias ? outside : []
}

function rotated<T>(items: readonly T[], turn: number): T[] {
  const start = turn % items.length
  return [...items.slice(start), ...items.slice(0, start)]
}
