/**
 * Traefik reads its routes from keys and follows every change, even while the cluster loses its
 * leader.
 */

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { freePort } from '../support/processes/free-port.ts'
import { findProgram, isMissing, programOf, suiteName } from '../support/programs/programs.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { until } from '../support/until.ts'

const OFFLINE = ['--global.checknewversion=false', '--global.sendanonymoususage=false']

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
        ...OFFLINE,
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

  test('Traefik gets the lists and the empty maps of a file that was applied', async () => {
    const { endpoint } = await bed.startQuorate()
    const file = join(bed.temporaryDirectory(), 'routes.yaml')
    for (const urls of [
      '{url: "http://127.0.0.1:1"}, {url: "http://127.0.0.1:2"}',
      '{url: "http://127.0.0.1:3"}',
    ]) {
      const router = '{rule: "Path(`/`)", service: web, entryPoints: [traefik], tls: {}}'
      const service = `{loadBalancer: {servers: [${urls}]}}`
      writeFileSync(file, `http: {routers: {web: ${router}}, services: {web: ${service}}}`)
      const words = ['apply', 'traefik/', file, '--layout=traefik', '--yes']
      const { result, child } = await bed.runQuorate(words, { ETCDCTL_ENDPOINTS: endpoint })
      expect(result.code, child.output).toBe(0)
    }
    const api = `127.0.0.1:${await freePort()}`
    const args = [`--entrypoints.traefik.address=${api}`, `--providers.etcd.endpoints=${endpoint}`]
    bed.track(new Child(programOf(traefik).path, [...args, '--api.insecure', ...OFFLINE]))
    const shown = (path: string): Promise<unknown> =>
      until(path, async () => {
        const response = await fetch(`http://${api}/api/http/${path}/web@etcd`)
        return response.ok && response.json()
      })
    expect(await shown('routers')).toMatchObject({ tls: {}, entryPoints: ['traefik'] })
    expect(await shown('services')).toMatchObject({
      loadBalancer: { servers: [{ url: 'http://127.0.0.1:3' }] },
    })
  })
})
