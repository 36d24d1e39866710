/** Runs the commands of docs/standby.md as written. */

import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest'
import { commandsIn, Shell } from '../docs/shell.ts'
import { freePort } from '../support/free-port.ts'
import type { GrpcClient, Message } from '../support/grpc-client.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { findEtcd, isMissing, suiteName } from '../support/programs.ts'
import { READY, TestBed } from '../support/test-bed.ts'
import { until } from '../support/until.ts'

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
  it('sets up a standby, and moves from etcd with every revision', async () => {
    const source = await shell.startServer('etcd --data-dir source.etcd', SOURCE)
    const [from, to] = [shell.client(SOURCE), shell.client()]
    await from.ok('Lease.LeaseGrant', { ID: 7, TTL: 1000 })
    await put(from, 'before', 7)
    const [create = '', server = '', follow = ''] = commandsIn(PAGE, 'Set up a standby')
    await shell.run([create, server])
    const follower = shell.start(follow)
    await follower.waitForOutput(/hashes are equal/)
    const metrics = await fetch(shell.here('http://127.0.0.1:9379/metrics'))
    expect(await metrics.text()).toContain('quorate_standby_lag_revisions 0\n')
    const last = await put(from, 'after')

    await shell.run(commandsIn(PAGE, 'Move from etcd'))
    expect(await from.call('KV.Put', { key: Buffer.of(1) })).toMatchObject({ ok: false })
    expect(await put(to, 'new', 7)).toBe(last + 1)
    expect(await follower.waitForExit()).toMatchObject({ code: 0 })
    await source.kill9()
    await shell.run(commandsIn(PAGE, 'Move from etcd', 1))
    expect(await to.ok('Maintenance.Status', {})).toMatchObject({ errors: [] })
    for (const client of [from, to]) client.close()
  })
})

it('sets up three members, which take over when the region is gone', async () => {
  const source = await shell.startServer('quorate --data-dir source.etcd', SOURCE)
  const [from, to] = [shell.client(SOURCE), shell.client(3)]
  await put(from, 'before')
  const [variable = '', ...commands] = commandsIn(PAGE, 'Three members')
  const [create = '', first = '', second = '', third = '', follow = ''] = commands.map((command) =>
    command.replace('$CLUSTER', variable.replace('CLUSTER=', '')),
  )
  await shell.run([create])
  const members = [shell.start(first)]
  await members[0]!.waitForOutput(/starting member/)
  members.push(shell.start(second, 2), shell.start(third, 3))
  await Promise.all(members.map((member) => member.waitForOutput(READY)))
  const killed = shell.start(follow)
  await killed.waitForOutput(/at revision/)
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
