/** A disabled instance stays out of the answers of CoreDNS, and of the previous release. */

import { Resolver } from 'node:dns/promises'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { disableService, enableService, registerService } from '../../src/client.ts'
import { ttl } from '../client/library/support.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { Child } from '../support/processes/child-process.ts'
import { freePort } from '../support/processes/free-port.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { findProgram, isMissing, programOf, suiteName } from '../support/programs/programs.ts'
import { builtRelease, findRelease } from '../support/programs/releases.ts'

const [coredns, release] = [findProgram('coredns'), findRelease('0.11.0')]
const bed = new TestBed()
afterAll(() => bed.cleanUp())

/** Takes one of two instances out of rotation, restarts it, and puts it back. */
async function expectRotation(endpoints: string, dnsPort: number): Promise<void> {
  const resolver = new Resolver({ timeout: 5000 })
  resolver.setServers([`127.0.0.1:${dnsPort}`])
  const addresses = async () => (await resolver.resolve4('web.skydns.local')).toSorted()
  const web = { endpoints, timeoutMs: PATIENCE_MS, name: 'web' }
  const register = async (n: number) => {
    const one = await registerService({ ...web, id: `i${n}`, host: `10.0.0.${n}`, port: n, ttl })
    onTestFinished(() => one.close())
    return one
  }
  const [first] = [await register(1), await register(2)]
  await expect.poll(addresses).toEqual(['10.0.0.1', '10.0.0.2'])
  for (const id of ['i1', 'gone']) await disableService({ ...web, id, force: true })
  await expect.poll(addresses).toEqual(['10.0.0.2'])
  await first.close()
  await register(1)
  expect(await addresses()).toEqual(['10.0.0.2'])
  expect(await resolver.resolveSrv('web.skydns.local')).toMatchObject([{ port: 2 }])
  await enableService({ ...web, id: 'i1' })
  await expect.poll(addresses).toEqual(['10.0.0.1', '10.0.0.2'])
}

describe.skipIf(isMissing(coredns))(suiteName('CoreDNS', coredns), () => {
  test('leaves out a registered instance while it is disabled', async () => {
    const [server, port] = [await bed.startQuorate(), await freePort()]
    const file = join(bed.temporaryDirectory(), 'Corefile')
    const etcd = `etcd {\n  endpoint ${server.clientUrl}\n }`
    writeFileSync(file, `skydns.local:${port} {\n bind 127.0.0.1\n ${etcd}\n}\n`)
    bed.track(new Child(programOf(coredns).path, ['-conf', file]))
    await expectRotation(server.endpoint, port)
  })
})

describe.skipIf(isMissing(release))(suiteName('release 0.11.0', release), () => {
  test('leaves out an instance that this build has disabled', async () => {
    builtRelease('0.11.0')
    const [program, port] = [programOf(release).path, await freePort()]
    const args = [`--listen-dns-urls=dns://127.0.0.1:${port}`]
    await expectRotation((await bed.startQuorate({ program, args })).endpoint, port)
  }, 600_000)
})
