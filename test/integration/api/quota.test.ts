/**
 * The NOSPACE alarm is raised by a write over the quota, survives a restart, and is disarmed by
 * hand.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Etcdctl } from '../../support/programs/etcdctl.ts'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import type { CallResult, Message } from '../../support/clients/grpc-client.ts'
import { findEtcdctl, isMissing, programOf, suiteName } from '../../support/programs/programs.ts'
import type { RunningServer } from '../../support/processes/test-bed.ts'
import { DEFAULT_MEMBER_ID } from '../../support/members/default-ids.ts'
import { TestBed } from '../../support/processes/test-bed.ts'

const QUOTA_BYTES = 1_000_000
const MEMBER_ID = BigInt(`0x${DEFAULT_MEMBER_ID}`).toString()
const NO_SPACE = {
  ok: false,
  code: 8,
  message: 'etcdserver: mvcc: database space exceeded',
}
const ALARM = { memberID: MEMBER_ID, alarm: 'NOSPACE' }
const key = Buffer.from('key')
const put = (bytes: number): Message => ({ key, value: Buffer.alloc(bytes, 0x61) })
const etcdctl = findEtcdctl()

// The tests run in order, and each starts from the state that the previous one left.
describe('a member whose quota is used up', () => {
  const bed = new TestBed()
  const args = ['--quota-backend-bytes', String(QUOTA_BYTES)]
  let node: RunningServer
  let client: GrpcClient

  beforeAll(async () => {
    node = await bed.startQuorate({ args })
    client = new GrpcClient(node.endpoint)
  })
  afterAll(async () => {
    client.close()
    await bed.cleanUp()
  })

  async function health(query = ''): Promise<[number, unknown]> {
    const response = await fetch(`${node.clientUrl}/health${query}`)
    return [response.status, await response.json()]
  }

  it('Status shows the quota', async () => {
    const { dbSizeQuota } = await client.ok('Maintenance.Status', {})
    expect(dbSizeQuota).toBe(String(QUOTA_BYTES))
  })

  it('the first put over the quota is refused and raises the alarm', async () => {
    let last: CallResult = { ok: true, response: {} }
    let accepted = 0
    while (last.ok && accepted < 100) {
      last = await client.call('KV.Put', put(50_000))
      if (last.ok) accepted++
    }
    expect(last).toEqual(NO_SPACE)
    expect(accepted).toBeGreaterThanOrEqual(5)
    expect(accepted).toBeLessThanOrEqual(60)
    expect((await client.ok('Maintenance.Alarm', {}))['alarms']).toEqual([ALARM])
  })

  it('even a small put and any transaction with a put is refused; nothing is written', async () => {
    const before = (await client.ok('KV.Range', { key }))['header'].revision
    expect(await client.call('KV.Put', put(1))).toEqual(NO_SPACE)
    const withPut = { success: [{ request_range: { key } }, { request_put: put(1) }] }
    expect(await client.call('KV.Txn', withPut)).toEqual(NO_SPACE)
    const nested = { success: [{ request_txn: withPut }] }
    expect(await client.call('KV.Txn', nested)).toEqual(NO_SPACE)
    expect((await client.ok('KV.Range', { key }))['header'].revision).toBe(before)
  })

  it('Status and the health check report the alarm', async () => {
    const { errors } = await client.ok('Maintenance.Status', {})
    expect(errors).toContain(`memberID:${MEMBER_ID} alarm:NOSPACE `)
    expect(await health()).toEqual([503, { health: 'false', reason: 'ALARM NOSPACE' }])
    expect(await health('?exclude=NOSPACE')).toEqual([200, { health: 'true', reason: '' }])
    expect(await client.ok('Maintenance.Alarm', { alarm: 'CORRUPT' })).toMatchObject({ alarms: [] })
  })

  it.skipIf(isMissing(etcdctl))(suiteName('etcdctl lists the alarm', etcdctl), async () => {
    const { stdout } = await new Etcdctl(programOf(etcdctl), node.endpoint).run(['alarm', 'list'])
    // etcdctl 3.7 may print two spaces between the fields.
    expect(stdout.toString().trim()).toMatch(RegExp(`^memberID:${MEMBER_ID} {1,2}alarm:NOSPACE$`))
  })

  it('the alarm is still there after a restart', async () => {
    client.close()
    await node.stop()
    node = await bed.startQuorate({ args, dataDirectory: node.dataDirectory })
    client = new GrpcClient(node.endpoint)
    expect((await client.ok('Maintenance.Alarm', {}))['alarms']).toEqual([ALARM])
    expect(await client.call('KV.Put', put(1))).toEqual(NO_SPACE)
  })

  it('reads, deletes, transactions without puts and compaction still work', async () => {
    const { count } = await client.ok('KV.Range', { key })
    expect(count).toBe('1')
    await client.ok('KV.Txn', { success: [{ request_delete_range: { key: Buffer.from('x') } }] })
    const { deleted, header } = await client.ok('KV.DeleteRange', { key })
    expect(deleted).toBe('1')
    await client.ok('KV.Compact', { revision: header.revision, physical: true })
  })

  it('freeing space does not clear the alarm, but disarming does', async () => {
    await client.ok('Maintenance.Defragment', {})
    await expect
      .poll(async () => Number((await client.ok('Maintenance.Status', {}))['dbSize']), {
        interval: 100,
      })
      .toBeLessThan(QUOTA_BYTES / 2)
    expect(await client.call('KV.Put', put(1))).toEqual(NO_SPACE)

    const disarm = { action: 'DEACTIVATE', memberID: MEMBER_ID, alarm: 'NOSPACE' }
    expect((await client.ok('Maintenance.Alarm', disarm))['alarms']).toEqual([ALARM])
    expect((await client.ok('Maintenance.Alarm', {}))['alarms']).toEqual([])
    await client.ok('KV.Put', put(1000))
    expect(await health()).toEqual([200, { health: 'true', reason: '' }])
    expect((await client.ok('Maintenance.Status', {}))['errors']).toEqual([])
  })

  it('an alarm can be raised by hand, twice, and for a member that does not exist', async () => {
    const raise = { action: 'ACTIVATE', memberID: '77', alarm: 'NOSPACE' }
    const raised = { memberID: '77', alarm: 'NOSPACE' }
    expect((await client.ok('Maintenance.Alarm', raise))['alarms']).toEqual([raised])
    expect((await client.ok('Maintenance.Alarm', raise))['alarms']).toEqual([raised])
    expect(await client.call('KV.Put', put(1))).toEqual(NO_SPACE)
    await client.ok('Maintenance.Alarm', { ...raise, action: 'DEACTIVATE' })
    await client.ok('KV.Put', put(1))
  })
})
