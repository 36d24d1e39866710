/** BIND and Unbound accept the registry's answers, and HAProxy shares requests by its weights. */

import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { GrpcClient } from '../support/clients/grpc-client.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { freePort } from '../support/processes/free-port.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { HAPROXY, startHaproxy } from '../support/programs/haproxy.ts'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import { BIND, startBind, startUnbound, UNBOUND } from '../support/programs/resolvers.ts'
import { until } from '../support/until.ts'

const ZONE = 'skydns.local'
/** The registry does not serve this zone. A second server does. */
const OUTSIDE = 'hosts.example'
const PROGRAMS = [BIND, UNBOUND, HAPROXY]

describe.skipIf(isMissing(...PROGRAMS))(suiteName('DNS clients', ...PROGRAMS), () => {
  const bed = new TestBed()
  const ports = { Quorate: 0, BIND: 0, Unbound: 0 }
  let client: GrpcClient

  async function put(path: string, entry: object, to = client): Promise<void> {
    const key = Buffer.from(`/skydns/${path}`)
    await to.ok('KV.Put', { key, value: Buffer.from(JSON.stringify(entry)) })
  }

  async function list(service: string, ...entries: object[]): Promise<void> {
    for (const [id, entry] of entries.entries()) await put(`local/skydns/${service}/${id}`, entry)
  }

  async function serve(zone: string, port: number): Promise<GrpcClient> {
    const args = [`--listen-dns-urls=dns://127.0.0.1:${port}`, `--dns-zones=${zone}`]
    return new GrpcClient((await bed.startQuorate({ args })).endpoint)
  }

  beforeAll(async () => {
    const zones = { [ZONE]: await freePort(), [OUTSIDE]: await freePort() }
    ports.Quorate = zones[ZONE]
    client = await serve(ZONE, zones[ZONE])
    const outside = await serve(OUTSIDE, zones[OUTSIDE])
    await put('example/hosts/a', { host: '10.0.1.1' }, outside)
    await put('example/hosts/b', { host: '10.0.1.2' }, outside)
    outside.close()
    await list('nodes', { host: '10.0.0.1' }, { host: '10.0.0.2' })
    await list('large', ...Array.from({ length: 101 }, (_, i) => ({ host: `10.0.2.${i}` })))
    ports.BIND = (await startBind(bed, zones)).port
    ports.Unbound = (await startUnbound(bed, zones)).port
  })
  afterAll(async () => {
    client.close()
    await bed.cleanUp()
  })

  describe.each(['BIND', 'Unbound'] as const)('%s', (program) => {
    /** Node's resolver caches answers, so each question gets a new one. */
    function resolver(): Resolver {
      const one = new Resolver({ timeout: PATIENCE_MS })
      one.setServers([`127.0.0.1:${ports[program]}`])
      return one
    }
    const addresses = async (name: string): Promise<string[]> =>
      (await resolver().resolve4(`${name}.${ZONE}`)).toSorted()
    const srvPorts = async (name: string): Promise<number[]> =>
      (await resolver().resolveSrv(`${name}.${ZONE}`))
        .map(({ port }) => port)
        .toSorted((a, b) => a - b)

    test('finds every instance among host names and addresses', async () => {
      const hosts = [`0.nodes.${ZONE}`, `1.nodes.${ZONE}`, '10.0.0.3']
      await list('mixed', ...hosts.map((host, port) => ({ host, port })))
      expect(await addresses('mixed')).toEqual(['10.0.0.1', '10.0.0.2', '10.0.0.3'])
      expect(await srvPorts('mixed')).toEqual([0, 1, 2])
    })

    test('finds the port of an instance with a host name after its address', async () => {
      await list('single', { host: `0.nodes.${ZONE}`, port: 80 })
      expect(await addresses('single')).toEqual(['10.0.0.1'])
      expect(await srvPorts('single')).toEqual([80])
    })

    test('reaches hosts outside the zone in turn, and their ports by the SRV name', async () => {
      const hosts = [`a.${OUTSIDE}`, `b.${OUTSIDE}`, '10.0.1.3']
      await list('away', ...hosts.map((host, port) => ({ host, port })))
      const seen = new Set<string>()
      while (seen.size < hosts.length) {
        await until('another instance comes first', async () => {
          const [first = ''] = await addresses('away')
          return !seen.has(first) && seen.add(first)
        })
        expect(await srvPorts('_away._tcp')).toEqual([0, 1, 2])
      }
    })

    test('answers for a service with more instances than BIND caches', async () => {
      expect(await addresses('large')).toHaveLength(100)
      expect(await srvPorts('_large._tcp')).toHaveLength(100)
    })

    test('caches a missing name for a second', async () => {
      const name = `late-${program.toLowerCase()}`
      await expect(addresses(name)).rejects.toMatchObject({ code: 'ENOTFOUND' })
      await list(name, { host: '10.0.0.9' })
      await until('it finds the name', () => addresses(name), 20_000)
    })
  })

  test.each(['Quorate', 'BIND', 'Unbound'] as const)(
    'HAProxy, asking %s, gives a canary of 5% one request in twenty',
    async (program) => {
      const service = `web-${program.toLowerCase()}`
      const [stable, canary] = [await startWeb('stable'), await startWeb('canary')]
      await put('local/skydns/here', { host: '127.0.0.1' })
      await list(
        service,
        { host: '127.0.0.1', port: stable, weight: 95 },
        { host: `here.${ZONE}`, port: canary, weight: 5 },
      )
      const name = `_${service}._tcp.${ZONE}`
      const haproxy = await startHaproxy(bed, { dnsPort: ports[program], name })
      await until('it has both', async () => Object.keys(await haproxy.weights()).length === 2)
      let count = 0
      for (let i = 0; i < 200; i++) {
        if ((await (await fetch(haproxy.url)).text()) === 'canary') count++
      }
      expect(count).toBeGreaterThanOrEqual(8)
      expect(count).toBeLessThanOrEqual(12)
      await haproxy.child.stop()
    },
  )
})

/** Starts a web server that responds with its name, and returns its port. */
async function startWeb(name: string): Promise<number> {
  const web = createServer((_, response) => response.end(name)).listen(0, '127.0.0.1')
  onTestFinished(() => void web.close())
  await once(web, 'listening')
  return (web.address() as AddressInfo).port
}
