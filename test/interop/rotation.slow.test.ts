/** Programs that do not know the mark of a disabled instance skip it, as the manual says. */

import { execFileSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { disableService } from '../../src/client.ts'
import { open } from '../client/library/support.ts'
import { PATIENCE_MS, PATIENT_FLAGS } from '../support/patience.ts'
import { Child } from '../support/processes/child-process.ts'
import { freePort } from '../support/processes/free-port.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { findProgram, isMissing, programOf, suiteName } from '../support/programs/programs.ts'
import { builtRelease, findRelease } from '../support/programs/releases.ts'
import { until } from '../support/until.ts'

const [coredns, release] = [findProgram('coredns'), findRelease('0.10.0')]
const bed = new TestBed()
afterAll(() => bed.cleanUp())

/** Stores two instances of web, and disables one of them and one that is not registered. */
async function plant(endpoints: string): Promise<void> {
  const db = await open({ endpoints, namespace: '/skydns/local/skydns/web/' })
  for (const port of [1, 2]) await db.put(`i${port}`, `{"host":"10.0.0.${port}","port":${port}}`)
  for (const id of ['i1', 'gone']) {
    await disableService({ endpoints, timeoutMs: PATIENCE_MS, name: 'web', id, force: true })
  }
}

async function expectBothInstances(dnsPort: number): Promise<void> {
  const resolver = new Resolver({ timeout: 5000 })
  resolver.setServers([`127.0.0.1:${dnsPort}`])
  const name = 'web.skydns.local'
  await until('DNS answers', () => resolver.resolve4(name).then(() => true))
  expect((await resolver.resolve4(name)).toSorted()).toEqual(['10.0.0.1', '10.0.0.2'])
  expect((await resolver.resolveSrv(name)).map((one) => one.name).toSorted()).toEqual([
    `i1.${name}`,
    `i2.${name}`,
  ])
  expect(await resolver.resolve4(`i1.${name}`)).toEqual(['10.0.0.1'])
  expect(await resolver.resolveTxt(name).catch(() => [])).toEqual([])
}

describe.skipIf(isMissing(coredns))(suiteName('CoreDNS', coredns), () => {
  test('skips the marks, and still serves a disabled instance', async () => {
    const [server, port] = [await bed.startQuorate(), await freePort()]
    await plant(server.endpoint)
    const file = join(bed.temporaryDirectory(), 'Corefile')
    const etcd = `etcd {\n  endpoint ${server.clientUrl}\n }`
    writeFileSync(file, `skydns.local:${port} {\n bind 127.0.0.1\n ${etcd}\n}\n`)
    bed.track(new Child(programOf(coredns).path, ['-conf', file]))
    await expectBothInstances(port)
  })
})

describe.skipIf(isMissing(release))(suiteName('release 0.10.0', release), () => {
  test('skips the marks, and still serves a disabled instance', async () => {
    builtRelease('0.10.0')
    const [program, port] = [programOf(release).path, await freePort()]
    const args = [`--listen-dns-urls=dns://127.0.0.1:${port}`]
    const server = await bed.startQuorate({ program, args })
    await plant(server.endpoint)
    await expectBothInstances(port)
    const list = [program, 'service', 'list', '--endpoints', server.endpoint, ...PATIENT_FLAGS]
    expect(String(execFileSync(process.execPath, list))).toBe(
      'web/i1 10.0.0.1:1\nweb/i2 10.0.0.2:2\n',
    )
    const response = await fetch(`${server.clientUrl}/services`)
    expect(await response.json()).toMatchObject({ instances: [{ id: 'i1' }, { id: 'i2' }] })
  }, 600_000)
})
