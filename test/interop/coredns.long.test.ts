/**
 * CoreDNS's etcd plugin reads this server's keys, and both must give the same DNS answers for
 * random entries and questions, except where CoreDNS's answer is invalid or harmful:
 *
 * - The records of one name and type have one TTL, the lowest.
 * - Unequal weights are not percentages.
 * - A name with host names leads to the same hosts, but never by a CNAME beside other records.
 * - Without forwarders, a program gets a host outside the zone only if there is no address.
 * - A name with other names below it exists for every type.
 */

import { decode, encode, type RecordType } from 'dns-packet'
import fc from 'fast-check'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, isIP } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { DnsFrames, framed } from '../../src/discovery/dns/dns-frames.ts'
import type { ZoneRecord } from '../../src/discovery/dns/record-set.ts'
import { Child } from '../support/processes/child-process.ts'
import { freePort } from '../support/processes/free-port.ts'
import { GrpcClient } from '../support/clients/grpc-client.ts'
import { findGo } from '../support/programs/go.ts'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { until } from '../support/until.ts'
import { buildProgram } from './go-modules.ts'

/** conda-forge has only 1.8, which answers NXDOMAIN for a name that only lacks the type. */
const COREDNS = 'github.com/coredns/coredns@v1.14.7'
const BUILD_LIMIT_MS = 15 * 60_000
const go = findGo()

const ZONE = 'skydns.local'
const label = fc.constantFrom('a', 'b', 'c')
const labels = fc.array(label, { minLength: 1, maxLength: 3 })
const nameBelow = labels.map((parts) => [...parts, ZONE].join('.'))
const host = fc.oneof(
  fc.constantFrom('10.0.0.1', '10.0.0.2', 'fd00::1', 'www.example.com', ''),
  nameBelow,
)
const entry = fc
  .record({
    host,
    port: fc.constantFrom(0, 0, 80, 443),
    priority: fc.constantFrom(0, 5),
    weight: fc.constantFrom(0, 0, 0, 100, 1, 50),
    ttl: fc.constantFrom(0, 60),
    text: fc.constantFrom('', '', 'one', 'two'),
    mail: fc.constantFrom(false, false, true),
    targetstrip: fc.constantFrom(0, 0, 1),
    group: fc.constantFrom('', '', 'red', 'blue'),
  })
  .filter((one) => one.host !== '' || one.text !== '')
const entries = fc.array(fc.tuple(labels, entry), { minLength: 1, maxLength: 6 })
/** No name has more different answers than this. */
const TURNS = 6
const TYPES: readonly RecordType[] = ['A', 'AAAA', 'SRV', 'TXT', 'MX', 'PTR']

describe.skipIf(isMissing(go))(suiteName('CoreDNS’s etcd plugin', go), () => {
  const bed = new TestBed()
  let client: GrpcClient
  let ports: { readonly ours: number; readonly theirs: number }

  beforeAll(async () => {
    const program = buildProgram('coredns', COREDNS, bed.temporaryDirectory(), BUILD_LIMIT_MS)
    const [ours, theirs] = [await freePort(), await freePort()]
    ports = { ours, theirs }
    const server = await bed.startQuorate({
      args: [`--listen-dns-urls=dns://127.0.0.1:${ours}`],
    })
    client = new GrpcClient(server.endpoint)
    const file = join(bed.temporaryDirectory(), 'Corefile')
    const endpoint = `endpoint ${server.clientUrl}`
    writeFileSync(
      file,
      `${ZONE}:${theirs} {\n bind 127.0.0.1\n errors\n etcd {\n  ${endpoint}\n }\n}\n`,
    )
    bed.track(new Child(program, ['-conf', file]))
    await until('CoreDNS answers', () => ask(theirs, ZONE, 'SOA').then(() => true))
  }, BUILD_LIMIT_MS)
  afterAll(async () => {
    client.close()
    await bed.cleanUp()
  })

  test('gives the same answers as this server from the same keys', async () => {
    await fc.assert(
      fc.asyncProperty(entries, async (given) => {
        const everything = { key: Buffer.from('/'), range_end: Buffer.from('0') }
        await client.ok('KV.DeleteRange', everything)
        for (const [parts, value] of given) {
          const key = Buffer.from(`/skydns/local/skydns/${parts.join('/')}`)
          await client.ok('KV.Put', { key, value: Buffer.from(JSON.stringify(value)) })
        }
        const stored = new Map(given.map(([parts, value]) => [`${parts.join('/')}/`, value]))
        for (const path of ['a/', 'a/b/', 'c/']) {
          const name = `${path.split('/').toReversed().join('.').slice(1)}.${ZONE}`
          const below = [...stored].filter(([key]) => key.startsWith(path)).map(([, one]) => one)
          if (below.some((one) => one.text === '' && !isIP(one.host))) await compareHosts(name)
          else await compareAnswers(name, new Set(below.map((one) => one.weight || 100)).size <= 1)
        }
      }),
      { numRuns: 300 },
    )
  })

  async function compareAnswers(name: string, hasEqualWeights: boolean): Promise<void> {
    const texts = (records: readonly ZoneRecord[]): string[] =>
      unique(
        records.map((one) =>
          one.type === 'SRV' && !hasEqualWeights
            ? { ...one, data: { ...one.data, weight: 0 } }
            : one,
        ),
      )
    // CoreDNS gives a CNAME for an entry with a text, which would hide its TXT record.
    expect((await ask(ports.ours, name, 'CNAME')).answers).toEqual([])
    for (const type of TYPES) {
      const [ours, theirs] = [
        await ask(ports.ours, name, type),
        await ask(ports.theirs, name, type),
      ]
      const what = `${type} of ${name}`
      expect(texts(ours.answers), what).toEqual(texts(withLowestTtl(theirs.answers)))
      if (type !== 'PTR') expect(ours.rcode, what).toBe(theirs.rcode)
      // For MX, CoreDNS adds addresses of names that appear in no answer.
      if (type === 'MX') continue
      expect(texts(ours.additionals), what).toEqual(texts(withLowestTtl(theirs.additionals)))
    }
  }

  async function compareHosts(name: string): Promise<void> {
    for (const type of ['A', 'AAAA', 'SRV', 'MX'] as const) {
      const ours: ZoneRecord[] = []
      for (let i = 0; i < TURNS; i++) ours.push(...(await ask(ports.ours, name, type)).answers)
      const { answers: theirs } = await ask(ports.theirs, name, type)
      const what = `${type} of ${name}`
      const [alias] = (await ask(ports.ours, name, 'CNAME')).answers.filter(({ ttl }) => ttl !== 0)
      if (type === 'A' || type === 'AAAA') {
        const hosts = hostsIn(theirs)
        const addresses = hosts.filter((one) => isIP(one as string) !== 0)
        const expected = addresses.length > 0 ? addresses : hosts
        expect(unique(hostsIn(ours)), what).toEqual(unique(expected))
        if (alias) expect(ours[0]?.data, what).toEqual(theirs[0]?.data)
      } else if (!alias) expect(unique(ours.map(rankOf)), what).toEqual(unique(theirs.map(rankOf)))
    }
  }
})

interface Response {
  readonly rcode: string
  readonly answers: readonly ZoneRecord[]
  readonly additionals: readonly ZoneRecord[]
}

async function ask(port: number, name: string, type: RecordType): Promise<Response> {
  const socket = connect(port, '127.0.0.1')
  try {
    await once(socket, 'connect')
    const answer = new Promise<Buffer>((resolve, reject) => {
      const frames = new DnsFrames(resolve)
      socket.on('data', (chunk: Buffer) => frames.push(chunk))
      socket.on('error', reject)
    })
    socket.write(framed([encode({ id: 1, questions: [{ name, type }] })]))
    return decode(await answer) as unknown as Response
  } finally {
    socket.destroy()
  }
}

/** Order and duplicates have no meaning. */
function unique(items: readonly unknown[]): string[] {
  return [...new Set(items.map((one) => JSON.stringify(one)))].toSorted()
}

function withLowestTtl(records: readonly ZoneRecord[]): ZoneRecord[] {
  return records.map((one) => {
    const set = records.filter(({ name, type }) => name === one.name && type === one.type)
    return { ...one, ttl: Math.min(...set.map(({ ttl = 0 }) => ttl)) }
  })
}

/** Returns the addresses, and the names outside the zone. */
function hostsIn(records: readonly ZoneRecord[]): unknown[] {
  return records.map(({ data }) => data).filter((data) => !(data as string).endsWith(ZONE))
}

/** Leaves out the target, which differs if it is an alias. */
function rankOf(record: ZoneRecord): unknown {
  if (record.type === 'SRV') return [record.data.priority, record.data.port]
  return record.type === 'MX' ? record.data.preference : record
}
