/** Steps from posted runbooks, on real processes. operator-laws.ts combines them at random. */

import { spawnSync } from 'node:child_process'
import { chownSync, lstatSync, mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { checkFreeSpace } from '../../../src/storage/free-space.ts'
import { Child } from '../../support/processes/child-process.ts'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import {
  findEtcd,
  isMissing,
  programOf,
  serverCommand,
  suiteName,
} from '../../support/programs/programs.ts'
import { serverArguments, TestBed, type RunningServer } from '../../support/processes/test-bed.ts'
import { AS_NOBODY, Machine, NOBODY, run } from './machine.ts'

const etcd = findEtcd()
const bed = new TestBed()
afterAll(() => bed.cleanUp())

let source: RunningServer
let snapshot: string
beforeAll(async () => {
  source = await bed.startQuorate()
  snapshot = join(bed.temporaryDirectory(), 'snapshot.db')
  expect((await save(snapshot)).result.code).toBe(0)
})

function save(path: string): ReturnType<TestBed['runQuorate']> {
  return bed.runQuorate(['--endpoints', source.endpoint, 'snapshot', 'save', path])
}

it('a copy with --wal-dir inside it keeps its writes when the original is removed', async () => {
  const machine = new Machine(bed)
  const [d, e] = [machine.newPath('d'), machine.newPath('e')]
  const { keys } = await machine.start({ dataDir: d, walDir: join(d, 'wal'), keys: [] })
  run('cp', '-a', d, e)
  const copy = await machine.start({ dataDir: e, walDir: join(e, 'wal'), keys }, { isKilled: true })
  rmSync(d, { recursive: true })
  await machine.start(copy)
})

it('the server logs the real paths of its data', async () => {
  const { folder } = new Machine(bed)
  symlinkSync(folder, join(folder, 'link'))
  const args = ['--wal-dir', join(folder, 'link', 'wal')]
  const server = await bed.startQuorate({ dataDirectory: join(folder, 'link', 'data'), args })
  await server.kill9()
  expect(server.child.output).toContain(`"path":"${folder}/data","log":"${folder}/wal/log-`)
})

it("scripts that look for etcd's files see a member, and cannot copy a false backup", () => {
  const passes = (script: string): boolean =>
    spawnSync('sh', ['-c', script], { cwd: source.dataDirectory }).status === 0
  expect(passes('[ -d member/wal ] && [ -e member/snap/db ] && ls member/wal/*.wal')).toBe(true)
  expect(passes('cp member/snap/db ../backup.db')).toBe(false)
})

it.skipIf(isMissing(etcd))(suiteName('etcd does not start empty on a member', etcd), async () => {
  const server = await bed.startQuorate()
  await server.stop()
  const { args } = await serverArguments(server.dataDirectory)
  const child = bed.track(new Child(programOf(etcd).path, args))
  expect((await child.waitForExit()).code).not.toBe(0)
  expect(child.output).toContain('member/snap/db')
  await (await bed.startQuorate({ dataDirectory: server.dataDirectory })).kill9()
})

it('snapshot save refuses a pipe and a link to one, and replaces a file', async () => {
  const folder = bed.temporaryDirectory()
  const [pipe, link] = [join(folder, 'pipe'), join(folder, 'link')]
  run('mkfifo', pipe)
  symlinkSync(pipe, link)
  for (const path of [pipe, link]) {
    const { result, child } = await save(path)
    expect([result.code, child.stderr]).toEqual([1, expect.stringContaining('name a regular file')])
  }
  expect([lstatSync(pipe).isFIFO(), lstatSync(link).isSymbolicLink()]).toEqual([true, true])
  expect((await save(snapshot)).result.code).toBe(0)
})

it('defrag frees the space of a compaction that has only just begun', async () => {
  const client = new GrpcClient(source.endpoint)
  onTestFinished(() => client.close())
  const value = Buffer.alloc(4000)
  const puts = Array.from({ length: 100 }, (_, i) => ({
    request_put: { key: Buffer.from(`key-${i}`), value },
  }))
  for (let i = 0; i < 30; i++) await client.ok('KV.Txn', { success: puts })
  await client.ok('KV.Compact', { revision: 31 })
  await client.ok('Maintenance.Defragment', {})
  expect(Number((await client.ok('Maintenance.Status', {}))['dbSize'])).toBeLessThan(2_000_000)
})

it('the peer port serves the member list and the versions', async () => {
  const textAt = async (url: string): Promise<string> => (await fetch(url)).text()
  expect(await textAt(`${source.peerUrl}/version`)).toBe(
    await textAt(`${source.clientUrl}/version`),
  )
  expect(await textAt(`${source.peerUrl}/members`)).toBe(
    `[{"id":10276657743932975437,"peerURLs":["http://localhost:2380"],"name":"default","clientURLs":["${source.clientUrl}"]}]\n`,
  )
})

describe.skipIf(spawnSync('env', [...AS_NOBODY, 'true']).status !== 0)('as root', () => {
  it("a restore takes the folder's owner", async () => {
    const machine = new Machine(bed)
    chownSync(machine.folder, Number(NOBODY), Number(NOBODY))
    const [dataDir, walDir] = [join(machine.newPath('lib'), 'data'), machine.newPath('wal')]
    run(...serverCommand(), 'restore', snapshot, '--data-dir', dataDir, '--wal-dir', walDir)
    const names = readdirSync(machine.folder, { recursive: true, encoding: 'utf8' })
    expect(names.filter((name) => lstatSync(join(machine.folder, name)).uid === 0)).toEqual([])
    machine.runsAsNobody = true
    await machine.start({ dataDir, walDir, keys: [] })
  })

  // LevelDB looks for a database with access(2), which ignores the capabilities of a process.
  it('a database that LevelDB cannot see is not replaced with an empty one', async () => {
    const machine = new Machine(bed)
    const hidden = machine.newPath('hidden')
    mkdirSync(hidden, { mode: 0o700 })
    const site = { dataDir: join(hidden, 'data'), walDir: undefined, keys: [] }
    run(...serverCommand(), 'restore', snapshot, '--data-dir', site.dataDir)
    run('chown', '-R', NOBODY, site.dataDir)
    const command = [...AS_NOBODY.filter((arg) => !arg.includes('securebits')), ...serverCommand()]
    const { args } = await serverArguments(site.dataDir)
    const child = bed.track(new Child('env', [...command, ...args]))
    await child.waitForOutput(/is not writable|ready to serve/)
    expect(child.output).toContain('is not writable')
    await machine.start(site)
  })

  it('a file system that reports no size does not count as full, and can hold the member', async ({
    skip,
  }) => {
    const machine = new Machine(bed)
    const dataDir = machine.newPath('data')
    const member = join(dataDir, 'member')
    mkdirSync(member, { recursive: true })
    if (spawnSync('mount', ['-t', 'ramfs', 'ramfs', member]).status !== 0) skip('cannot mount')
    onTestFinished(() => run('umount', '--lazy', member))
    await expect(checkFreeSpace(member, 1000)).resolves.toBeUndefined()
    await machine.start({ dataDir, walDir: undefined, keys: [] })
  })
})
