/**
 * Builds the records for a name. The rules follow CoreDNS's etcd plugin wherever its answers are
 * valid and harmless, so that both give the same answers from the same keys:
 *
 *     A, AAAA   addresses of all entries below the name, following host names
 *     SRV, MX   one per entry; an entry with an address uses its key's name as the host
 *     TXT       the texts of entries without an address
 *     CNAME     the host of a name that is an alias, which also answers the questions above
 *     PTR       the host of the entry at the name itself
 *     NS        the entries below ns.dns.ZONE
 */

import type { StringAnswer } from 'dns-packet'
import { isBelow, joinNames } from '../dns-name.ts'
import type { ServiceDirectory } from '../service-directory.ts'
import type { ServiceEntry } from '../service-entry.ts'
import { aliasIn, CHAIN_MAX, mayBeAlias, NamedHosts } from './named-hosts.ts'
import { recordSets, type ZoneRecord } from './record-set.ts'
import { srvWeights } from './srv-weights.ts'

export interface ZoneAnswer {
  /** Whether the name exists. If not, the answer is NXDOMAIN. */
  readonly isKnown: boolean
  /** The chain of CNAME records from the name to the one that has the records. */
  readonly aliases: readonly ZoneRecord[]
  /** The end of that chain, if it is outside our zones. */
  readonly outsideTarget?: string
  readonly records: readonly ZoneRecord[]
  /**
   * Hosts outside our zones whose addresses should be added to `records`. Each host is given as a
   * CNAME record that points to it.
   */
  readonly outside: readonly StringAnswer[]
  /** Whether the reply may consist of one CNAME record from `outside` instead of addresses. */
  readonly mayBeAlias?: boolean
  /** Addresses of the hosts in the records. */
  readonly additionals: readonly ZoneRecord[]
}

export interface Question {
  /** In lower case. */
  readonly name: string
  readonly zone: string
  readonly type: string
  /**
   * Whether the client or a forwarder can look up a host outside our zones. If not, a CNAME record
   * is a dead end, so it never replaces the records that we have.
   */
  readonly reachesOutside: boolean
}

const EMPTY: ZoneAnswer = { isKnown: true, aliases: [], records: [], outside: [], additionals: [] }
/** Limits the cache by the number of entries that its answers were built from. */
const CACHED_READS_MAX = 20_000
const TEXT_MAX = 255
/** Seconds that a client may cache a negative answer. A restarting service is back that soon. */
const NEGATIVE_TTL = 1
const REFRESH = { refresh: 7200, retry: 1800, expire: 86_400 }
const ADDRESS_TYPES: ReadonlySet<string> = new Set(['A', 'AAAA', 'CNAME'])
const ALIASED_TYPES: ReadonlySet<string> = new Set([...ADDRESS_TYPES, 'TXT', 'SRV', 'MX'])
/** RFC 2782's form of a service's name, `_web._tcp.DOMAIN`, or its parent, `_tcp.DOMAIN`. */
const SRV_NAME = /^(?:_([^.]+)\.)?_(?:tcp|udp)(?:\.(.+))?$/

export class ZoneAnswers {
  readonly #directory: ServiceDirectory
  readonly #hosts: NamedHosts
  /**
   * The answers, keyed by type and lowercase name. `AnswerCache` is not enough: its key is the
   * question's bytes, and resolvers randomize the case of names.
   */
  readonly #cached = new Map<string, ZoneAnswer>()
  #cachedReads = 0
  #cachedVersion = -1

  constructor(directory: ServiceDirectory) {
    this.#directory = directory
    this.#hosts = new NamedHosts(directory)
  }

  /** Changes whenever an answer may have changed. */
  get version(): number {
    return this.#directory.version
  }

  answer(question: Question): ZoneAnswer {
    const { version } = this
    if (version !== this.#cachedVersion || this.#cachedReads > CACHED_READS_MAX) {
      this.#cachedVersion = version
      this.#cachedReads = 0
      this.#cached.clear()
    }
    const key = `${question.type} ${question.name} ${question.reachesOutside}`
    const cached = this.#cached.get(key)
    if (cached !== undefined) return cached
    this.#directory.begin()
    const answer = this.#answer(question)
    this.#cached.set(key, answer)
    this.#cachedReads += 1 + this.#directory.reads
    return answer
  }

  /** Returns the SOA record, which accompanies negative answers. */
  authority(zone: string): ZoneRecord {
    const hostmaster = joinNames('hostmaster', zone)
    const server = joinNames('ns.dns', zone)
    const serial = this.#directory.revision % 2 ** 32
    const data = { mname: server, rname: hostmaster, serial, ...REFRESH, minimum: NEGATIVE_TTL }
    return { type: 'SOA', name: zone || '.', ttl: NEGATIVE_TTL, data }
  }

  /** `depth` is the number of aliases that have led to the name. */
  #answer(question: Question, depth = 0): ZoneAnswer {
    const { name, zone, type } = question
    if (name === zone && type === 'SOA') return only([this.authority(zone)])
    if (name === zone && type === 'NS') return this.#nameServers(question)
    const entries = ADDRESS_TYPES.has(type)
      ? this.#hosts.entriesOf(name)
      : this.#directory.below(name)
    if (entries === undefined) return this.#withoutKeys(question)
    const alias = ALIASED_TYPES.has(type) && mayBeAlias(name, zone) ? aliasIn(entries) : undefined
    if (alias === undefined) return this.#records(question, entries)
    const record = { type: 'CNAME', name, ttl: alias.ttl, data: alias.host } as const
    const followed = this.#followed(record, question, depth)
    const isDeadEnd = type === 'SRV' && !question.reachesOutside && followed.records.length === 0
    return isDeadEnd ? this.#records(question, entries) : followed
  }

  /**
   * Answers for a name that has no keys. The name may still exist: as a zone, as the parent of one,
   * or in RFC 2782's form. A parent must not get NXDOMAIN, because resolvers that ask label by
   * label would stop there.
   */
  #withoutKeys(question: Question): ZoneAnswer {
    const { name, zone, type } = question
    if (this.#directory.leadsToZone(name)) return EMPTY
    const [isSrvName, service, domain = ''] = SRV_NAME.exec(name) ?? []
    if (isSrvName === undefined || !isBelow(domain, zone)) return { ...EMPTY, isKnown: false }
    const plainName = joinNames(service, domain)
    const entries = this.#directory.below(plainName)
    if (entries === undefined) return { ...EMPTY, isKnown: this.#directory.leadsToZone(plainName) }
    return service !== undefined && type === 'SRV' ? this.#services(question, entries) : EMPTY
  }

  #followed(alias: StringAnswer, question: Question, depth: number): ZoneAnswer {
    const { data: name } = alias
    const zone = this.#directory.zoneOf(name)
    if (zone === undefined) return { ...EMPTY, aliases: [alias], outsideTarget: name }
    if (question.type === 'CNAME') return { ...EMPTY, aliases: [alias] }
    const next = depth < CHAIN_MAX ? this.#answer({ ...question, name, zone }, depth + 1) : EMPTY
    const isEmpty = next.aliases.length + next.records.length + next.outside.length === 0
    return isEmpty ? EMPTY : { ...next, aliases: [alias, ...next.aliases] }
  }

  #records(question: Question, entries: readonly ServiceEntry[]): ZoneAnswer {
    const { name, type } = question
    if (ADDRESS_TYPES.has(type)) return this.#addresses(question, entries)
    switch (type) {
      case 'SRV':
        return this.#services(question, entries)
      case 'MX':
        return this.#mailHosts(question, entries)
      case 'TXT':
        return only(
          this.#directory
            .textsBelow(name)
            .map(({ text, ttl }) => ({ type, name, ttl, data: pieces(text) })),
        )
      case 'PTR':
        return only(
          (this.#directory.at(name) ?? [])
            .filter(({ kind, host }) => kind !== 'A' && kind !== 'AAAA' && host !== '')
            .map(({ host, ttl }) => ({ type, name, ttl, data: host })),
        )
      default:
        return EMPTY
    }
  }

  #addresses(question: Question, entries: readonly ServiceEntry[]): ZoneAnswer {
    const { name, zone, type, reachesOutside } = question
    const records: StringAnswer[] = []
    const outside: StringAnswer[] = []
    for (const { kind, host: data, ttl } of this.#hosts.flattened(entries)) {
      if (kind === 'name') outside.push({ type: 'CNAME', name, ttl, data })
      else if (kind === type && kind !== 'text') records.push({ type: kind, name, ttl, data })
    }
    const isAliasUseful = reachesOutside || records.length === 0
    return { ...only(records), outside, mayBeAlias: isAliasUseful && mayBeAlias(name, zone) }
  }

  #services({ name, reachesOutside }: Question, entries: readonly ServiceEntry[]): ZoneAnswer {
    const targets = new Targets(this.#hosts, reachesOutside)
    const records = new Map<string, ZoneRecord>()
    const weightOf = srvWeights(entries)
    for (const entry of entries) {
      if (entry.kind === 'text') continue
      const { priority, port } = entry
      const { host: target, ttl } = targets.add(entry)
      const data = { priority, weight: weightOf(entry), port, target }
      const key = entry.kind === 'name' ? entry.key : `${target}:${port}`
      if (!records.has(key)) records.set(key, { type: 'SRV', name, ttl, data })
    }
    return only([...records.values()], targets.addresses)
  }

  #mailHosts({ name, reachesOutside }: Question, entries: readonly ServiceEntry[]): ZoneAnswer {
    const targets = new Targets(this.#hosts, reachesOutside)
    const records = entries
      .filter(({ isMail, kind }) => isMail && kind !== 'text')
      .map((entry): ZoneRecord => {
        const { host: exchange, ttl } = targets.add(entry)
        return { type: 'MX', name, ttl, data: { preference: entry.priority, exchange } }
      })
    return only(records, targets.addresses)
  }

  #nameServers({ zone, reachesOutside }: Question): ZoneAnswer {
    const targets = new Targets(this.#hosts, reachesOutside)
    const records = (this.#directory.ownBelow(joinNames('ns.dns', zone)) ?? [])
      .filter(({ kind }) => kind === 'A' || kind === 'AAAA')
      .map((entry): ZoneRecord => {
        const { host, ttl } = targets.add(entry)
        return { type: 'NS', name: zone || '.', ttl, data: host }
      })
    return only(records, targets.addresses)
  }
}

/** Collects the hosts named in records, and their addresses. */
class Targets {
  readonly addresses: ZoneRecord[] = []
  readonly #hosts: NamedHosts
  readonly #names = new Set<string>()
  readonly #reachesOutside: boolean

  constructor(hosts: NamedHosts, reachesOutside: boolean) {
    this.#hosts = hosts
    this.#reachesOutside = reachesOutside
  }

  /** Returns the name of the entry's host, and how long that name holds. */
  add(entry: ServiceEntry): Pick<ServiceEntry, 'host' | 'ttl'> {
    const { kind, host, ttl, targetStrip } = entry
    if (kind === 'A' || kind === 'AAAA') {
      const name = stripped(entry.name, targetStrip)
      this.addresses.push({ type: kind, name, ttl, data: host })
      return { host: name, ttl }
    }
    const target = this.#hosts.canonical(stripped(host, targetStrip), ttl)
    if (!this.#names.has(target.host)) this.#addAddressesOf(target.host)
    return target
  }

  /**
   * Adds the IPv4 addresses of a host. Adds none if a direct question for that host would also find
   * addresses outside our zones, because the list would be incomplete.
   */
  #addAddressesOf(name: string): void {
    this.#names.add(name)
    const hosts = this.#hosts.flattened([{ kind: 'name', host: name, ttl: Infinity }])
    if (this.#reachesOutside && hosts.some(({ kind }) => kind === 'name')) return
    for (const { kind, host, ttl } of hosts) {
      if (kind === 'A') this.addresses.push({ type: kind, name, ttl, data: host })
    }
  }
}

function only(records: readonly ZoneRecord[], additionals: readonly ZoneRecord[] = []): ZoneAnswer {
  return { ...EMPTY, records: recordSets(records), additionals: recordSets(additionals) }
}

/** Removes the first `count` labels, unless that would leave none. */
function stripped(name: string, count: number): string {
  const labels = name.split('.')
  return count < labels.length ? labels.slice(count).join('.') : name
}

/** Splits text into the strings of a TXT record, which hold up to 255 bytes each. */
function pieces(text: string): Buffer[] {
  const bytes = Buffer.from(text)
  const count = Math.max(1, Math.ceil(bytes.length / TEXT_MAX))
  return Array.from({ length: count }, (_, at) =>
    bytes.subarray(at * TEXT_MAX, (at + 1) * TEXT_MAX),
  )
}
