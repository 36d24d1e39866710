/**
 * Traefik reads its routes from keys and follows every change, even while the cluster loses its
 * leader.
 */

import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, describe, expect, test } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { freePort } from '../support/processes/free-port.ts'
import { findProgram, isMissing, programOf, suiteName } from '../support/programs/programs.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { until } from '../support/until.ts'

const traefik = findProgram('traefik')

describe.skipIf(isMissing(traefik))(suiteName('Traefik', traefik), () => {
  const bed = new TestBed()
  afterAll(() => bed.cleanUp())

  test('Traefik serves the routes in the keys across a leader change', async (test) => {
    const cluster = await bed.startCluster({ test })
    const leader = await cluster.leader()
    const follower = cluster.other(leader)
    const put = async (name: string, value: string): Promise<void> => {
      const request = { key: Buffer.from(`traefik/http/${name}`), value: Buffer.from(value) }
      await until('a put', () => follower.ok('KV.Put', request))
    }
    const web = createServer((request, response) => response.end(`web has ${request.url}`))
    web.listen(0, '127.0.0.1')
    await once(web, 'listening')
    try {
      const { port } = web.address() as AddressInfo
      await put('services/web/loadbalancer/servers/0/url', `http://127.0.0.1:${port}`)
      await put('routers/web/service', 'web')
      await put('routers/web/rule', 'Path(`/one`)')

      const entrance = await freePort()
      const endpoints = cluster.members.map(({ endpoint }) => endpoint).join(',')
      const args = [
        `--entrypoints.web.address=127.0.0.1:${entrance}`,
        `--providers.etcd.endpoints=${endpoints}`,
        '--global.checknewversion=false',
        '--global.sendanonymoususage=false',
      ]
      bed.track(new Child(programOf(traefik).path, args))
      const serves = (path: string): Promise<string> =>
        until(`Traefik serves ${path}`, async () => {
          const response = await fetch(`http://127.0.0.1:${entrance}${path}`)
          return response.ok && response.text()
        })
      expect(await serves('/one')).toBe('web has /one')
      await put('routers/web/rule', 'Path(`/two`)')
      expect(await serves('/two')).toBe('web has /two')
      await leader.kill9()
      await put('routers/web/rule', 'Path(`/three`)')
      expect(await serves('/three')).toBe('web has /three')
    } finally {
      web.close()
    }
  })
})
