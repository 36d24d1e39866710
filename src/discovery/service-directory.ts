/**
 * Looks up the entries below a name in this member's own store, which works without a leader. Names
 * unknown in this data center are looked up in the copies of others, nearest first.
 */

import { keyFromText, keyToBytes, type Key } from '../base/key.ts'
import { endOfPrefix, keyRange, prefixRange, type KeyRange } from '../base/key-range.ts'
import { isMarkKey, markKeyOf } from '../base/mark-keys.ts'
import type { Clock, Logger } from '../base/ports.ts'
import type { LeaseTable } from '../lease/lease-table.ts'
import { decodeKeyValue, type KeyValue } from '../mvcc/kv.ts'
import type { Revision } from '../mvcc/revision.ts'
import type { KeyVersion, Store } from '../mvcc/store.ts'
import type { MemberView } from '../server/member-view.ts'
import { countChanges } from './change-count.ts'
import { Datacenters } from './datacenters.ts'
import { isBelow, joinNames, keyOfName, splitName, zoneOf } from './dns-name.ts'
import { EntryWindows } from './entry-windows.ts'
import { readEntry, readFields, type ServiceEntry } from './service-entry.ts'
import { homeKey, keyIn } from './service-keys.ts'

export interface DirectoryState {
  readonly store: Store
  readonly leases: LeaseTable
  readonly clock: Clock
  /** Increases whenever a key below /skydns/ changes, here or in a copy. */
  readonly changeCount: () => number
  readonly datacenters: Pick<Datacenters, 'list' | 'version'>
}

export function directoryState(member: MemberView): DirectoryState {
  const { store, leases } = member.applier
  const datacenters = new Datacenters(store, member.wallMs)
  return { store, leases, clock: member.clock, changeCount: countChanges(member), datacenters }
}

/** Limit the main-thread work for one question: per name, and in total. */
const ENTRIES_MAX = 500
const READS_MAX = 2000
/** Marks and disabled entries are skipped in the key index, which costs far less than a read. */
const SKIPS_MAX = 100_000
/** An entry counts as one read per this many bytes, which is more than any host name needs. */
const ENTRY_BYTES = 1024
const WILDCARDS: ReadonlySet<string> = new Set(['*', 'any'])
/** Copies have no lease to derive a TTL from. */
const COPY_TTL = 30
/** Limits the log lines about unreadable records, and the memory for those already reported. */
const REPORTS_MAX = 1000
const UNREADABLE =
  'ignoring a DNS record: its value must be a JSON object with a "text", or with a "host" that is ' +
  'an address or a host name'

/** A name and the data center to look it up in. */
interface Place {
  readonly name: string
  /** Undefined for this data center. */
  readonly datacenter?: string
}

export class ServiceDirectory {
  readonly #state: DirectoryState
  readonly #zones: readonly string[]
  readonly #ownName: string
  readonly #logger: Logger | undefined
  readonly #reported = new Set<string>()
  readonly #windows: EntryWindows
  #readsLeft = READS_MAX
  #skipsLeft = SKIPS_MAX
  #seen = { generation: -1, changes: -1, order: -1 }
  #version = 0

  /** `ownName` is the name of this data center, if it has one. */
  constructor(state: DirectoryState, zones: readonly string[], ownName = '', logger?: Logger) {
    this.#logger = logger
    this.#state = state
    this.#windows = new EntryWindows(state.clock)
    this.#zones = zones
    this.#ownName = ownName
  }

  /** Resets the read budget. Call before each question: entries can form very long chains. */
  begin(): void {
    this.#readsLeft = READS_MAX
    this.#skipsLeft = SKIPS_MAX
  }

  /** The number of reads for the current question so far. */
  get reads(): number {
    return READS_MAX - this.#readsLeft
  }

  get revision(): number {
    return this.#state.store.currentRevision
  }

  /** Increases whenever the entries of a name may have changed. Read for every question. */
  get version(): number {
    const { store, changeCount, datacenters } = this.#state
    const generation = store.generation
    const changes = changeCount() + this.#windows.period
    const order = datacenters.version
    const seen = this.#seen
    if (generation !== seen.generation || changes !== seen.changes || order !== seen.order) {
      this.#seen = { generation, changes, order }
      this.#version++
    }
    return this.#version
  }

  /** Returns undefined for a name that is not served from keys. */
  zoneOf(name: string): string | undefined {
    return zoneOf(name, this.#zones)
  }

  /** Whether the name is a zone, or has one below it. Such a name exists even without keys. */
  leadsToZone(name: string): boolean {
    return this.#zones.some((zone) => isBelow(zone, name))
  }

  /** Returns the entries at exactly this name, or undefined if there are none. */
  at(name: string): readonly ServiceEntry[] | undefined {
    for (const place of this.#places(name)) {
      const entries = this.#at(place)
      if (entries !== undefined || this.#below(place) !== undefined) return entries
    }
    return undefined
  }

  /**
   * Returns the entries below the name, or failing that, those at the name itself. The labels `*`
   * and `any` are wildcards.
   */
  below(name: string): readonly ServiceEntry[] | undefined {
    return sameGroupOfHosts(this.#nearestBelow(name))
  }

  /** Like `below`, but returns the texts, whose group is chosen among all entries. */
  textsBelow(name: string): readonly ServiceEntry[] {
    return sameGroup(this.#nearestBelow(name) ?? []).filter(({ kind }) => kind === 'text')
  }

  /** Like `below`, but only in this data center. */
  ownBelow(name: string): readonly ServiceEntry[] | undefined {
    return sameGroupOfHosts(this.#below({ name }))
  }

  #nearestBelow(name: string): readonly ServiceEntry[] | undefined {
    for (const place of this.#places(name)) {
      const entries = this.#below(place)
      if (entries !== undefined) return entries
    }
    return undefined
  }

  /** `web.skydns.local` may be in any data center; `web.dc2.skydns.local` is here or in dc2. */
  *#places(name: string): Generator<Place, void> {
    yield { name }
    const { list } = this.#state.datacenters
    const [inner, zone] = splitName(name, this.#zones)
    const last = inner.slice(inner.lastIndexOf('.') + 1)
    const nameThere = joinNames(inner.slice(0, -last.length - 1), zone)
    if (last !== '' && last === this.#ownName) yield { name: nameThere }
    else if (list.some((one) => one.name === last)) yield { name: nameThere, datacenter: last }
    else for (const { name: datacenter } of list) yield { name, datacenter }
  }

  #at({ name, datacenter }: Place): readonly ServiceEntry[] | undefined {
    const key = keyFromText(keyIn(datacenter, keyOfName(name)))
    return this.#read(this.#first([{ type: 'point', key }]), datacenter)
  }

  #below(place: Place): readonly ServiceEntry[] | undefined {
    const { name, datacenter } = place
    const prefixOf = (start: string): Key => keyFromText(keyIn(datacenter, `${start}/`))
    const segments = keyOfName(name).split('/')
    const wildcard = segments.findIndex((segment) => WILDCARDS.has(segment))
    if (wildcard === -1)
      return this.#read(this.#window(prefixOf(keyOfName(name))), datacenter) ?? this.#at(place)
    // A moving window would have matches at some times, and none at others.
    const range = prefixRange(prefixOf(segments.slice(0, wildcard).join('/')))
    return this.#read(this.#first([range]), datacenter, (key) => matches(key, segments))
  }

  #read(
    records: Iterable<KeyValue>,
    datacenter: string | undefined,
    isWanted: (key: string) => boolean = () => true,
  ): readonly ServiceEntry[] | undefined {
    if (this.#readsLeft <= 0) return undefined
    const entries: ServiceEntry[] = []
    let hasKeys = false
    for (const { key: storedKey, value, lease } of records) {
      const key = homeKey(Buffer.from(keyToBytes(storedKey)).toString())
      if (!isWanted(key)) continue
      hasKeys = true
      const entry = readEntry(key, readFields(value), this.#ttlOf(lease, datacenter))
      if (entry === undefined) this.#report(keyIn(datacenter, key))
      else entries.push(this.#named(entry, datacenter))
    }
    return hasKeys ? entries : undefined
  }

  /** Yields the records below a prefix, or its current window of them if there are too many. */
  *#window(prefix: Key): Generator<KeyValue, void> {
    const start = this.#windows.startOf(prefix)
    const end = endOfPrefix(prefix) ?? prefix
    const taken: Key[] = []
    const ranges = [keyRange(start, end), keyRange(prefix, start)]
    const isWhole = yield* this.#first(ranges, taken)
    if (isWhole) this.#windows.onWhole(prefix)
    else this.#windows.onFull(prefix, taken)
  }

  /** Yields records up to the limits, and adds their keys to `taken`. Returns false at a limit. */
  *#first(ranges: readonly KeyRange[], taken: Key[] = []): Generator<KeyValue, boolean> {
    for (const { key, modRevision } of this.#inRotation(ranges)) {
      if (taken.length === ENTRIES_MAX || this.#readsLeft <= 0) return false
      taken.push(key)
      yield this.#record(modRevision)
    }
    return true
  }

  /**
   * Yields the versions of these ranges, without marks and disabled entries. A name that has only
   * those does not exist, so another data center answers for it.
   */
  *#inRotation(ranges: readonly KeyRange[]): Generator<KeyVersion, void> {
    const { store } = this.#state
    const { currentRevision } = store
    for (const range of ranges) {
      const cursor = store.cursor(range, currentRevision)
      while (!cursor.isDone && this.#skipsLeft > 0) {
        for (const version of cursor.next(ENTRIES_MAX)) {
          const { key } = version
          if (isMarkKey(key) || store.versionAt(markKeyOf(key), currentRevision)) this.#skipsLeft--
          else yield version
        }
      }
    }
  }

  #record(revision: Revision): KeyValue {
    const record = this.#state.store.record(revision)
    this.#readsLeft -= Math.ceil(record.length / ENTRY_BYTES)
    return decodeKeyValue(record)
  }

  #report(storedKey: string): void {
    const key = Buffer.from(storedKey).toString('utf8', 0, ENTRY_BYTES)
    if (this.#reported.has(key) || this.#reported.size >= REPORTS_MAX) return
    this.#reported.add(key)
    this.#logger?.warn(UNREADABLE, { key })
  }

  #ttlOf(lease: bigint, datacenter: string | undefined): number | undefined {
    if (datacenter !== undefined) return COPY_TTL
    return lease === 0n ? undefined : this.#state.leases.get(lease)?.ttl
  }

  /** Adds the data center to the entry's names, which could otherwise refer to local services. */
  #named(entry: ServiceEntry, datacenter: string | undefined): ServiceEntry {
    if (datacenter === undefined) return entry
    const there = (name: string): string => {
      const [inner, zone] = splitName(name, this.#zones)
      return zone === undefined ? name : joinNames(inner, datacenter, zone)
    }
    const host = entry.kind === 'name' ? there(entry.host) : entry.host
    return { ...entry, name: there(entry.name), host }
  }
}

function matches(key: string, segments: readonly string[]): boolean {
  const parts = key.split('/')
  return segments.every((segment, at) =>
    WILDCARDS.has(segment) ? at < parts.length : segment === parts[at],
  )
}

/** An entry without a host has no say in the group, or a mere text could hide instances. */
function sameGroupOfHosts(
  entries: readonly ServiceEntry[] | undefined,
): readonly ServiceEntry[] | undefined {
  if (entries === undefined) return undefined
  const hosts = sameGroup(entries.filter(({ host }) => host !== ''))
  return [...hosts, ...entries.filter(({ host }) => host === '')]
}

/**
 * Keeps the entries of one group: that of the entry nearest to the name. If equally near entries
 * disagree, all entries are kept.
 */
function sameGroup(entries: readonly ServiceEntry[]): readonly ServiceEntry[] {
  if (entries.every(({ group }) => group === '')) return entries
  let [nearest] = entries
  for (const entry of entries) {
    if (nearest === undefined || depthOf(entry) >= depthOf(nearest)) continue
    if (entry.group === '') break
    nearest = entry
  }
  if (nearest === undefined || nearest.group === '') return entries
  const { group } = nearest
  const depth = depthOf(nearest)
  const others = entries.filter((one) => one.group !== '' && one.group !== group)
  if (others.some((one) => depthOf(one) === depth)) return entries
  return entries.filter((one) => !others.includes(one))
}

function depthOf({ key }: ServiceEntry): number {
  return key.split('/').length
}
