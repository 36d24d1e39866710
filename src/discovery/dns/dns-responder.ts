/**
 * Turns an encoded DNS question into an encoded answer.
 *
 *     in a zone of ours ── ZoneAnswers, from the keys
 *     elsewhere ────────── the forwarder, or REFUSED
 *
 * With answers cached as bytes, nearly all the CPU time of a UDP answer goes to Node and the
 * kernel: an echo server in Node is hardly faster.
 *
 * Our DNS limits must be higher than what real resolvers need. Unbound keeps up to 10 connections
 * per thread, and sends up to 200 questions on each. dnsmasq has up to 150 questions in flight. A
 * question has one additional record for EDNS, or two with a signature. glibc and Go wait 5 s
 * before they retry.
 */

import {
  AUTHORITATIVE_ANSWER,
  decode,
  encode,
  encodingLength,
  RECURSION_AVAILABLE,
  RECURSION_DESIRED,
  TRUNCATED_RESPONSE,
  type Answer,
  type OptAnswer,
  type Packet,
} from 'dns-packet'
import { AnswerCache, type AnswerTurns } from './answer-cache.ts'
import {
  cacheable,
  lookedUpRecords,
  needsLookUp,
  recordsInTurn,
  turnCountOf,
} from './answer-section.ts'
import { isRepeatable, readName, zoneOf } from '../dns-name.ts'
import type { DnsTransport, Forwarder } from './forwarder.ts'
import type { ZoneAnswers } from './zone-answers.ts'

const HEADER_BYTES = 12
const IS_RESPONSE = 0x80
const OPCODE = 0x78
/** The size limit without EDNS0, and the EDNS0 size that passes through every network. */
const PLAIN_BYTES = 512
const ADVERTISED_BYTES = 1232
/**
 * The largest UDP answer, for clients that advertise a large buffer. HAProxy does not retry by TCP,
 * and its manual recommends a buffer of up to this size.
 */
const UDP_BYTES_MAX = 8192
const TCP_BYTES_MAX = 65_535
const RCODE = { formatError: 1, failure: 2, noName: 3, notImplemented: 4, refused: 5 } as const
/** The upper bits of BADVERS, which go in the OPT record. */
const BAD_VERSION = 1
/** An OPT record and a signature, which is ignored. */
const ADDITIONALS_MAX = 2

export class DnsResponder {
  readonly #answers: ZoneAnswers
  readonly #zones: readonly string[]
  readonly #forwarder: Forwarder | undefined
  readonly #hasData: () => boolean
  readonly #cached = { udp: new AnswerCache(), tcp: new AnswerCache() }

  /** Until `hasData`, a question in a zone fails, because a resolver takes NXDOMAIN as final. */
  constructor(
    answers: ZoneAnswers,
    zones: readonly string[],
    forwarder?: Forwarder,
    hasData = () => true,
  ) {
    this.#hasData = hasData
    this.#answers = answers
    this.#zones = zones
    this.#forwarder = forwarder
  }

  /** Returns undefined for anything but a question, because replying to it could start a loop. */
  respond(bytes: Buffer, transport: DnsTransport): Buffer | Promise<Buffer> | undefined {
    if (bytes.length < HEADER_BYTES || (bytes.readUInt8(2) & IS_RESPONSE) !== 0) return undefined
    const cache = this.#cached[transport]
    const turns = cache.turnsOf(bytes, this.#answers.version)
    const cached = turns.next(bytes)
    if (cached !== undefined) return cached
    const answer = this.#answer(bytes, transport, turns)
    if (Buffer.isBuffer(answer) && this.#hasData()) cache.add(turns, answer)
    return answer
  }

  #answer(bytes: Buffer, transport: DnsTransport, turns: AnswerTurns): Buffer | Promise<Buffer> {
    if ((bytes.readUInt8(2) & OPCODE) !== 0) return refusal(bytes, RCODE.notImplemented)
    const packet = readQuery(bytes)
    const question = packet?.questions?.[0]
    if (packet === undefined || question === undefined) return refusal(bytes, RCODE.formatError)
    const edns = packet.additionals?.find((one): one is OptAnswer => one.type === 'OPT')
    const reply = new Reply(packet, edns, transport)
    if (edns !== undefined && edns.ednsVersion !== 0) return reply.badVersion()
    const name = readName(question.name === '.' ? '' : question.name)
    const zone = name === undefined ? undefined : zoneOf(name, this.#zones)
    const forwarder = this.#forwarder
    if (name === undefined || zone === undefined || question.class !== 'IN') {
      if (forwarder === undefined || forwarder.isOwnProbe(name ?? '')) {
        return reply.error(RCODE.refused)
      }
      return forwarder.ask(bytes, transport)
    }
    if (!this.#hasData()) return reply.error(RCODE.failure)
    // The DNSSEC OK bit identifies a caching resolver, whose answers are limited by `cacheable`.
    // Ordinary programs do not set it, and get every instance.
    const isResolver = edns?.flag_do === true
    const reachesOutside = isResolver || forwarder !== undefined
    const found = this.#answers.answer({ name, zone, type: question.type, reachesOutside })
    const encoded = (records: readonly Answer[], isRecursive = false): Buffer => {
      if (records.length === 0) return reply.nothing(found.isKnown, this.#answers.authority(zone))
      const own = records.map((one) => (one.name === name ? { ...one, name: question.name } : one))
      if (isResolver) return reply.full(...cacheable(own, found.additionals), isRecursive)
      return reply.full(own, found.additionals, isRecursive)
    }
    turns.count = turnCountOf(found)
    if (forwarder === undefined || !needsLookUp(found, question.type)) {
      return encoded(recordsInTurn(found, turns.turn))
    }
    return lookedUpRecords(found, turns.turn, question.type, forwarder).then((records) =>
      encoded(records, true),
    )
  }
}

/** Decodes a query that has exactly one question and no answer or authority records. */
function readQuery(bytes: Buffer): Packet | undefined {
  const hasOneQuestion = bytes.readUInt16BE(4) === 1 && bytes.readUInt32BE(6) === 0
  if (!hasOneQuestion || bytes.readUInt16BE(10) > ADDITIONALS_MAX) return undefined
  try {
    return decode(bytes)
  } catch {
    return undefined
  }
}

/** Builds a header-only reply to a query that cannot be decoded. */
function refusal(bytes: Buffer, rcode: number): Buffer {
  const reply = Buffer.alloc(HEADER_BYTES)
  bytes.copy(reply, 0, 0, 2)
  reply[2] = (bytes.readUInt8(2) & (OPCODE | 1)) | IS_RESPONSE
  reply[3] = rcode
  return reply
}

class Reply {
  readonly #query: Packet
  readonly #edns: OptAnswer | undefined
  readonly #maxBytes: number

  constructor(query: Packet, edns: OptAnswer | undefined, transport: DnsTransport) {
    this.#query = query
    this.#edns = edns
    const asked = Math.max(edns?.udpPayloadSize ?? PLAIN_BYTES, PLAIN_BYTES)
    this.#maxBytes = transport === 'tcp' ? TCP_BYTES_MAX : Math.min(asked, UDP_BYTES_MAX)
  }

  badVersion(): Buffer {
    return encode(this.#packet(0, {}, BAD_VERSION))
  }

  error(rcode: number): Buffer {
    return encode(this.#packet(rcode, {}))
  }

  nothing(isKnown: boolean, authority: Answer): Buffer {
    const rcode = isKnown ? 0 : RCODE.noName
    return encode(this.#packet(rcode | AUTHORITATIVE_ANSWER, { authorities: [authority] }))
  }

  /** Drops additional records that do not fit. If answers do not fit, the client retries by TCP. */
  full(answers: readonly Answer[], additionals: readonly Answer[], isRecursive = false): Buffer {
    const flags = AUTHORITATIVE_ANSWER | (isRecursive ? RECURSION_AVAILABLE : 0)
    const whole = this.#packet(flags, { answers: [...answers], additionals: [...additionals] })
    if (encodingLength(whole) <= this.#maxBytes) return encode(whole)
    const bare = this.#packet(flags, {})
    let room = this.#maxBytes - encodingLength(bare)
    const fitting = (records: readonly Answer[]): Answer[] =>
      records.filter((record) => (room -= lengthOf(record)) >= 0)
    const kept = fitting(answers)
    const isCut = kept.length < answers.length
    const fitted = isCut ? [] : fitting(additionals)
    // Drop all addresses of a host if only some fit, because a resolver would treat the partial
    // list as complete.
    const incomplete = new Set(additionals.slice(fitted.length).map(({ name }) => name))
    const more = fitted.filter(({ name }) => !incomplete.has(name))
    const cut = isCut ? TRUNCATED_RESPONSE : 0
    return encode(this.#packet(flags | cut, { answers: kept, additionals: more }))
  }

  #packet(flags: number, { additionals = [], ...sections }: Packet, extendedRcode = 0): Packet {
    const { id, questions } = this.#query
    const asked = (this.#query.flags ?? 0) & RECURSION_DESIRED
    return {
      type: 'response',
      ...(id !== undefined && { id }),
      ...(questions && { questions: questions.filter(isRepeatable) }),
      flags: flags | asked,
      ...sections,
      additionals: this.#edns ? [...additionals, optRecord(extendedRcode)] : additionals,
    }
  }
}

function optRecord(extendedRcode: number): OptAnswer {
  return {
    type: 'OPT',
    name: '.',
    udpPayloadSize: ADVERTISED_BYTES,
    extendedRcode,
    ednsVersion: 0,
    flags: 0,
    flag_do: false,
    options: [],
  }
}

function lengthOf(record: Answer): number {
  return encodingLength({ answers: [record] }) - HEADER_BYTES
}
