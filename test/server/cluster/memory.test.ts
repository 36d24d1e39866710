/** The memory of keys and leases, in whole clusters. */

import { describe, expect, test, vi } from 'vitest'
import { AlarmRequest_AlarmAction, AlarmType } from '../../../src/codec/generated/etcdserverpb.ts'
import { memoryBudgetOf } from '../../../src/memory/budget.ts'
import type { Applier } from '../../../src/server/apply/applier.ts'
import { FakeProcess } from '../../memory/doubles.ts'
import { GuardedServer } from '../services/auth/support/identities.ts'
import { compact, contents, grant, put, remove } from '../support/client.ts'
import type { Message } from '../../support/clients/grpc-client.ts'
import type { ConnectionAccount } from '../../../src/memory/connection-account.ts'
import { CONTEXT } from '../../support/members/call-context.ts'
import { recordingLogger } from '../support/doubles.ts'
import { deleteOp, deleteRequest, k, txnOp, txnRequest } from '../support/requests.ts'
import { fakeTimers, TestCluster, type TestMember } from '../support/test-cluster.ts'

fakeTimers()

const MEMORY = memoryBudgetOf(2 ** 33)
const NO_SPACE = 'etcdserver: mvcc: database space exceeded'

describe('the memory of keys and leases', () => {
  const memory = { ...MEMORY, keyBytes: 20_000 }
  const longKey = (n: number): string => String(n).padEnd(4000, 'k')

  /** Keys may take about 20,000 bytes of it, and load up to 23,500. */
  const smallHeap = (usedBytes = Infinity) => ({
    limitBytes: 200_000,
    usedBytes: () => usedBytes,
    advice: 'use this flag',
    onFull: vi.fn<(error: Error) => void>(),
  })

  async function fill(cluster: TestCluster, member: TestMember): Promise<void> {
    for (let n = 0; n < 5; n++) await cluster.run(put(member, longKey(n), ''))
  }

  test('refuses puts and grants when it is full, until keys are deleted and compacted', async () => {
    const logger = recordingLogger()
    const cluster = await TestCluster.start({ size: 1, options: { memory, logger } })
    const member = await cluster.leader()
    await fill(cluster, member)
    expect(await cluster.refusal(put(member, 'one more'))).toContain(NO_SPACE)
    expect(await cluster.refusal(grant(member, 1, 60))).toContain(NO_SPACE)
    expect(logger.messages.join()).toContain('keys and leases fill the memory')

    // The compaction keeps this key in the index, because it is at the same revision.
    await cluster.run(remove(member, longKey(0)))
    await cluster.run(compact(member, member.server.view.applier.store.currentRevision))
    await cluster.advance(1000)
    const action = AlarmRequest_AlarmAction.DEACTIVATE
    const disarm = { action, memberId: member.id, alarm: AlarmType.NOSPACE }
    await cluster.run(member.test.call('Maintenance.Alarm', disarm))
    await cluster.run(put(member, 'one more'))
  })

  describe('in a process that is short of memory', () => {
    const options = { memory: { ...MEMORY, keyBytes: 100_000, limitBytes: 320_000 } }

    /** Stores keys up to this share of their limit, and then takes too much memory. */
    async function start(percent: number) {
      const process = new FakeProcess(200_000, options.memory)
      const { governor } = process
      const cluster = await TestCluster.start({ size: 1, options: { ...options, governor } })
      const member = await cluster.leader()
      await cluster.run(put(member, 'k'.repeat(percent * 1000), ''))
      process.setFree(-10_000)
      await cluster.advance(5000)
      return { cluster, member, process }
    }

    test.each([85, 10])(
      'refuses keys that grow from %d percent, until the memory is back',
      async (percent) => {
        const { cluster, member, process } = await start(percent)
        await cluster.run(put(member, longKey(1), ''))
        expect(await cluster.refusal(put(member, 'one more'))).toContain(NO_SPACE)
        process.setFree(100_000)
        await cluster.advance(3000)
        expect(member.server.isKeyMemoryFull).toBe(false)
      },
    )

    test('raises no alarm for keys that hardly grow', async () => {
      const { cluster, member } = await start(85)
      for (let n = 0; n < 5; n++) await cluster.run(put(member, 'one more'))
      await cluster.advance(5000)
      expect(member.server.view.applier.alarms.list()).toEqual([])
    })
  })

  describe('with 100 keys', () => {
    // They lower the limit to 20,000 bytes. Their estimate is 14,300, which leaves room for 56 tombstones.
    const options = { memory: { ...MEMORY, keyBytes: 22_000 } }
    const keyAt = (n: number): string => String(100 + n).padEnd(95, 'k')

    async function start() {
      const cluster = await TestCluster.start({ size: 1, options })
      const member = await cluster.leader()
      for (let n = 0; n < 100; n++) await cluster.run(put(member, keyAt(n), ''))
      const del = (from: number, to: number) =>
        member.test.call(
          'KV.DeleteRange',
          deleteRequest({ key: k(keyAt(from)), rangeEnd: k(keyAt(to)) }),
        )
      return { cluster, member, del }
    }

    test('refuses a deletion that does not fit, and accepts it in parts', async () => {
      const { cluster, member, del } = await start()
      expect(await cluster.refusal(del(0, 100))).toContain('there is room for 56 more')
      await cluster.run(del(0, 55))
      await cluster.run(del(55, 56))
      expect(await cluster.refusal(del(56, 100))).toContain('delete in parts')
      await cluster.run(compact(member, member.server.view.applier.store.currentRevision))
      await cluster.advance(1000)
      await cluster.run(del(56, 100))
      expect(await cluster.run(contents(member))).toEqual([])
    })

    test('counts the deletions of a transaction, nested ones too', async () => {
      const { cluster, member } = await start()
      const txn = (to: number) => {
        const nested = txnOp({ success: [deleteOp(keyAt(30), keyAt(to))] })
        const success = [deleteOp(keyAt(0), keyAt(30)), nested]
        return member.test.call('KV.Txn', txnRequest({ success }))
      }
      expect(await cluster.refusal(txn(57))).toContain('delete in parts')
      await cluster.run(txn(56))
      expect(await cluster.run(contents(member))).toHaveLength(44)
    })

    test('a store that is far beyond its limit can delete some keys after each compaction', async () => {
      const { cluster, member, del } = await start()
      await cluster.run(put(member, 'k'.repeat(20_000), ''))
      await cluster.run(del(0, 1))
      expect(await cluster.refusal(del(1, 2))).toContain('delete in parts')
      await cluster.run(compact(member, member.server.view.applier.store.currentRevision))
      await cluster.advance(1000)
      await cluster.run(del(1, 2))
    })

    test('leaves room for the gaps between them', async () => {
      const { cluster, member } = await start()
      await cluster.run(put(member, 'k'.repeat(6000), ''))
      expect(await cluster.refusal(put(member, 'one more'))).toContain(NO_SPACE)
    })

    test('counts deletions that are in flight', async () => {
      const { cluster, del } = await start()
      const outcomes = await cluster.run(Promise.allSettled([del(0, 50), del(50, 100)]))
      expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'rejected'])
    })
  })

  test('tells only a permitted caller that a deletion does not fit', async () => {
    const server = await GuardedServer.start('simple', { memory })
    const call = (name: string, request: Message, who: 'root' | 'reader') =>
      server.call(`/etcdserverpb.KV/${name}`, request, who)
    for (let n = 100; n < 200; n++)
      await call('Put', { key: Buffer.from(`k/${n}`.padEnd(95)) }, 'root')
    const range = { key: Buffer.from('k/'), range_end: Buffer.from('k0') }
    const requests = { DeleteRange: range, Txn: { success: [{ request_delete_range: range }] } }
    for (const [name, request] of Object.entries(requests)) {
      await expect(call(name, request, 'root')).rejects.toThrow('delete in parts')
      await expect(call(name, request, 'reader')).rejects.toThrow('permission denied')
    }
    await server.stop()
  })

  test("a leak of leases stops that client's grants, and leaves the keys their limit", async () => {
    const cluster = await TestCluster.start({ size: 1, options: { memory } })
    const member = await cluster.leader()
    const { accounts } = member.server
    const [leak, other] = ['leak', 'other'].map((host) => accounts.open(host, 'plain'))
    const grantTo = (account: typeof leak) =>
      member.test.call(
        'Lease.LeaseGrant',
        { id: 0n, ttl: 60 },
        { ...CONTEXT, account: account as ConnectionAccount },
      )
    for (let n = 0; n < 25; n++) await cluster.run(grantTo(leak))
    expect(await cluster.refusal(grantTo(leak))).toContain('this client keeps adding leases')
    await cluster.run(grantTo(other))
    await fill(cluster, member)
    expect(await cluster.refusal(grantTo(other))).toContain(NO_SPACE)
  })

  test('accepts a lease while the whole heap is smaller than the estimate', async () => {
    const cluster = await TestCluster.start({ size: 1, options: { heap: smallHeap(18_000) } })
    const member = await cluster.leader()
    for (let id = 1; id <= 27; id++) await cluster.run(grant(member, id, 60))
    await expect(cluster.run(grant(member, 28, 60))).resolves.toBeDefined()
  })

  test('counts keys that Node keeps outside the heap, and says how to make room', async () => {
    const logger = recordingLogger()
    const cluster = await TestCluster.start({ size: 1, options: { heap: smallHeap(0), logger } })
    const member = await cluster.leader()
    await fill(cluster, member)
    expect(await cluster.refusal(put(member, 'one more'))).toContain(NO_SPACE)
    expect(logger.messages.join()).toContain('or use this flag')
  })

  test('raises the alarm, and does not stop, when a store refills beside deleted keys', async () => {
    const heap = smallHeap()
    const cluster = await TestCluster.start({ size: 1, options: { heap } })
    const member = await cluster.leader()
    const putKeys = async (prefix: string, count: number): Promise<void> => {
      for (let n = 0; n < count; n++) await put(member, `${prefix}${n}`.padEnd(2400), '')
    }
    await cluster.run(putKeys('a', 3))
    await cluster.run(
      member.test.call('KV.DeleteRange', deleteRequest({ key: k('a'), rangeEnd: k('b') })),
    )
    await cluster.run(compact(member, member.server.view.applier.store.currentRevision))
    await cluster.advance(1000)
    expect(await cluster.refusal(putKeys('b', 100))).toContain(NO_SPACE)
    expect(heap.onFull).not.toHaveBeenCalled()
  })

  test('stops a member only when committed keys no longer fit into its heap', async () => {
    const cluster = await TestCluster.start()
    const [small] = (await cluster.followers()) as [TestMember]
    const leader = await cluster.leader()
    const heap = smallHeap()
    await fill(cluster, leader)
    await cluster.advance(1000)
    await small.stop()
    Object.assign(small.options, { heap })
    await cluster.restart(small)
    expect(heap.onFull).not.toHaveBeenCalled()
    await cluster.run(put(leader, longKey(5), ''))
    await cluster.advance(1000)
    expect(heap.onFull.mock.calls.join()).toMatch(/^Error: keys and leases [^:]*: use this flag$/)
  })

  test('a stop writes the records of a large deletion in slices', async () => {
    const cluster = await TestCluster.start({ size: 1 })
    const member = await cluster.leader()
    await cluster.run(Promise.all(Array.from({ length: 3000 }, (_, n) => put(member, `k${n}`, ''))))
    const applier = member.server.view.applier as Applier
    const finishSweeps = vi.spyOn(applier, 'finishSweeps')
    const deleted = member.test.call(
      'KV.DeleteRange',
      deleteRequest({ key: k('k'), rangeEnd: k('l') }),
    )
    await cluster.run(
      deleted.then(() => {
        expect(applier.isSweeping).toBe(true)
        return member.stop()
      }),
    )
    expect(finishSweeps).not.toHaveBeenCalledWith(Infinity)
  })

  test('raises the alarm on a small member that gets its writes from the others', async () => {
    const cluster = await TestCluster.start()
    const [small] = (await cluster.followers()) as [TestMember]
    await small.stop()
    Object.assign(small.options, { heap: smallHeap() })
    await cluster.restart(small)
    const leader = await cluster.leader()
    await cluster.advance(1000)
    await fill(cluster, leader)
    await cluster.advance(1000)
    expect(leader.server.view.applier.alarms.list()).toMatchObject([{ memberId: small.id }])
    expect(await cluster.refusal(put(leader, 'one more'))).toContain(NO_SPACE)
  })
})
