/** Entries with host names give valid answers that lead to every instance. */

import { decode, DNSSEC_OK, encode, type Answer, type RecordType } from 'dns-packet'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { DnsResponder } from '../../../src/discovery/dns/dns-responder.ts'
import type { Forwarder } from '../../../src/discovery/dns/forwarder.ts'
import type { ZoneRecord } from '../../../src/discovery/dns/record-set.ts'
import { ZoneAnswers } from '../../../src/discovery/dns/zone-answers.ts'
import { directoryState, ServiceDirectory } from '../../../src/discovery/service-directory.ts'
import type { MemberServer } from '../../../src/server/server.ts'
import { callerOf } from '../../support/clients/direct-calls.ts'
import { newMemoryServer } from '../../support/members/memory-server.ts'

const ZONES = ['z', 'y', '10.in-addr.arpa']
/** Only caching resolvers ask for DNSSEC records. */
const RESOLVER = [{ type: 'OPT', name: '.', flags: DNSSEC_OK } as Answer]
const ENTRIES: Readonly<Record<string, object>> = {
  'z/one': { host: '10.0.0.1', ttl: 60 },
  'y/two': { host: '10.0.0.2' },
  'z/alias': { host: 'one.z' },
  'z/names/a': { host: 'alias.z', port: 1 },
  'z/names/b': { host: 'two.y', port: 2 },
  'z/names/c': { host: 'names.z', port: 3 },
  'z/port/a': { host: 'one.z', port: 1 },
  'z/to-port': { host: 'port.z' },
  'z/noted/a': { host: 'one.z' },
  'z/noted/b': { text: 'note' },
  'z/mail': { host: 'alias.z', mail: true },
  'z/out': { host: 'n1.example' },
  'z/out-port': { host: 'n1.example', port: 1 },
  'z/via/a': { host: 'out-port.z', port: 2 },
  'z/mixed/a': { host: 'n1.example' },
  'z/mixed/b': { host: 'n2.example' },
  'z/mixed/c': { host: '10.0.0.3' },
  'z/to-mixed': { host: 'mixed.z' },
  'z/failing/a': { host: 'failing.example', port: 1 },
  'z/dns/apex/a': { host: 'n1.example' },
  'y/dns/apex/a': { host: 'two.y' },
  'arpa/in-addr/10/0/0/1': { host: 'n1.example' },
  ...Object.fromEntries(
    Array.from({ length: 10 }, (_, i) => [`z/many/${i}`, { host: `n${i}.example` }]),
  ),
}

let server: MemberServer
beforeAll(async () => {
  server = await newMemoryServer()
  await server.start()
  const call = callerOf(server)
  for (const [path, entry] of Object.entries(ENTRIES)) {
    const value = Buffer.from(JSON.stringify(entry))
    await call('KV.Put', { key: Buffer.from(`/skydns/${path}`), value })
  }
})
afterAll(() => server.stop())

/** Returns the different answers to twelve questions, each with its records sorted. */
async function answersTo(
  question: string,
  forwarder?: Partial<Forwarder>,
  additionals: Answer[] = [],
): Promise<string[]> {
  const [name, type] = question.split(' ') as [string, RecordType]
  const answers = new ZoneAnswers(new ServiceDirectory(directoryState(server.view), ZONES))
  const responder = new DnsResponder(answers, ZONES, forwarder as Forwarder)
  const found = new Set<string>()
  for (let i = 0; i < 12; i++) {
    const query = encode({ questions: [{ name, type }], additionals })
    const reply = decode((await responder.respond(query, 'tcp'))!)
    const records = [...reply.answers!, ...reply.additionals!].filter((one) => one.type !== 'OPT')
    found.add(records.map(shown).toSorted().join(', '))
  }
  return [...found].toSorted()
}

function shown(record: ZoneRecord): string {
  let data: unknown = record.data
  if (record.type === 'SRV') data = `${record.data.target}:${record.data.port}`
  if (record.type === 'MX') data = record.data.exchange
  return `${record.name} ${record.ttl} ${record.type} ${String(data)}`
}

test.each([
  ['alias.z A', 'alias.z 300 CNAME one.z, one.z 60 A 10.0.0.1'],
  ['alias.z CNAME', 'alias.z 300 CNAME one.z'],
  ['to-port.z SRV', 'one.z 60 A 10.0.0.1, port.z 300 SRV one.z:1, to-port.z 300 CNAME port.z'],
  ['out.z A', 'out.z 300 CNAME n1.example'],
  ['out.z SRV', 'out.z 300 CNAME n1.example'],
])('a name with nothing but one host name is an alias: %s', async (question, expected) => {
  expect(await answersTo(question, undefined, RESOLVER)).toEqual([expected])
})

test.each([
  ['names.z A', 'names.z 60 A 10.0.0.1, names.z 60 A 10.0.0.2'],
  ['port.z A', 'port.z 60 A 10.0.0.1'],
  ['port.z CNAME', ''],
  ['noted.z A', 'noted.z 60 A 10.0.0.1'],
  ['noted.z TXT', 'noted.z 300 TXT note'],
  ['mail.z A', 'mail.z 60 A 10.0.0.1'],
  ['y A', 'y 300 A 10.0.0.2'],
  ['z A', ''],
  ['1.0.0.10.in-addr.arpa A', ''],
  ['1.0.0.10.in-addr.arpa PTR', '1.0.0.10.in-addr.arpa 300 PTR n1.example'],
])('a name with other records is no alias: %s', async (question, expected) => {
  expect(await answersTo(question)).toEqual([expected])
})

test.each([
  ['_alias._tcp.z SRV', '_alias._tcp.z 300 SRV one.z:0, one.z 60 A 10.0.0.1'],
  ['_to-port._tcp.z SRV', '_to-port._tcp.z 300 SRV one.z:0, one.z 60 A 10.0.0.1'],
  ['mail.z MX', 'mail.z 300 MX one.z, one.z 60 A 10.0.0.1'],
  ['via.z SRV', 'via.z 300 SRV n1.example:2'],
  ['_to-mixed._tcp.z SRV', '_to-mixed._tcp.z 300 SRV mixed.z:0'],
])('a target is no alias, and has all its addresses or none: %s', async (question, expected) => {
  expect(await answersTo(question, undefined, RESOLVER)).toEqual([expected])
})

test('without forwarders, a program always gets an address if an instance has one', async () => {
  expect(await answersTo('mixed.z A')).toEqual(['mixed.z 300 A 10.0.0.3'])
  expect(await answersTo('to-mixed.z A')).toEqual([
    'mixed.z 300 A 10.0.0.3, to-mixed.z 300 CNAME mixed.z',
  ])
  expect(await answersTo('out-port.z A')).toEqual(['out-port.z 0 CNAME n1.example'])
})

test('without forwarders, a program gets the SRV records and addresses that the member has', async () => {
  expect(await answersTo('out.z SRV')).toEqual(['out.z 300 SRV n1.example:0'])
  expect(await answersTo('_to-mixed._tcp.z SRV')).toEqual([
    '_to-mixed._tcp.z 300 SRV mixed.z:0, mixed.z 300 A 10.0.0.3',
  ])
})

test('without forwarders, a caching resolver gets outside hosts in turn, uncached', async () => {
  const turns = ['mixed.z 0 A 10.0.0.3', 'mixed.z 0 CNAME n1.example', 'mixed.z 0 CNAME n2.example']
  expect(await answersTo('mixed.z A', undefined, RESOLVER)).toEqual(turns)
  expect(await answersTo('to-mixed.z A', undefined, RESOLVER)).toEqual(
    turns.map((one) => `${one}, to-mixed.z 300 CNAME mixed.z`),
  )
})

describe('with forwarders', () => {
  /** `nN.example` is an alias of a host with the address 10.1.0.N. */
  const resolve = vi.fn(async (name: string, type: RecordType): Promise<Answer[] | undefined> => {
    if (name === 'failing.example') return undefined
    const alias: Answer = { type: 'CNAME', name, ttl: 20, data: 'real.example' }
    if (type !== 'A') return [alias]
    return [alias, { type, name: 'real.example', ttl: 40, data: `10.1.0.${name[1]}` }]
  })

  test.each([
    ['mixed.z A', 'mixed.z 20 A 10.0.0.3, mixed.z 20 A 10.1.0.1, mixed.z 20 A 10.1.0.2'],
    ['mixed.z AAAA', ''],
    ['mixed.z CNAME', ''],
    ['z A', 'z 20 A 10.1.0.1'],
    ['out.z CNAME', 'out.z 300 CNAME n1.example'],
    [
      'out.z A',
      'n1.example 20 CNAME real.example, out.z 300 CNAME n1.example, real.example 40 A 10.1.0.1',
    ],
    ['failing.z A', 'failing.z 0 CNAME failing.example'],
  ])('%s has one answer', async (question, expected) => {
    expect(await answersTo(question, { resolve })).toEqual([expected])
  })

  test('an answer has the addresses of eight outside hosts, which take turns', async () => {
    const answers = (await answersTo('many.z A', { resolve })).map((one) => one.split(', '))
    expect(answers.map(({ length }) => length)).toEqual(Array(10).fill(8))
    expect(new Set(answers.flat()).size).toBe(10)
  })
})
