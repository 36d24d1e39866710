/** DNS questions over generated registries, from programs, caching resolvers and load balancers. */

import { createSocket } from 'node:dgram'
import { on, once } from 'node:events'
import { connect } from 'node:net'
import * as dns from 'dns-packet'
import fc from 'fast-check'
import { PATIENCE_MS } from '../support/patience.ts'
import { freePort } from '../support/processes/free-port.ts'
import type { Answer, Surface } from './comparison.ts'
import { Member } from './member.ts'

const ZONE = 'skydns.local'
const SERVICES = ['a', 'b', 'c', 'd', 'e', 'f']
const TYPES = ['A', 'A', 'A', 'AAAA', 'SRV', 'SRV', 'TXT', 'MX', 'CNAME', 'PTR', 'NS'] as const
/** More than any generated service has instances. */
const TURNS_MAX = 1000

/** The EDNS options of each kind of client, and whether it repeats a truncated answer over TCP. */
const CLIENTS = {
  program: { options: undefined, retries: true },
  resolver: { options: { udpPayloadSize: 1232, flags: dns.DNSSEC_OK }, retries: true },
  balancer: { options: { udpPayloadSize: 8192, flags: 0 }, retries: false },
}

type Entry = Record<string, unknown>

interface Question {
  readonly name: string
  readonly type: (typeof TYPES)[number]
  readonly client: keyof typeof CLIENTS
}

interface Input {
  /** The instances of each of SERVICES. */
  readonly registry: readonly (readonly Entry[])[]
  readonly questions: readonly Question[]
}

const service = fc.constantFrom(...SERVICES)
const address = fc.nat(200).map((last) => `10.0.0.${last}`)
const host = fc.oneof(
  address,
  address,
  fc.constantFrom('fd00::1', 'fd00::2', '::ffff:10.0.1.1', '', 'not a host'),
  fc.constantFrom('one.example', 'two.example', 'Three.Example.'),
  fc
    .tuple(fc.constantFrom('', '0.', 'none.'), service)
    .map((labels) => `${labels.join('')}.${ZONE}`),
)
const port = fc.constantFrom(0, 80, 8080, 65_535)
const rare = fc.oneof(
  { weight: 3, arbitrary: fc.constant({}) },
  fc.record({ weight: fc.constantFrom(0, 1, 5, 95, 1000, 70_000) }),
  fc.constantFrom<Entry>(
    ...[{ priority: 20 }, { ttl: 5 }, { text: 'a=b' }, { text: 'x'.repeat(300) }, { mail: true }],
    ...[{ targetstrip: 1 }, { group: 'one' }, { group: 'two' }, { port: '80' }, { Port: 81 }],
  ),
)
const entry = fc
  .tuple(fc.record({ host, port }, { requiredKeys: ['host'] }), rare)
  .map(([usual, more]): Entry => ({ ...usual, ...more }))
const fleet = fc.tuple(fc.constantFrom(9, 30, 101, 300), port).map(([length, each]) =>
  Array.from({ length }, (_, index) => ({
    host: `10.1.${index >> 8}.${index & 255}`,
    port: each,
  })),
)
const instances = fc.oneof(
  { weight: 4, arbitrary: fc.tuple(entry) },
  { weight: 10, arbitrary: fc.array(entry, { maxLength: 5 }) },
  fleet,
)
const name = fc
  .tuple(
    fc.constantFrom(...Array<string>(8).fill('%.'), '0.%.', '*.%.', '_%._tcp.', 'none.%.', ''),
    service,
  )
  .map(([form, one]) => form.replace('%', one) + ZONE)
const question = fc.record<Question>({
  name: fc.tuple(name, fc.nat(9)).map(([one, odds]) => (odds === 0 ? one.toUpperCase() : one)),
  type: fc.constantFrom(...TYPES),
  client: fc.constantFrom('program', 'program', 'resolver', 'balancer'),
})

export const DNS: Surface<Input> = {
  name: 'DNS',
  inputs: {
    of: fc.record({
      registry: fc.tuple(...SERVICES.map(() => instances)),
      questions: fc.array(question, { minLength: 40, maxLength: 40 }),
    }),
    count: 8,
  },
  async ask(build, { registry, questions }, bed) {
    const at = await freePort()
    const member = await Member.start(build, bed, `--listen-dns-urls=dns://127.0.0.1:${at}`)
    for (const [index, entries] of registry.entries()) {
      const folder = `/skydns/local/skydns/${SERVICES[index]}`
      await Promise.all(
        entries.map((one, id) => member.put(`${folder}/${id}`, JSON.stringify(one))),
      )
    }
    const shown = registry.map(
      (entries, index) =>
        `\n    ${SERVICES[index]}: ${entries.length > 5 ? `${entries.length} addresses` : JSON.stringify(entries)}`,
    )
    const answers: Answer[] = []
    for (const one of questions) {
      const replies = await allTurns(at, one)
      answers.push({
        kind: `${one.type} for a ${one.client}`,
        question: `${one.name} ${one.type} in${shown.join('')}`,
        value: summaryOf(replies),
        isRefusal: replies.every(({ answers: records = [] }) => records.length === 0),
      })
    }
    return answers
  },
}

/** Answers rotate, so this repeats the question until the first answer returns. */
async function allTurns(at: number, one: Question): Promise<dns.DecodedPacket[]> {
  const { options, retries } = CLIENTS[one.client]
  const query = {
    id: 1,
    flags: dns.RECURSION_DESIRED,
    questions: [{ name: one.name, type: one.type }],
    additionals: options ? [{ type: 'OPT', name: '.', ...options } as dns.Answer] : [],
  }
  const first = await overUdp(at, query)
  const ask = retries && dns.decode(first).flag_tc ? overTcp : overUdp
  const replies = [await ask(at, query)]
  while (replies.length < TURNS_MAX) {
    const reply = await ask(at, query)
    if (reply.equals(replies[0]!)) break
    replies.push(reply)
  }
  return replies.map((reply) => dns.decode(reply))
}

/** A client may depend on a record that is in every answer, or on one that gets its turn. */
function summaryOf(replies: readonly dns.DecodedPacket[]): object {
  const turns = replies.map(({ answers = [] }) => new Set(answers.flatMap(factsOf)))
  const ever = [...new Set(turns.flatMap((facts) => [...facts]))]
  return {
    // A name that exists must not become NXDOMAIN, but a missing one may come to exist.
    ...(replies.every(({ flags = 0 }) => (flags & 15) === 0) && { exists: true }),
    always: byType(ever.filter((fact) => turns.every((facts) => facts.has(fact)))),
    ever: byType(ever),
    additional: byType(replies.flatMap(({ additionals = [] }) => additionals.flatMap(factsOf))),
  }
}

/** An alias within the zone is only a way to other records, so it is no fact of its own. */
function factsOf(record: dns.Answer): string[] {
  if (record.type === 'OPT' || (record.type === 'CNAME' && record.data.endsWith(ZONE))) return []
  if (record.type !== 'SRV') return [`${record.type} ${JSON.stringify(record.data)}`]
  const { target, port: number, priority, weight } = record.data
  return [`SRV ${target}:${number}`, `weight ${weight} at priority ${priority}`]
}

function byType(facts: readonly string[]): Record<string, Set<string>> {
  const groups: Record<string, Set<string>> = {}
  for (const fact of facts) (groups[fact.split(' ')[0]!] ??= new Set()).add(fact)
  return groups
}

async function overUdp(at: number, query: dns.Packet): Promise<Buffer> {
  const socket = createSocket('udp4')
  try {
    socket.send(dns.encode(query), at, '127.0.0.1')
    const [reply] = await once(socket, 'message', { signal: AbortSignal.timeout(PATIENCE_MS) })
    return reply as Buffer
  } finally {
    socket.close()
  }
}

async function overTcp(at: number, query: dns.Packet): Promise<Buffer> {
  const socket = connect(at, '127.0.0.1')
  socket.write(dns.streamEncode(query))
  let bytes = Buffer.alloc(0)
  for await (const [more] of on(socket, 'data', { signal: AbortSignal.timeout(PATIENCE_MS) })) {
    bytes = Buffer.concat([bytes, more as Buffer])
    if (bytes.length >= 2 && bytes.length >= 2 + bytes.readUInt16BE()) break
  }
  socket.resetAndDestroy()
  return bytes.subarray(2)
}
