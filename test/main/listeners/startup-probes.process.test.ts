/** A member that waits for the others under --rejoin-after-loss still answers probes. */

import { request } from 'node:https'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { LIVEZ_CHECKS } from '../../../src/gateway/health.ts'
import { CertificateFolder } from '../../support/certificates.ts'
import { Child } from '../../support/processes/child-process.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { serverCommand } from '../../support/programs/programs.ts'
import { TestBed } from '../../support/processes/test-bed.ts'

const bed = new TestBed()
const certificates = new CertificateFolder()
let urls: Record<'client' | 'metrics' | 'secure', string>
let child: Child

beforeAll(async () => {
  const url = async (scheme = 'http'): Promise<string> =>
    `${scheme}://127.0.0.1:${await freePort()}`
  const peers = [await url(), await url(), await url()]
  urls = { client: await url(), metrics: await url(), secure: await url('https') }
  const flags = {
    name: 'm0',
    'data-dir': bed.temporaryDirectory(),
    'listen-client-urls': urls.client,
    'advertise-client-urls': urls.client,
    'listen-metrics-urls': `${urls.metrics},${urls.secure}`,
    'listen-peer-urls': peers[0],
    'initial-advertise-peer-urls': peers[0],
    'initial-cluster': peers.map((peer, i) => `m${i}=${peer}`).join(),
    'cert-file': certificates.certFile,
    'key-file': certificates.keyFile,
    'rejoin-after-loss': true,
  }
  const [node, ...program] = serverCommand()
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
  child = bed.track(new Child(node, [...program, ...args]))
  await child.waitForOutput(/opened the data directory/)
})
afterAll(async () => {
  await bed.cleanUp()
  certificates.remove()
})

test.each(['metrics', 'client'] as const)(
  'a waiting member is live on its %s URL',
  async (kind) => {
    const get = (path: string): Promise<Response> => fetch(`${urls[kind]}${path}`)
    for (const path of ['/livez', ...LIVEZ_CHECKS.map((check) => `/livez/${check}`)]) {
      expect(await (await get(path)).text()).toBe('ok\n')
    }
    expect(await (await get('/metrics')).text()).toMatch(/^etcd_server_has_leader 0$/m)
    expect((await get('/readyz')).status).toBe(503)
    expect((await get('/health?serializable=true')).status).toBe(503)
  },
)

test('a waiting member is live over TLS', async () => {
  const status = await new Promise((resolve, reject) => {
    const options = { ca: certificates.authority.cert }
    request(`${urls.secure}/livez`, options, (response) => resolve(response.resume().statusCode))
      .on('error', reject)
      .end()
  })
  expect(status).toBe(200)
})

test('a member that waits for long disconnects clients, so that they try another member', async () => {
  const put = fetch(`${urls.client}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}' })
  await expect(put).rejects.toThrow('fetch failed')
  expect(child.running).toBe(true)
})
