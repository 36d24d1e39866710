/**
 * Runs the commands of docs/standby.md, and those for a standby in docs/migration.md, as written.
 */

import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest'
import { sectionOf } from '../../docs/pages.ts'
import { commandsIn, Shell } from '../../docs/shell.ts'
import { freePort } from '../../support/processes/free-port.ts'
import type { GrpcClient, Message } from '../../support/clients/grpc-client.ts'
import { PATIENCE_MS } from '../../support/patience.ts'
import { findEtcd, isMissing, suiteName } from '../../support/programs/programs.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { until } from '../../support/until.ts'

const PAGE = 'docs/standby.md'
const SOURCE = 9
const etcd = findEtcd()

const bed = new TestBed()
let shell: Shell
let number = 100
beforeEach(async () => {
  const ports = { 2379: await freePort(), 2380: await freePort(), 9379: await freePort() }
  shell = new Shell(bed, number++, ports)
})
afterEach(() => bed.killAll())
afterAll(() => bed.cleanUp())

async function put(client: GrpcClient, key: string, lease = 0): Promise<number> {
  return Number((await client.ok('KV.Put', { key: Buffer.from(key), lease }))['header'].revision)
}

async function has(client: GrpcClient, key: string): Promise<boolean> {
  return (await client.ok('KV.Range', { key: Buffer.from(key) }))['count'] === '1'
}

describe.skipIf(isMissing(etcd))(suiteName('with etcd', etcd), () => {
  it('moves from etcd in four steps, with every revision and user', async () => {
    const source = await shell.startServer('etcd --data-dir source.etcd', SOURCE)
    const [from, to] = [shell.client(SOURCE), shell.client()]
    await from.ok('Lease.LeaseGrant', { ID: 7, TTL: 1000 })
    await from.ok('Auth.UserAdd', { name: 'ann', options: { no_password: true } })
    await put(from, 'before', 7)
    await shell.run(commandsIn(PAGE, 'Set up a standby'))
    await from.ok('Auth.RoleAdd', { name: 'reader' })
    const last = await put(from, 'after')

    await shell.run(commandsIn(PAGE, 'Move from etcd'))
    expect(await from.call('KV.Put', { key: Buffer.of(1) })).toMatchObject({ ok: false })
    expect(sectionOf(PAGE, 'Move from etcd')).toMatch(/^3\. Stop all members of etcd .* and then/m)
    await source.kill9()
    expect(await put(to, 'new', 7)).toBe(last + 1)
    await shell.run(commandsIn(PAGE, 'Move from etcd', 1))
    expect(await to.ok('Maintenance.Status', {})).toMatchObject({ errors: [] })
    expect(await to.ok('Auth.RoleList', {})).toMatchObject({ roles: ['reader'] })
    for (const client of [from, to]) client.close()
  })
})

it('follows from a separate process, and takes over when the region is gone', async () => {
  const source = await shell.startServer('quorate --data-dir source.etcd', SOURCE)
  const [from, to] = [shell.client(SOURCE), shell.client()]
  await put(from, 'before')
  const [create = '', server = '', follow = ''] = commandsIn(
    'docs/migration.md',
    'Follow etcd from a separate process',
  )
  await shell.run([create, server])
  const killed = shell.start(follow)
  await killed.waitForOutput(/hashes are equal/)
  const metrics = await fetch(shell.here('http://127.0.0.1:9379/metrics'))
  expect(await metrics.text()).toContain('quorate_standby_lag_revisions 0\n')
  await Promise.all([put(from, 'during'), killed.kill9()])
  const last = await put(from, 'after')
  const follower = shell.start(follow)
  await until('the last put arrives', () => has(to, 'after'))
  const watch = to.longStream('Watch.Watch', PATIENCE_MS, { create_request: { key: Buffer.of(1) } })
  await watch.next()

  await source.kill9()
  await shell.run(commandsIn(PAGE, 'The region is gone'))
  const bumped = last + 1_000_000_000
  expect(((await watch.next()) as Message)['compact_revision']).toBe(String(bumped))
  expect(await put(to, 'new')).toBe(bumped + 1)
  for (const key of ['before', 'during']) expect(await has(to, key)).toBe(true)
  expect(await follower.waitForExit()).toMatchObject({ code: 0 })
  watch.cancel()
  for (const client of [from, to]) client.close()
})
