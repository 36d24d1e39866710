import { setImmediate as nextTurn } from 'node:timers/promises'
import { beforeEach, describe, expect, test } from 'vitest'
import { ClientAccount } from '../../../src/rpc/account/client-account.ts'
import type { Holder } from '../../../src/rpc/account/holder.ts'
import { CALL_BYTES, CallState } from '../../../src/rpc/call-state.ts'
import { defineUnary } from '../../../src/rpc/engine.ts'
import { STATUS } from '../../../src/rpc/status.ts'
import { recordingLogger, TEXT_CODEC } from '../engine-harness.ts'
import { FakeGauge } from './doubles.ts'

const STEP = 16 * 1024 * 1024
const LIMITS = { limitBytes: 32 * STEP, workBytes: 8 * STEP }
const TICK_MS = 500
const MANY_CALLS = 100
const logger = recordingLogger([])
const clock = { nowMs: () => nowMs }

let nowMs = 0
let gauge: FakeGauge
let account: ClientAccount
let disconnected: Set<Holder>
let tightness: boolean[]
let large: Holder
let small: Holder

beforeEach(() => {
  gauge = new FakeGauge(20 * STEP)
  disconnected = new Set()
  tightness = []
  const onTight = (isTight: boolean): void => void tightness.push(isTight)
  account = new ClientAccount(LIMITS, { clock, logger, gauge, onTight })
  large = connect('large')
  large.charge(4 * STEP, MANY_CALLS)
  small = connect('small')
  small.charge(2 * STEP, MANY_CALLS)
})

function connect(host: string, name = ''): Holder {
  const holder = account.open(host, 'plain')!
  holder.disconnect = () => void disconnected.add(holder)
  account.admit(holder, name)
  return holder
}

function connectMany(host: string, length: number): Holder[] {
  return Array.from({ length }, () => connect(host))
}

function setFree(bytes: number): void {
  gauge.bytes = bytes
  account.ledger.refresh()
}

async function pass(ms: number, beforeTick?: () => void): Promise<void> {
  for (const endMs = nowMs + ms; nowMs < endMs;) {
    nowMs += TICK_MS
    beforeTick?.()
    account.tick(TICK_MS)
    await nextTurn()
  }
}

function newCall(holder: Holder, path = '/etcdserverpb.KV/Range'): CallState {
  return new CallState(
    defineUnary(path, TEXT_CODEC, (text) => text),
    { logger },
    holder,
  )
}

describe('the levels', () => {
  test.each<[string, number, (holder: Holder) => boolean]>([
    ['connections', 2, ({ client }) => !connectMany(client.host, 17).at(-1)!.isRefused],
    ['streams and watches', 2, (holder) => holder.refusalAt('lasting') === undefined],
    ['calls', 1.5, (holder) => holder.refusalAt('call') === undefined],
    ['work', 1, (holder) => holder.hasRoom()],
    ['room to finish its work', 0.75, (holder) => holder.hasRoomToFinish()],
  ])('only the largest client gets no more %s below %d steps', (_, steps, admits) => {
    setFree(steps * STEP)
    expect([large, small].map(admits)).toEqual([true, true])
    setFree(steps * STEP - 1)
    expect([large, small].map(admits)).toEqual([false, true])
  })

  test("everybody's work waits below half a step, and resumes once", () => {
    let resumed = 0
    small.retry(() => small.hasRoom() && ++resumed > 0)
    setFree(STEP / 2 - 1)
    expect(resumed).toBe(0)
    setFree(STEP / 2)
    setFree(STEP / 2)
    expect(resumed).toBe(1)
  })

  test('nobody can connect once no memory is left', () => {
    setFree(0)
    expect(connect('new').isRefused).toBe(false)
    setFree(-1)
    expect(account.open('new', 'plain')).toBeUndefined()
  })

  test('clients that hold little are served even if the keys take all the memory', () => {
    large.charge(-4 * STEP)
    small.charge(-2 * STEP)
    setFree(-STEP)
    expect([connect('large').isRefused, large.hasRoom()]).toEqual([false, true])
  })

  test('work that will drain causes waits, not refusals', () => {
    large.chargeWork(STEP)
    setFree(STEP - 1)
    expect([large.hasRoom(), large.refusalAt('call')]).toEqual([false, undefined])
  })

  test('caches shrink at three steps, and grow again above six', async () => {
    const seen = []
    for (const steps of [4, 3, 6, 7]) {
      setFree(steps * STEP)
      await pass(TICK_MS)
      seen.push(tightness.splice(0))
    }
    expect(seen).toEqual([[], [true], [], [false]])
  })

  test('without a gauge, one client may use the limit, whatever the budget', () => {
    account = new ClientAccount({ ...LIMITS, workBytes: 1 }, { clock, logger })
    const only = connect('only')
    only.charge(29 * STEP, MANY_CALLS)
    expect(only.refusalAt('lasting')).toBeUndefined()
    only.charge(STEP)
    expect(only.refusalAt('lasting')?.code).toBe(STATUS.RESOURCE_EXHAUSTED)
  })
})

describe('a call of the largest client', () => {
  test('gets an error that clients retry, but not on a modest connection', () => {
    const modest = connect('large')
    setFree(STEP)
    expect(() => newCall(large).admit()).toThrow(
      expect.objectContaining({ code: STATUS.UNAVAILABLE }),
    )
    expect(() => newCall(modest).admit()).not.toThrow()
  })

  test.each(['/etcdserverpb.Lease/LeaseKeepAlive', '/grpc.health.v1.Health/Check'])(
    'to %s is refused last',
    (path) => {
      setFree(0)
      expect(() => newCall(large, path).admit()).not.toThrow()
      setFree(-1)
      expect(() => newCall(large, path).admit()).toThrow('this client holds the most')
    },
  )

  test('stays charged after a cancellation, until its handler has finished', () => {
    const { bytes } = large
    const call = newCall(large)
    call.admit()
    call.onHandling()
    call.cancel(STATUS.CANCELLED)
    expect(large.bytes).toBe(bytes + CALL_BYTES)
    call.onSettled()
    expect([large.bytes, large.count]).toEqual([bytes, MANY_CALLS])
  })
})

describe('a client', () => {
  test('consists of a name and an address', () => {
    large.onUser?.('ann')
    setFree(STEP)
    const all = [connect('large', 'ann'), connect('large', 'bob'), connect('other', 'ann')]
    expect(all.map(({ isLargest }) => isLargest)).toEqual([true, false, false])
  })

  test('takes over the charges of a connection on which it is the first user', () => {
    const anonymous = connect('large')
    large.onUser?.('ann')
    large.onUser?.('bob')
    expect(large.client).toMatchObject({ name: 'ann', bytes: large.bytes })
    expect(anonymous.client.bytes).toBe(anonymous.bytes)
  })

  test('becomes the largest when the other has released its memory', async () => {
    large.charge(-4 * STEP)
    await pass(TICK_MS)
    expect([large.isLargest, small.isLargest]).toEqual([false, true])
  })

  test('cannot escape its charges by reconnecting', async () => {
    account.close(large)
    await pass(TICK_MS)
    expect([connect('large').isLargest, small.isLargest]).toEqual([true, false])
  })
})

describe('disconnecting', () => {
  test('a few refused connections stay open for a second, to give the reason', async () => {
    setFree(STEP)
    expect(connectMany('large', 15).some(({ isRefused }) => isRefused)).toBe(false)
    const refused = connectMany('large', 40)
    await pass(TICK_MS)
    expect(disconnected.size).toBe(8)
    expect(refused[0]?.refusalAt('call')?.code).toBe(STATUS.RESOURCE_EXHAUSTED)
    await pass(TICK_MS)
    expect([disconnected.size, account.ledger.connections]).toEqual([40, 17])
  })

  test('the largest client loses its largest connection after two collections', async () => {
    connect('large')
    setFree(STEP - 1)
    await pass(TICK_MS)
    expect([gauge.collections, disconnected.size]).toEqual([1, 0])
    await pass(TICK_MS)
    expect([gauge.collections, disconnected.size, disconnected.has(large)]).toEqual([2, 1, true])
  })

  test('nobody is disconnected for garbage', async () => {
    setFree(0)
    await pass(TICK_MS)
    gauge.garbageBytes = STEP
    await pass(20_000)
    expect(disconnected.size).toBe(0)
  })

  test('a connection that stalls for ten seconds goes if work waits, and a slow one stays', async () => {
    for (const holder of [large, small]) holder.chargeWork(STEP)
    setFree(STEP - 1)
    await pass(20_000)
    large.retry(() => large.hasRoom())
    const read = (): void => large.chargeWork(-4096)
    await pass(10_000 - TICK_MS, read)
    expect(disconnected.size).toBe(0)
    await pass(TICK_MS, read)
    expect([disconnected.has(small), disconnected.has(large)]).toEqual([true, false])
  })
})

test('a watcher that only waits for memory is not taken for a stalled one', async () => {
  large.chargeWork(2 * STEP)
  small.chargeWork(96)
  setFree(STEP / 8)
  await pass(30_000, () => small.hasRoomToFinish())
  expect([disconnected.has(large), disconnected.has(small)]).toEqual([true, false])
})

test('at the limit of connections, only a client with most of them makes room, for other hosts', () => {
  account.maxConnections = 10
  const leaked = Array.from({ length: 8 }, () => connect('leak'))
  const hosts = ['leak', 'other', 'other', 'other']
  expect(hosts.map((host) => account.makeRoomFor(host))).toEqual([false, true, true, false])
  expect([...disconnected].map((holder) => leaked.indexOf(holder))).toEqual([7, 6])
})
