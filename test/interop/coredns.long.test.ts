/**
 * CoreDNS's etcd plugin reads this server's keys, and both must give the same DNS answers for
 * random entries and questions.
 */

import { decode, encode, type Answer, type RecordType } from 'dns-packet'
import fc from 'fast-check'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { DnsFrames, framed } from '../../src/discovery/dns/dns-frames.ts'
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
    port: fc.constantFrom(0, 80, 443),
    priority: fc.constantFrom(0, 5),
    weight: fc.constantFrom(0, 1, 50),
    ttl: fc.constantFrom(0, 60),
    text: fc.constantFrom('', '', 'one', 'two'),
    mail: fc.boolean(),
    targetstrip: fc.constantFrom(0, 0, 1),
    group: fc.constantFrom('', '', 'red', 'blue'),
  })
  .filter((one) => one.host !== '' || one.text !== '')
const entries = fc.array(fc.tuple(labels, entry), { minLength: 1, maxLength: 6 })
const TYPES: readonly RecordType[] = ['A', 'AAAA', 'SRV', 'TXT', 'CNAME', 'MX', 'PTR']

describe.skipIf(isMissing(go))(suiteName('CoreDNS’s etcd plugin', go), () => {
  const bed = new TestBed()
  let client: GrpcClient
  let ports: readonly number[]

  beforeAll(async () => {
    const program = buildProgram('coredns', COREDNS, bed.temporaryDirectory(), BUILD_LIMIT_MS)
    const [ours, theirs] = [await freePort(), await freePort()]
    ports = [theirs, ours]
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
        for (const name of [`a.${ZONE}`, `b.a.${ZONE}`, `c.${ZONE}`]) {
          for (const type of TYPES) {
            const [theirs, ours] = await Promise.all(ports.map((port) => ask(port, name, type)))
            expect(ours, `${type} of ${name}`).toEqual(theirs)
          }
        }
      }),
      { numRuns: 60 },
    )
  })
})

async function ask(port: number, name: string, type: RecordType): Promise<object> {
  const socket = connect(port, '127.0.0.1')
  try {
    await once(socket, 'connect')
    const answer = new Promise<Buffer>((resolve, reject) => {
      const frames = new DnsFrames(resolve)
      socket.on('data', (chunk: Buffer) => frames.push(chunk))
      socket.on('error', reject)
    })
    socket.write(framed([encode({ id: 1, questions: [{ name, type }] })]))
    const { answers = [], additionals = [], ...rest } = decode(await answer)
    const { rcode } = rest as unknown as { readonly rcode: string }
    return {
      // CoreDNS returns NXDOMAIN for a name without an alias, even if there are names below it.
      rcode: type === 'CNAME' || type === 'PTR' ? answers.length > 0 : rcode,
      answers: unique(answers),
      // For MX, CoreDNS adds addresses of names that appear in no answer.
      additionals: type === 'MX' ? [] : unique(additionals),
    }
  } finally {
    socket.destroy()
  }
}

/** Order and duplicates have no meaning, and the TTL of an alias is ignored. */
function unique(answers: readonly Answer[]): string[] {
  const texts = answers.map((one) =>
    JSON.stringify(one.type === 'CNAME' ? { ...one, ttl: 0 } : one),
  )
  return [...new Set(texts)].toSorted()
}
