/** --standby-of, on members in this process. */

import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startCluster, startServer, type Server, type ServerOptions } from '../../src/embed.ts'
import { runInProcess } from '../cli/in-process.ts'
import { CertificateFolder } from '../support/certificates.ts'
import { freePort } from '../support/free-port.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { until } from '../support/until.ts'
import { clientOf, hashOf, portsOf, put, stoppedWithTest, type Reachable } from './sides.ts'

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-test-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

function start(options: ServerOptions): Promise<Server> {
  return stoppedWithTest(startServer(options))
}

async function run(line: string, { endpoints }: Reachable): Promise<string> {
  const ended = await runInProcess([...line.split(' '), '--endpoints', endpoints.join()])
  return `${ended.code} ${ended.stdout.toString()}${ended.stderr}`
}

async function page({ endpoints }: Reachable, path: string): Promise<string> {
  const response = await fetch(endpoints[0] + path)
  return `${response.status} ${await response.text()}`
}

async function expectEqual(standby: Reachable, source: Reachable): Promise<void> {
  const [to, expected] = [clientOf(standby), await hashOf(clientOf(source))]
  await expect.poll(() => hashOf(to), { timeout: PATIENCE_MS }).toEqual(expected)
}

async function pair() {
  const source = await start({})
  const from = clientOf(source)
  await put(from, 'a')
  const options = { standbyOf: source.endpoints, dataDir: newFolder() }
  return { source, from, options, standby: await start(options) }
}

test('three empty members follow, outlast a lost leader and its volume, and take over', async () => {
  const source = await start({})
  const from = clientOf(source)
  await from.ok('Lease.LeaseGrant', { ID: 1, TTL: 600 })
  await put(from, 'a', 1)
  const urls = [1, 2, 3].map(async () => `http://127.0.0.1:${await freePort()}`)
  const settings = (await Promise.all(urls)).map((url, i, all) => ({
    ...{ name: `s${i}`, dataDir: newFolder(), standbyOf: source.endpoints },
    ...{ listenPeerUrls: url, initialAdvertisePeerUrls: url },
    ...{ initialCluster: all.map((one, j) => `s${j}=${one}`), heartbeatInterval: 20 },
    electionTimeout: 200,
  }))
  const members = await Promise.all(settings.map(start))
  const allVote = (): Promise<unknown> =>
    until('three members vote', async () => {
      const listed = await clientOf(members[1]!).ok('Cluster.MemberList', {})
      return listed['members'].filter((one: { isLearner: boolean }) => !one.isLearner).length === 3
    })
  await allVote()
  await members[0]!.stop()
  rmSync(settings[0]!.dataDir, { recursive: true })
  await put(from, 'b')
  await expectEqual(members[1]!, source)
  members[0] = await start(settings[0]!)
  await allVote()
  await put(from, 'c')
  for (const member of members) {
    await expectEqual(member, source)
    expect(await page(member, '/readyz?verbose')).toMatch(/^200 .*\[\+\]standby ok/s)
    expect(await page(member, '/metrics')).toContain('\nquorate_standby_healthy 1\n')
  }

  expect(await run('promote', members[2]!)).toMatch(/^0 promoted at revision 4 .*stale reads/s)
  expect(await run('promote --abort', members[1]!)).toMatch(/^1 .* must stay fenced/)
  expect(await run('promote --release-leases', members[0])).toMatch(/^1 .* still running/)
  await source.stop()
  expect(await run('promote --release-leases', members[0])).toMatch(/^0 released the leases/)
  await members[1]!.stop()
  rmSync(settings[1]!.dataDir, { recursive: true })
  members[1] = await start(settings[1]!)
  await allVote()
  expect(await put(clientOf(members[1]), 'd')).toMatchObject({ header: { revision: '5' } })
  expect(await page(members[1], '/metrics')).not.toMatch(/^quorate_standby/m)
})

test('a lone member restarts with the same flags, on an empty volume and after a promotion', async () => {
  const { source, from, options, standby } = await pair()
  await standby.stop()
  rmSync(options.dataDir, { recursive: true })
  await put(from, 'b')
  const again = await start(options)
  await expectEqual(again, source)
  expect(await run('put c d', again)).toMatch(/^1 .* read-only standby/)
  expect(await run('promote', again)).toMatch(/^0 promoted/)
  await again.stop()
  expect(await run('put c d', await start(options))).toBe('0 OK\n')
  expect(readdirSync(options.dataDir)).toEqual(['member'])
})

test('an empty member waits instead of copying a source that is fenced', async () => {
  const { source, options, standby } = await pair()
  const { source: side } = portsOf(source, standby)
  await side.setFence('fe00000000000001', true)
  const [dataDir, log] = [newFolder(), join(newFolder(), 'log')]
  const starting = start({ ...options, dataDir, logOutputs: log })
  await until('it waits', () => readFileSync(log, 'utf8').includes('source is fenced'))
  expect(readdirSync(dataDir)).toEqual([])
  await side.setFence('fe00000000000001', false)
  await expectEqual(await starting, source)
})

test('refuses a cluster that was never a standby, and settings that cannot work', async () => {
  const dataDir = newFolder()
  await (await startServer({ dataDir })).stop()
  const standbyOf = `127.0.0.1:${await freePort()}`
  const refusals: [ServerOptions, RegExp][] = [
    [{ dataDir }, /accepts writes, and cannot become a standby/],
    [{}, /set dataDir/],
    [{ dataDir, standbyUser: 'root' }, /login needs both parts/],
    [{ dataDir, standbyCert: 'cert.pem' }, /must be used together/],
    [{ dataDir, standbyCacert: join(dataDir, 'none') }, /cannot connect to --standby-of/],
    [{ dataDir, backupTo: dataDir, restoreIfEmpty: true }, /choose one/],
  ]
  for (const [options, message] of refusals) {
    await expect(start({ ...options, standbyOf })).rejects.toThrow(message)
  }
  await expect(startCluster(3, { standbyOf })).rejects.toThrow(/needs startServer/)
})

test("promotes with the member's certificates, which the command lacks", async () => {
  const files = new CertificateFolder()
  onTestFinished(() => files.remove())
  const { caFile, certFile, keyFile, client } = files
  const source = await start({ certFile, keyFile, trustedCaFile: caFile, clientCertAuth: true })
  const tls = {
    standbyCacert: caFile,
    standbyCert: files.write('client.pem', client.cert),
    standbyKey: files.write('client-key.pem', client.key),
  }
  const standby = await start({ standbyOf: source.endpoints, dataDir: newFolder(), ...tls })
  expect(await run('promote', standby)).toMatch(/^0 promoted at revision 1/)
})

test('a break shows everywhere, also after a restart', async () => {
  const { source, from, options, standby } = await pair()
  await standby.stop()
  await put(from, 'b')
  await from.ok('KV.Compact', { revision: 3 })
  const overtaken = await start(options)
  await until('it knows', async () => (await page(overtaken, '/readyz')).startsWith('503'))
  await Promise.all([overtaken.stop(), source.stop()])
  const again = await start(options)
  const reason = 'standby is broken: the source has compacted'
  for (const path of ['/readyz', '/health']) {
    expect(await page(again, path)).toMatch(new RegExp(`^503 .*${reason}`, 's'))
    expect(await page(again, `${path}?exclude=standby`)).toMatch(/^200/)
  }
  expect(await page(again, '/health?serializable=true')).toMatch(/^200/)
  expect(await page(again, '/metrics')).toMatch(/standby_broken 1\n.*standby_lag_revisions 1\n/s)
  for (const line of ['health', 'endpoint health', 'doctor']) {
    expect(await run(line, again)).toMatch(new RegExp(`^[14] .*${reason}`, 's'))
  }
  expect(await run('promote --force --lock-ttl 0s', again)).toMatch(
    new RegExp(`^0 promoted with .* ago, and lacks at least 1 revision\nthe ${reason}`, 's'),
  )
  expect(await page(again, '/readyz')).toBe('200 ok\n')
})
