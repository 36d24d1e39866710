/** Queries an in-memory server: the examples of CoreDNS's etcd plugin, and protocol details. */

import {
  decode,
  DNSSEC_OK,
  encode,
  type Answer,
  type DecodedPacket,
  type Packet,
  type RecordType,
} from 'dns-packet'
import fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { DnsResponder } from '../../../src/discovery/dns/dns-responder.ts'
import type { DnsTransport } from '../../../src/discovery/dns/forwarder.ts'
import { directoryState, ServiceDirectory } from '../../../src/discovery/service-directory.ts'
import { ZoneAnswers } from '../../../src/discovery/dns/zone-answers.ts'
import type { MemberServer } from '../../../src/server/server.ts'
import { recordingLogger } from '../../server/support/doubles.ts'
import { callerOf } from '../../support/clients/direct-calls.ts'
import { newMemoryServer } from '../../support/members/memory-server.ts'

const ZONES = ['skydns.local', '0.0.10.in-addr.arpa', 'plain.test', 'empty.zone.plain.test']

/** Keys from the plugin's documentation, and keys as external-dns writes them. */
const ENTRIES: Readonly<Record<string, object>> = {
  'arpa/in-addr/10/0/0/127': { host: 'reverse.skydns.local.' },
  'test/plain/': { host: '1.1.1.1', ttl: 60 },
  'test/plain/x2': { host: '1.1.1.2', ttl: '60' },
  'local/skydns/dns/apex/a': { host: '10.0.0.80' },
  'local/skydns/dns/ns/a': { host: '10.0.0.53' },
  'local/skydns/web/1': { host: '10.0.0.1', port: 8080, ttl: 20 },
  'local/skydns/web/2': { host: '10.0.0.2', port: 8081, weight: 50 },
  'local/skydns/web/3': { host: 'fd00::3', port: 8080, priority: 20 },
  'local/skydns/alias': { host: 'web.skydns.local' },
  'local/skydns/away': { host: 'www.example.com', port: 443, ttl: '30' },
  'local/skydns/loop': { host: 'pool.skydns.local' },
  'local/skydns/pool': { host: 'loop.skydns.local' },
  'local/skydns/note': { text: `a note ${'x'.repeat(300)}` },
  'local/skydns/mail/1': { host: '10.0.0.25', mail: true, priority: 5 },
  'local/skydns/ext/5e2f': { host: '10.0.1.1', targetstrip: 1, text: 'heritage=external-dns' },
  'local/skydns/team/red/1': { host: '10.0.2.1', group: 'red' },
  'local/skydns/noted/0': { text: 'a note', group: 'red' },
  'local/skydns/noted/blue/1': { host: '10.0.2.4', group: 'blue' },
  'local/skydns/team/1': { host: '10.0.2.2', group: 'blue' },
  'local/skydns/team/blue/1': { host: '10.0.2.3', group: 'blue' },
}

const logger = recordingLogger()
let wallMs = 1_000_000
let server: MemberServer
let call: ReturnType<typeof callerOf>
let responder: DnsResponder
beforeAll(async () => {
  server = await newMemoryServer({ wallMs: () => wallMs })
  await server.start()
  call = callerOf(server)
  for (const [path, entry] of Object.entries(ENTRIES)) await put(path, JSON.stringify(entry))
  await put('local/skydns/broken/1', 'no JSON')
  await put('local/skydns/broken/2', '{"host":"10.0.0.9"}')
  responder = new DnsResponder(
    new ZoneAnswers(new ServiceDirectory(directoryState(server.view), ZONES, 'here', logger)),
    ZONES,
  )
})
afterAll(() => server.stop())

async function put(path: string, value: string, lease = 0): Promise<void> {
  await call('KV.Put', { key: Buffer.from(`/skydns/${path}`), value: Buffer.from(value), lease })
}

function answerTo(query: Packet, transport: DnsTransport = 'udp'): DecodedPacket & Coded {
  const answer = responder.respond(encode({ id: 7, ...query }), transport)
  if (!Buffer.isBuffer(answer)) throw new Error('no answer at once')
  return decode(answer) as DecodedPacket & Coded
}

interface Coded {
  readonly rcode: string
}

function ask(name: string, type: RecordType = 'A'): DecodedPacket & Coded {
  return answerTo({ questions: [{ name, type }] }, 'tcp')
}

/** Sorts the records, because their order changes between answers. */
function shown(answers: readonly Answer[] = []): string[] {
  return answers
    .map((one) => {
      const data = 'data' in one ? one.data : ''
      return `${one.name} ${one.type} ${typeof data === 'string' ? data : JSON.stringify(data)}`
    })
    .toSorted()
}

describe('names', () => {
  test('marks and disabled instances use up neither the entries nor the reads of a question', async () => {
    for (let i = 0; i < 300; i++) {
      await put(`local/skydns/fleet/a${i}`, '{"host":"10.0.4.1"}')
      await put(`local/skydns/fleet/a${i}.disabled`, '{}')
    }
    await Promise.all(
      Array.from({ length: 2000 }, (_, i) => put(`local/skydns/fleet/gone${i}.disabled`, '{}')),
    )
    await put('local/skydns/fleet/z', '{"host":"10.0.4.2"}')
    expect(shown(ask('fleet.skydns.local').answers)).toEqual(['fleet.skydns.local A 10.0.4.2'])
  })

  test.each<[string, RecordType, string[]]>([
    ['plain.test', 'A', ['plain.test A 1.1.1.1', 'plain.test A 1.1.1.2']],
    ['skydns.local', 'A', ['skydns.local A 10.0.0.80']],
    ['web.skydns.local', 'A', ['web.skydns.local A 10.0.0.1', 'web.skydns.local A 10.0.0.2']],
    ['WEB.SkyDNS.local', 'AAAA', ['WEB.SkyDNS.local AAAA fd00::3']],
    ['1.web.skydns.local', 'A', ['1.web.skydns.local A 10.0.0.1']],
    ['*.web.skydns.local', 'AAAA', ['*.web.skydns.local AAAA fd00::3']],
    [
      'alias.skydns.local',
      'AAAA',
      ['alias.skydns.local CNAME web.skydns.local', 'web.skydns.local AAAA fd00::3'],
    ],
    ['away.skydns.local', 'A', ['away.skydns.local CNAME www.example.com']],
    ['away.skydns.local', 'CNAME', ['away.skydns.local CNAME www.example.com']],
    ['127.0.0.10.in-addr.arpa', 'PTR', ['127.0.0.10.in-addr.arpa PTR reverse.skydns.local']],
    ['skydns.local', 'NS', ['skydns.local NS a.ns.dns.skydns.local']],
    ['team.skydns.local', 'A', ['team.skydns.local A 10.0.2.2', 'team.skydns.local A 10.0.2.3']],
    ['red.team.skydns.local', 'A', ['red.team.skydns.local A 10.0.2.1']],
    ['noted.skydns.local', 'A', ['noted.skydns.local A 10.0.2.4']],
    ['broken.skydns.local', 'A', ['broken.skydns.local A 10.0.0.9']],
  ])('answers %s %s', (name, type, expected) => {
    const answer = ask(name, type)
    expect([answer.rcode, answer.flag_aa, shown(answer.answers)]).toEqual([
      'NOERROR',
      true,
      expected,
    ])
  })

  test('SRV returns ports, addresses, and weights in their ratio', () => {
    const { answers, additionals } = ask('web.skydns.local', 'SRV')
    const srv = (priority: number, weight: number, port: number, target: string): string =>
      `web.skydns.local SRV ${JSON.stringify({ priority, weight, port, target })}`
    expect(shown(answers)).toEqual(
      [
        srv(10, 25_600, 8080, '1.web.skydns.local'),
        srv(10, 12_800, 8081, '2.web.skydns.local'),
        srv(20, 25_600, 8080, '3.web.skydns.local'),
      ].toSorted(),
    )
    expect(shown(additionals)).toEqual([
      '1.web.skydns.local A 10.0.0.1',
      '2.web.skydns.local A 10.0.0.2',
      '3.web.skydns.local AAAA fd00::3',
    ])
    expect(shown(ask('ext.skydns.local', 'SRV').additionals)).toEqual([
      'ext.skydns.local A 10.0.1.1',
    ])
  })

  test('MX returns the entries that accept mail', () => {
    const mail = { preference: 5, exchange: '1.mail.skydns.local' }
    expect(shown(ask('mail.skydns.local', 'MX').answers)).toEqual([
      `mail.skydns.local MX ${JSON.stringify(mail)}`,
    ])
  })

  test('a long text is split into several strings', () => {
    const [answer] = ask('note.skydns.local', 'TXT').answers ?? []
    const data = answer?.type === 'TXT' ? (answer.data as Buffer[]) : []
    expect(data.map(({ length }) => length)).toEqual([255, 52])
  })

  test.each(['loop.skydns.local', 'pool.skydns.local', 'note.skydns.local'])(
    '%s has no address',
    (name) => {
      const { rcode, answers, authorities } = ask(name)
      expect([rcode, answers, authorities?.[0]?.type]).toEqual(['NOERROR', [], 'SOA'])
    },
  )

  test('aliases that fan out are followed only up to a limit', async () => {
    for (let depth = 0; depth < 8; depth++) {
      const next = JSON.stringify({ host: `${depth + 1}.deep.skydns.local` })
      for (let i = 0; i < 4; i++) await put(`local/skydns/deep/${depth}/${i}`, next)
    }
    const below = vi.spyOn(ServiceDirectory.prototype, 'below')
    for (const type of ['A', 'SRV'] as const) {
      expect(ask('0.deep.skydns.local', type).rcode).toBe('NOERROR')
      expect(below.mock.calls.length).toBeLessThan(3000)
      below.mockClear()
    }
    below.mockRestore()
    expect(shown(ask('1.web.skydns.local').answers)).toEqual(['1.web.skydns.local A 10.0.0.1'])
  })

  test('a name is looked up once until an entry changes, whatever its case', async () => {
    const below = vi.spyOn(ServiceDirectory.prototype, 'below')
    const lookUps = (name: string): number => {
      expect(ask(name).answers).toMatchObject([{ name }, { name }])
      return below.mock.calls.splice(0).length
    }
    await put('local/skydns/other', '{"host":"10.0.0.1"}')
    expect([lookUps('web.skydns.local'), lookUps('wEb.skydns.lOcal')]).toEqual([1, 0])
    await put('local/skydns/other', '{"host":"10.0.0.2"}')
    expect(lookUps('WEB.skydns.local')).toBe(1)
    below.mockRestore()
  })

  test('an unknown name gets NXDOMAIN with a TTL of 1 s', () => {
    const { rcode, authorities } = ask('none.skydns.local')
    expect([rcode, authorities]).toMatchObject([
      'NXDOMAIN',
      [{ type: 'SOA', name: 'skydns.local', ttl: 1, data: { minimum: 1 } }],
    ])
  })

  test('the TTL of an answer does not exceed that of the lease', async () => {
    await call('Lease.LeaseGrant', { ID: 7, TTL: 15 })
    await put('local/skydns/leased/1', '{"host":"10.0.0.1"}', 7)
    expect(ask('leased.skydns.local').answers).toMatchObject([{ ttl: 15 }])
    expect(ask('1.web.skydns.local').answers).toMatchObject([{ ttl: 20 }])
    expect(ask('2.web.skydns.local').answers).toMatchObject([{ ttl: 300 }])
    await call('Lease.LeaseRevoke', { ID: 7 })
    expect(ask('leased.skydns.local').rcode).toBe('NXDOMAIN')
  })

  test('each of many addresses comes first, whatever is asked in between', async () => {
    for (let i = 0; i < 12; i++) await put(`local/skydns/dozen/${i}`, `{"host":"10.0.3.${i}"}`)
    const first = Array.from({ length: 36 }, () => {
      ask('web.skydns.local')
      return ask('dozen.skydns.local').answers?.[0] as Answer
    })
    for (const at of [0, 12, 24]) expect(new Set(shown(first.slice(at, at + 12))).size).toBe(12)
  })

  test('the records of a name have one TTL', () => {
    expect(ask('web.skydns.local').answers).toMatchObject([{ ttl: 20 }, { ttl: 20 }])
  })

  test('weights beyond 16 bits keep their ratio', async () => {
    await put('local/skydns/heavy/1', '{"host":"10.0.0.1","weight":100000}')
    await put('local/skydns/heavy/2', '{"host":"10.0.0.2","weight":1900000}')
    expect(shown(ask('heavy.skydns.local', 'SRV').answers).join()).toMatch(/":256,.*":4864,/)
  })

  test.each<[string, RecordType, string, number]>([
    ['_web._tcp.skydns.local', 'SRV', 'NOERROR', 3],
    ['_WEB._udp.here.skydns.local', 'SRV', 'NOERROR', 3],
    ['_red._tcp.team.skydns.local', 'SRV', 'NOERROR', 1],
    ['_away._tcp.skydns.local', 'A', 'NOERROR', 0],
    ['_tcp.skydns.local', 'SRV', 'NOERROR', 0],
    ['_tcp.team.skydns.local', 'A', 'NOERROR', 0],
    ['_tcp.none.skydns.local', 'A', 'NXDOMAIN', 0],
    ['_none._tcp.skydns.local', 'SRV', 'NXDOMAIN', 0],
    ['_web._sctp.skydns.local', 'SRV', 'NXDOMAIN', 0],
    ['empty.zone.plain.test', 'SRV', 'NOERROR', 0],
    ['zone.plain.test', 'A', 'NOERROR', 0],
    ['_tcp.empty.zone.plain.test', 'A', 'NOERROR', 0],
  ])('%s %s gets %s with %i records', (name, type, code, count) => {
    const { rcode, answers = [] } = ask(name, type)
    expect([rcode, answers.map((one) => one.name)]).toEqual([code, Array(count).fill(name)])
  })

  test('keys at an SRV name replace the service of that name', async () => {
    await put('local/skydns/_tcp/_mail/1', '{"host":"mx.example.com","port":587}')
    expect(ask('_mail._tcp.skydns.local', 'SRV').answers).toMatchObject([{ data: { port: 587 } }])
  })

  test.each(['tcp', 'udp'] as const)('addresses take turns in first place over %s', (transport) => {
    const query = { questions: [{ name: 'web.skydns.local', type: 'A' as const }] }
    const first = Array.from({ length: 20 }, () => answerTo(query, transport).answers?.[0])
    const hosts = shown(first as Answer[])
    expect(hosts.filter((host) => host === hosts[0])).toHaveLength(10)
  })

  test('any change invalidates a cached answer', async () => {
    const query = { questions: [{ name: 'kept.skydns.local', type: 'A' as const }] }
    const counts = (): Set<number | undefined> =>
      new Set(Array.from({ length: 20 }, () => answerTo(query).answers?.length))
    expect(counts()).toEqual(new Set([0]))
    await put('local/skydns/kept/1', '{"host":"10.0.0.1"}')
    expect(counts()).toEqual(new Set([1]))
    await put('local/skydns/kept/2', '{"host":"10.0.0.2"}')
    expect(counts()).toEqual(new Set([2]))
  })
})

describe('records', () => {
  test.each([
    ['{"Host":"10.0.0.5","Port":8080}', 'A 10.0.0.5'],
    ['{"\\u0048OſT" : "10.0.0.5"}', 'A 10.0.0.5'],
    ['{"host":"10.0.0.1","HOST":"10.0.0.2","host":"10.0.0.5"}', 'A 10.0.0.5'],
    ['{"host":"10.0.0.5","host":null,"Host":null}', 'A 10.0.0.5'],
    ['{"host":"10.0.0.5","meta":{"host":"10.0.0.1"},"note":"\\"host\\":"}', 'A 10.0.0.5'],
    ['\ufeff{"host":"10.0.0.5"}\r\n', 'A 10.0.0.5'],
    ['{"host":"::ffff:10.0.0.5"}', 'A 10.0.0.5'],
    ['{"host":"0:0:0:0:0:FFFF:a00:5"}', 'A 10.0.0.5'],
    ['{"host":"64:ff9b::10.0.0.5"}', 'AAAA 64:ff9b::a00:5'],
    ['{"host":"Bücher.example."}', 'CNAME xn--bcher-kva.example'],
    ['{"host":"My Printer._ipp._tcp.example"}', 'CNAME my printer._ipp._tcp.example'],
  ])('%s is answered with %s', async (value, record) => {
    await put('local/skydns/record', value)
    const answers = (['A', 'AAAA'] as const).flatMap((type) =>
      shown(ask('record.skydns.local', type).answers),
    )
    expect([...new Set(answers)]).toEqual([`record.skydns.local ${record}`])
  })

  test.each(
    [
      '10.0.0.5',
      'null',
      '{"host":"10.0.0.5"',
      '{"host":5}',
      '{"host":"10.0.0.5:80"}',
      '{"host":"10.0.0.256"}',
      '{"host":"fe80::1%eth0"}',
      '{"host":"a b.example"}',
      '{"host":"ü/a.example"}',
    ].map((value, i) => [value, `bad${i}`]),
  )('%s is ignored and reported once', async (value, name) => {
    logger.messages.length = 0
    await put(`local/skydns/${name}`, value)
    for (const type of ['A', 'AAAA', 'SRV'] as const) {
      expect(ask(`${name}.skydns.local`, type).answers).toEqual([])
    }
    expect(logger.messages).toEqual([expect.stringMatching(/^ignoring a DNS record/)])
  })
})

describe('other data centers', () => {
  /** The position key of an import, as it is written there. */
  async function putPositionKey(
    name: string,
    inStepAt: number,
    roundTripMs: number,
  ): Promise<void> {
    const sections = [{ from: '/skydns/', to: `quorate/services/${name}/` }]
    const value = JSON.stringify({ sections, position: { revision: 9 }, inStepAt, roundTripMs })
    await call('KV.Put', { key: Buffer.from(`quorate/import/${name}`), value: Buffer.from(value) })
  }

  async function copy(path: string, host: string): Promise<void> {
    const value = Buffer.from(JSON.stringify({ host, port: 1 }))
    await call('KV.Put', { key: Buffer.from(`quorate/services/${path}`), value })
  }

  test('another data center answers for a name whose instances are all disabled', async () => {
    await putPositionKey('far', wallMs, 80)
    await put('local/skydns/off/1', '{"host":"10.0.3.1"}')
    await copy('far/local/skydns/off/1', '10.9.3.1')
    wallMs += 1000
    const answers = (): string[] => shown(ask('off.skydns.local').answers)
    expect(answers()).toEqual(['off.skydns.local A 10.0.3.1'])
    await put('local/skydns/off/1.disabled', '{}')
    expect(answers()).toEqual(['off.skydns.local A 10.9.3.1'])
    const key = Buffer.from('quorate/services/far/local/skydns/off/1.disabled')
    await call('KV.Put', { key, value: Buffer.from('{}') })
    for (const name of ['off', '1.off']) expect(ask(`${name}.skydns.local`).rcode).toBe('NXDOMAIN')
  })

  test('remote services have qualified names and are the fallback for missing local ones', async () => {
    for (const [name, lagMs, roundTripMs] of [
      ['far', 0, 80],
      ['near', 0, 2],
      ['stale', 60_000, 1],
    ] as const) {
      await putPositionKey(name, wallMs - lagMs, roundTripMs)
      await copy(`${name}/local/skydns/job/one`, `10.9.${roundTripMs}.1`)
    }
    await copy('far/local/skydns/web/1', '10.9.80.2')
    await copy('far/local/skydns/front', 'web.skydns.local')
    wallMs += 1000
    const hosts = (name: string): string[] => shown(ask(`${name}.skydns.local`).answers)
    expect(hosts('job')).toEqual(['job.skydns.local A 10.9.2.1'])
    expect(hosts('job.far')).toEqual(['job.far.skydns.local A 10.9.80.1'])
    expect(hosts('front')).toEqual(['front.skydns.local A 10.9.80.2'])
    expect(ask('_front._tcp.far.skydns.local', 'SRV').answers).toMatchObject([
      { data: { target: 'web.far.skydns.local' } },
    ])
    expect(hosts('web')).toEqual(['web.skydns.local A 10.0.0.1', 'web.skydns.local A 10.0.0.2'])
    expect(ask('web.far.skydns.local', 'SRV')).toMatchObject({
      answers: [{ ttl: 30, data: { port: 1, target: '1.web.far.skydns.local' } }],
      additionals: [{ name: '1.web.far.skydns.local', data: '10.9.80.2' }],
    })
    expect(ask('job.none.skydns.local').rcode).toBe('NXDOMAIN')
    expect(hosts('1.web.here')).toEqual(['1.web.here.skydns.local A 10.0.0.1'])
    expect(ask('job.here.skydns.local').rcode).toBe('NXDOMAIN')
    await call('KV.DeleteRange', { key: Buffer.from('quorate/services/near/local/skydns/job/one') })
    expect(hosts('job')).toEqual(['job.skydns.local A 10.9.80.1'])
    await call('KV.DeleteRange', { key: Buffer.from('quorate/services/far/local/skydns/job/one') })
    expect(hosts('job')).toEqual(['job.skydns.local A 10.9.1.1'])
    await put('local/skydns/job/own', '{"host":"10.0.0.7"}')
    expect(hosts('job')).toEqual(['job.skydns.local A 10.0.0.7'])
  })
})

describe('the protocol', () => {
  const question = { name: 'many.skydns.local', type: 'A' } as const
  const edns = (udpPayloadSize: number, ednsVersion = 0): Packet => ({
    questions: [question],
    additionals: [
      {
        type: 'OPT',
        name: '.',
        udpPayloadSize,
        ednsVersion,
        extendedRcode: 0,
        flags: 0,
        flag_do: false,
        options: [],
      },
    ],
  })

  beforeAll(async () => {
    for (let i = 0; i < 250; i++) await put(`local/skydns/many/${i}`, `{"host":"10.1.0.${i}"}`)
  })

  test.each([
    ['without EDNS0', { questions: [question] }, 512],
    ['with little room', edns(600), 600],
    ['with more room than HAProxy advises', edns(60_000), 8192],
  ])('%s, an answer is truncated to fit', (_name, query: Packet, bytes) => {
    const answer = responder.respond(encode(query), 'udp') as Buffer
    expect(answer.length).toBeLessThanOrEqual(bytes)
    const { flag_tc: isCut, answers } = decode(answer)
    expect(isCut).toBe(true)
    expect(answer.length + encode({ answers: answers?.slice(0, 1) }).length - 12).toBeGreaterThan(
      bytes,
    )
  })

  test.each([
    [512, 0],
    [8192, 100],
  ])('%i bytes have room for %i of the 100 addresses of a target', async (bytes, count) => {
    for (let i = 0; i < 100; i++) await put(`local/skydns/big/${i}`, `{"host":"10.2.0.${i}"}`)
    await put('local/skydns/to-big', '{"host":"big.skydns.local","port":1}')
    const questions = [{ name: 'to-big.skydns.local', type: 'SRV' as const }]
    const { flag_tc: isCut, additionals = [] } = answerTo({ ...edns(bytes), questions })
    expect([isCut, additionals.filter(({ type }) => type === 'A').length]).toEqual([false, count])
  })

  test('a caching resolver gets 100 records in turn, with those of the best priority', async () => {
    await put('local/skydns/many/0', '{"host":"10.1.0.0","priority":1}')
    const additionals = [{ ...edns(1232).additionals![0]!, flags: DNSSEC_OK }]
    const query = { questions: [{ ...question, type: 'SRV' as const }], additionals }
    const seen = new Set<string>()
    for (let i = 0; i < 250; i++) {
      const { answers = [], ...rest } = answerTo(query, 'tcp')
      expect([answers.length, rest.flag_tc, rest.additionals?.length]).toEqual([100, false, 1])
      expect(answers[0]).toMatchObject({ data: { priority: 1 } })
      seen.add(JSON.stringify(answers[1]))
    }
    expect(seen.size).toBe(249)
  })

  test('an answer over TCP is not truncated', () => {
    const { flag_tc: isCut, answers } = answerTo(edns(512), 'tcp')
    expect([isCut, answers?.length]).toEqual([false, 250])
  })

  test('an unknown EDNS version gets BADVERS with the supported version', () => {
    const { additionals } = answerTo(edns(1232, 1))
    expect(additionals).toMatchObject([{ type: 'OPT', extendedRcode: 1, ednsVersion: 0 }])
  })

  test.each<[string, Packet, string]>([
    ['another zone', { questions: [{ name: 'example.com', type: 'A' }] }, 'REFUSED'],
    ['another class', { questions: [{ ...question, class: 'CH' }] }, 'REFUSED'],
    ['no question', {}, 'FORMERR'],
    ['two questions', { questions: [question, question] }, 'FORMERR'],
    ['a change', { flags: 5 << 11, questions: [question] }, 'NOTIMP'],
    ['an unknown type', { questions: [{ ...question, type: 'UNKNOWN_65' as 'A' }] }, 'NOERROR'],
  ])('a query with %s gets the right response code', (_name, query, rcode) => {
    expect(answerTo(query)).toMatchObject({ id: 7, type: 'response', rcode })
  })

  test('a reply leaves out a question whose name would not encode again', () => {
    const bytes = encode({ questions: [{ name: 'a'.repeat(63), type: 'A' }] })
    const reply = () => decode(responder.respond(bytes, 'udp') as Buffer)
    expect(reply().questions).toHaveLength(1)
    bytes[bytes.indexOf('a')] = 0x80
    expect(reply()).toMatchObject({ rcode: 'REFUSED', questions: [] })
  })

  test('a response is ignored', () => {
    const bytes = encode({ type: 'response', questions: [question] })
    expect(responder.respond(bytes, 'udp')).toBeUndefined()
  })

  test('arbitrary bytes get a valid response or none', () => {
    const header = Buffer.from([0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 1])
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), fc.boolean(), (bytes, hasHeader) => {
        const message = hasHeader ? Buffer.concat([header, bytes]) : Buffer.from(bytes)
        const answer = responder.respond(message, 'udp')
        if (Buffer.isBuffer(answer)) expect(decode(answer).flag_qr).toBe(true)
      }),
      { numRuns: 500 },
    )
  })
})
