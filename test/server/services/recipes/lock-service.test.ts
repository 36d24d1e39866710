import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import type { LockResponseInput } from '../../../../src/codec/v3lockpb.ts'
import { Proposer } from '../../../../src/server/consensus/proposer.ts'
import { KvService } from '../../../../src/server/services/kv/kv-service.ts'
import { turns } from '../../support/doubles.ts'
import { k } from '../../support/requests.ts'
import { RecipeBench, settle, type Call } from '../../support/recipe-bench.ts'

let bench: RecipeBench

type SubmitArguments = Parameters<Proposer['submit']>

const EXPIRED = '2 mutex: session is expired'

async function start(...leases: number[]): Promise<void> {
  bench = await RecipeBench.start()
  for (const lease of leases) await bench.grant(lease)
}

async function advance(ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 100) {
    bench.clock.advance(100)
    vi.advanceTimersByTime(100)
    await settle()
  }
}

/** Locks in the given order: each call starts when the previous one has its key. */
async function lockInTurn(name: string, ...leases: number[]): Promise<Call<LockResponseInput>[]> {
  const calls: Call<LockResponseInput>[] = []
  for (const lease of leases) {
    calls.push(bench.lock(name, lease))
    await settle()
  }
  return calls
}

describe('the Lock service', () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] }))
  afterEach(async () => {
    await bench.stop()
    vi.useRealTimers()
  })

  test('grants a free lock at once, with its key and creation revision', async () => {
    await start(31)
    const call = bench.lock('l', 31)
    await call.answered
    expect(call.response).toMatchObject({ key: 'l/1f', header: { revision: 2 } })
    expect(await bench.queue('l')).toMatchObject([{ key: 'l/1f', lease: 31n, createRevision: 2 }])
  })

  test('grants the lock again to the lease that holds it, without a new revision', async () => {
    await start(31)
    await bench.lock('l', 31).answered
    const again = bench.lock('l', 31)
    await again.answered
    expect(again.response).toMatchObject({ key: 'l/1f', header: { revision: 2 } })
  })

  test('formats a negative lease id in the key as etcd does', async () => {
    await start(-5)
    const call = bench.lock('', -5)
    await call.answered
    expect(call.response.key).toBe('/-5')
  })

  test('grants a 60 s lease if none is given, and does not keep it alive', async () => {
    await start(1)
    const [, call] = await lockInTurn('l', 1, 0)
    const [, mine] = await bench.queue('l')
    const id = mine?.lease ?? 0n
    expect(mine?.key).toBe(`l/${id.toString(16)}`)
    expect(await bench.test.call('Lease.LeaseTimeToLive', { id, keys: false })).toMatchObject({
      grantedTtl: 60,
    })
    await advance(59_000)
    expect(call?.outcome).toBeUndefined()
    await advance(2_000)
    expect(call?.outcome).toBe(EXPIRED)
    expect(await bench.keys('l')).toEqual(['l/1'])
  })

  test("rejects an unknown lease with etcd's text and no specific code", async () => {
    await start()
    const call = bench.lock('l', 99)
    expect(await call.answered).toBe('2 etcdserver: requested lease not found')
    await expect(bench.unlock('')).rejects.toMatchObject({
      code: 2,
      message: 'etcdserver: key is not provided',
    })
  })

  test('grants the lock to waiters in order of arrival', async () => {
    await start(1, 2, 3)
    const calls = await lockInTurn('l', 3, 1, 2)
    const granted = (): boolean[] => calls.map(({ outcome }) => outcome !== undefined)
    expect(granted()).toEqual([true, false, false])
    await bench.unlock('l/3')
    await settle()
    expect(granted()).toEqual([true, true, false])
    expect(calls[1]?.response).toMatchObject({ key: 'l/1', header: { revision: 5 } })
    await bench.revoke(1)
    await settle()
    expect(granted()).toEqual([true, true, true])
  })

  test('a name that extends another name is a separate lock', async () => {
    await start(1, 2, 3)
    const calls = await lockInTurn('l0', 1)
    calls.push(...(await lockInTurn('l.', 2)), ...(await lockInTurn('l', 3)))
    expect(calls.map(({ outcome }) => typeof outcome)).toEqual(['object', 'object', 'object'])
  })

  test('an unlock wakes one contender, however many wait', async () => {
    await start(1, 2, 3, 4)
    await lockInTurn('l', 1, 2, 3, 4)
    const reads = vi.spyOn(KvService.prototype, 'range')
    await bench.unlock('l/1')
    await settle()
    expect(reads).toHaveBeenCalledTimes(1)
    reads.mockRestore()
  })

  test('does not wait for a key that is deleted while the queue is read', async () => {
    await start(1)
    for (let pause = 0; pause < 8; pause++) {
      for (let i = 0; i < 350; i++) await bench.put(`l/older${i}`)
      const call = bench.lock('l', 1)
      await turns(pause)
      const all = { key: k('l/o'), rangeEnd: k('l/p'), prevKv: false }
      await bench.test.call('KV.DeleteRange', all)
      await settle()
      expect(call.response.key).toBe('l/1')
      await bench.unlock('l/1')
    }
  })

  test('a contender that leaves the middle of the queue lets nobody skip ahead', async () => {
    await start(1, 2, 3)
    const [, second, third] = await lockInTurn('l', 1, 2, 3)
    second?.caller.goAway()
    await settle()
    expect(await bench.keys('l')).toEqual(['l/1', 'l/3'])
    expect(third?.outcome).toBeUndefined()
    await bench.unlock('l/1')
    await settle()
    expect(third?.response.key).toBe('l/3')
  })

  test('a contender that cancels before its key is created leaves no key behind', async () => {
    await start(1, 2)
    const holder = bench.lock('l', 1)
    holder.caller.goAway()
    await settle()
    expect(await bench.keys('l')).toEqual([])
    await lockInTurn('l', 1)
    const waiter = bench.lock('l', 2)
    waiter.caller.goAway()
    await settle()
    expect(await bench.keys('l')).toEqual(['l/1'])
    const again = bench.lock('l', 1)
    again.caller.goAway()
    await settle()
    expect(await bench.keys('l')).toEqual(['l/1'])
  })

  test('a waiter whose key is deleted fails at once and never gets the lock', async () => {
    await start(1, 2, 3)
    const [, second, third] = await lockInTurn('l', 1, 2, 3)
    await bench.delete('l/2')
    await bench.revoke(3)
    await settle()
    expect([second?.outcome, third?.outcome]).toEqual([EXPIRED, EXPIRED])
  })

  test('a key that is deleted and created again loses its place in the queue', async () => {
    await start(1, 2, 3)
    const [, second] = await lockInTurn('l', 1, 2)
    void bench.delete('l/2')
    const again = bench.lock('l', 2)
    await settle()
    expect(second?.outcome).toBe(EXPIRED)
    expect(again.outcome).toBeUndefined()
  })

  test('a waiter leaves the queue when its lease ends', async () => {
    await start(1, 3)
    await bench.grant(2, 5)
    const [, second, third] = await lockInTurn('l', 1, 2, 3)
    await advance(7000)
    expect(second?.outcome).toBe(EXPIRED)
    await bench.unlock('l/1')
    await settle()
    expect(third?.response.key).toBe('l/3')
  })

  test('an expired lease gets no lock, even before it is revoked', async () => {
    await start(1)
    await bench.grant(2, 5)
    const [, second] = await lockInTurn('l', 1, 2)
    bench.aheadMs = 6000
    await bench.unlock('l/1')
    await settle()
    expect(second?.outcome).toBe(EXPIRED)
    expect(await bench.keys('l')).toEqual([])
  })

  test("retries deleting a contender's key after a failure", async () => {
    await start(1, 2)
    const [, second] = await lockInTurn('l', 1, 2)
    const propose = vi.spyOn(Proposer.prototype, 'propose')
    propose.mockResolvedValueOnce({ ok: false, error: 'no-leader' })
    second?.caller.goAway()
    await settle()
    expect(await bench.keys('l')).toEqual(['l/1', 'l/2'])
    propose.mockRestore()
    await advance(100)
    expect(await bench.keys('l')).toEqual(['l/1'])
  })

  test('deletes a key that was created although its call timed out', async () => {
    await start(1, 2)
    await bench.lock('l', 1).answered
    const { submit } = Proposer.prototype
    const proposals = vi.spyOn(Proposer.prototype, 'submit')
    const timesOut = function timesOut(this: Proposer, ...given: SubmitArguments) {
      const [request, lane, caller, listener] = given
      const onOutcome = () => listener.onOutcome({ ok: false, error: 'timeout' })
      submit.call(this, request, lane, caller, { onOutcome })
    }
    for (const lease of [2, 1]) {
      proposals.mockImplementationOnce(timesOut)
      const call = bench.lock('l', lease)
      expect(await call.answered).toBe('14 etcdserver: request timed out')
      await settle()
      expect(await bench.keys('l')).toEqual(['l/1'])
      // The deletion uses the client's identity, because the key may belong to someone else.
      const [, deletedBy] = proposals.mock.lastCall ?? []
      expect(deletedBy?.identity.type).toBe('client')
    }
    proposals.mockRestore()
  })

  test('a stop ends the waiting calls and deletes their keys', async () => {
    await start(1, 2)
    const [, second] = await lockInTurn('l', 1, 2)
    bench.test.server.endStreams()
    await settle()
    expect(second?.outcome).toBe('14 etcdserver: server stopped')
    expect(await bench.keys('l')).toEqual(['l/1'])
  })

  test('a contender keeps no watch once its wait is over', async () => {
    await start(1, 2, 3)
    const [, second] = await lockInTurn('l', 1, 2, 3)
    expect(await watchers()).toBe(4)
    second?.caller.goAway()
    await settle()
    expect(await watchers()).toBe(2)
    await bench.unlock('l/1')
    await settle()
    expect(await watchers()).toBe(0)
  })
})

async function watchers(): Promise<number> {
  const text = await bench.test.server.metrics.registry.metrics()
  return Number(/^etcd_debugging_mvcc_watcher_total (\d+)$/m.exec(text)?.[1])
}
