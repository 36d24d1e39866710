/**
 * What this server knows of a name, as records. The rules are those of CoreDNS' plugin for etcd, so
 * that both give the same answers from the same keys:
 *
 *     A, AAAA   addresses of all entries below the name, by way of the hosts that they name
 *     SRV, MX   an entry each; one with an address gets the name of its key as its host
 *     TXT       the texts of entries without an address
 *     CNAME, PTR   the host of the entry at the name itself
 *     NS        the entries below ns.dns.ZONE
 */

import type { Answer } from 'dns-packet'
import { isBelow, joinNames } from '../dns-name.ts'
import type { ServiceDirectory } from '../service-directory.ts'
import type { ServiceEntry } from '../service-entry.ts'

export interface ZoneAnswer {
  /** Whether the name exists: else the answer is NXDOMAIN. */
  readonly isKnown: boolean
  readonly answers: readonly Answer[]
  /** Addresses of the hosts in the answers. */
  readonly additionals: readonly Answer[]
}

export interface Question {
  /** In lower case. */
  readonly name: string
  readonly zone: string
  readonly type: string
}

type AddressKind = 'A' | 'AAAA'

const UNKNOWN: ZoneAnswer = { isKnown: false, answers: [], additionals: [] }
/** What the answers that are kept have been read from. */
const KEPT_MAX = 20_000
/** Names that lead to each other. */
const CHAIN_MAX = 8
const DEFAULT_WEIGHT = 100
const TEXT_MAX = 255
/** How long a client may remember that there is nothing. */
const NEGATIVE_TTL = 30
const REFRESH = { refresh: 7200, retry: 1800, expire: 86_400 }

export class ZoneAnswers {
  readonly #directory: ServiceDirectory
  /** By type and name. Questions for one name differ in the case of its letters, on purpose. */
  readonly #kept = new Map<string, ZoneAnswer>()
  #keptReads = 0
  #keptVersion = -1

  constructor(directory: ServiceDirectory) {
    this.#directory = directory
  }

  /** Another one whenever an answer may be. */
  get version(): number {
    return this.#directory.version
  }

  answer(question: Question): ZoneAnswer {
    const { version } = this
    if (version !== this.#keptVersion || this.#keptReads > KEPT_MAX) {
      this.#keptVersion = version
      this.#keptReads = 0
      this.#kept.clear()
    }
    const key = `${question.type} ${question.name}`
    const kept = this.#kept.get(key)
    if (kept !== undefined) return kept
    this.#directory.begin()
    const answer = this.#answer(question)
    this.#kept.set(key, answer)
    this.#keptReads += 1 + this.#directory.reads
    return answer
  }

  #answer(question: Question): ZoneAnswer {
    const { name, zone, type } = question
    switch (type) {
      case 'A':
      case 'AAAA':
      case 'TXT':
        return this.#chained(question, type)
      case 'SRV':
        return this.#services(question)
      case 'MX':
        return this.#mailHosts(question)
      case 'CNAME':
      case 'PTR':
        return this.#hostAt(name, type)
      case 'SOA':
        if (name === zone) return only([this.authority(zone)])
        break
      case 'NS':
        if (name === zone) return this.#nameServers(zone)
        break
    }
    return { ...UNKNOWN, isKnown: name === zone || this.#directory.below(name) !== undefined }
  }

  /** Goes with answers that say no. */
  authority(zone: string): Answer {
    const [hostmaster, server] = [joinNames('hostmaster', zone), joinNames('ns.dns', zone)]
    const serial = this.#directory.revision % 2 ** 32
    const data = { mname: server, rname: hostmaster, serial, ...REFRESH, minimum: NEGATIVE_TTL }
    return { type: 'SOA', name: zone || '.', ttl: NEGATIVE_TTL, data }
  }

  #chained({ name, zone }: Question, type: AddressKind | 'TXT'): ZoneAnswer {
    const isApex = name === zone && type !== 'TXT'
    const apex = isApex ? this.#directory.ownBelow(joinNames('apex.dns', zone)) : undefined
    const entries = apex ?? this.#directory.below(name)
    if (entries === undefined) return name === zone ? { ...UNKNOWN, isKnown: true } : UNKNOWN
    return only(this.#follow({ name, zone, type }, entries, type, []))
  }

  /** `seen` are the aliases that have led here. */
  #follow(
    { name, zone }: Question,
    entries: readonly ServiceEntry[],
    type: AddressKind | 'TXT',
    seen: readonly string[],
  ): Answer[] {
    const answers = new Map<string, readonly Answer[]>()
    for (const entry of entries) {
      const { kind, host, ttl, text } = entry
      if (kind === 'name') {
        // What is below a name is in its own answer already.
        if (answers.has(host) || isBelow(host, name) || seen.includes(host)) continue
        const alias: Answer = { type: 'CNAME', name, ttl, data: host }
        if (!isBelow(host, zone)) answers.set(host, [alias])
        else if (seen.length < CHAIN_MAX) {
          const next = this.#directory.below(host) ?? []
          const more = this.#follow({ name: host, zone, type }, next, type, [...seen, host])
          if (more.length > 0) answers.set(host, [alias, ...more])
        }
      } else if (type === 'TXT') {
        const key = `"${text}"`
        if (kind !== 'text' || answers.has(key)) continue
        answers.set(key, [{ type, name, ttl, data: pieces(text) }])
      } else if (kind === type && !answers.has(host)) {
        answers.set(host, [{ type, name, ttl, data: host }])
      }
    }
    return [...answers.values()].flat()
  }

  #services({ name, zone }: Question): ZoneAnswer {
    const entries = this.#directory.below(name)
    if (entries === undefined) return UNKNOWN
    const hosts = this.#hosts(zone)
    const answers = new Map<string, Answer>()
    const shares = weightShares(entries)
    for (const entry of entries) {
      if (entry.kind === 'text') continue
      const { ttl, priority, port } = entry
      const target = hosts.add(entry)
      const data = { priority, weight: shares(entry), port, target }
      const key = entry.kind === 'name' ? entry.key : `${target}:${port}`
      if (!answers.has(key)) answers.set(key, { type: 'SRV', name, ttl, data })
    }
    return { isKnown: true, answers: [...answers.values()], additionals: hosts.addresses }
  }

  #mailHosts({ name, zone }: Question): ZoneAnswer {
    const entries = this.#directory.below(name)
    if (entries === undefined) return UNKNOWN
    const hosts = this.#hosts(zone)
    const answers = entries
      .filter(({ isMail, kind }) => isMail && kind !== 'text')
      .map((entry): Answer => {
        const data = { preference: entry.priority, exchange: hosts.add(entry) }
        return { type: 'MX', name, ttl: entry.ttl, data }
      })
    return { isKnown: true, answers, additionals: hosts.addresses }
  }

  #hostAt(name: string, type: 'CNAME' | 'PTR'): ZoneAnswer {
    const entries = this.#directory.at(name)
    if (entries === undefined) {
      return { ...UNKNOWN, isKnown: this.#directory.below(name) !== undefined }
    }
    return only(
      entries
        .filter(({ kind, host }) => kind !== 'A' && kind !== 'AAAA' && host !== '')
        .map(({ host, ttl }) => ({ type, name, ttl, data: host })),
    )
  }

  #hosts(zone: string): Hosts {
    return new Hosts(zone, (name) => this.#answer({ name, zone, type: 'A' }).answers)
  }

  #nameServers(zone: string): ZoneAnswer {
    const entries = this.#directory.ownBelow(joinNames('ns.dns', zone)) ?? []
    const hosts = this.#hosts(zone)
    const answers = new Map<string, Answer>()
    for (const entry of entries) {
      if (entry.kind !== 'A' && entry.kind !== 'AAAA') continue
      const data = hosts.add(entry)
      answers.set(data, { type: 'NS', name: zone || '.', ttl: entry.ttl, data })
    }
    return { isKnown: true, answers: [...answers.values()], additionals: hosts.addresses }
  }
}

/** Hosts that records name, and the addresses that go with them. */
class Hosts {
  readonly #zone: string
  readonly #addressesOf: (name: string) => readonly Answer[]
  readonly #addresses = new Map<string, Answer>()
  readonly #names = new Set<string>()

  constructor(zone: string, addressesOf: (name: string) => readonly Answer[]) {
    this.#zone = zone
    this.#addressesOf = addressesOf
  }

  get addresses(): readonly Answer[] {
    return [...this.#addresses.values()]
  }

  /** The name of the entry's host. */
  add(entry: ServiceEntry): string {
    const { kind, host, ttl } = entry
    const target = stripped(kind === 'name' ? host : entry.name, entry.targetStrip)
    if (kind === 'A' || kind === 'AAAA') {
      this.#addresses.set(`${target} ${host}`, { type: kind, name: target, ttl, data: host })
    } else if (!this.#names.has(target) && isBelow(target, this.#zone)) {
      this.#names.add(target)
      for (const answer of this.#addressesOf(target))
        this.#addresses.set(JSON.stringify(answer), answer)
    }
    return target
  }
}

function only(answers: readonly Answer[]): ZoneAnswer {
  return { isKnown: true, answers, additionals: [] }
}

/** The name without its first labels, if it has more than those. */
function stripped(name: string, count: number): string {
  const labels = name.split('.')
  return count < labels.length ? labels.slice(count).join('.') : name
}

/** An entry's part of a hundred among those of its priority, at least 1. */
function weightShares(entries: readonly ServiceEntry[]): (entry: ServiceEntry) => number {
  const weightOf = ({ weight }: ServiceEntry): number => weight || DEFAULT_WEIGHT
  const sums = new Map<number, number>()
  for (const entry of entries) {
    if (entry.host === '') continue
    sums.set(entry.priority, (sums.get(entry.priority) ?? 0) + weightOf(entry))
  }
  return (entry) => {
    const sum = sums.get(entry.priority) ?? DEFAULT_WEIGHT
    return Math.max(1, Math.floor((100 * weightOf(entry)) / sum))
  }
}

/** A record has its text in pieces, whose length is one byte. */
function pieces(text: string): Buffer[] {
  const bytes = Buffer.from(text)
  const count = Math.max(1, Math.ceil(bytes.length / TEXT_MAX))
  return Array.from({ length: count }, (_, at) =>
    bytes.subarray(at * TEXT_MAX, (at + 1) * TEXT_MAX),
  )
}
