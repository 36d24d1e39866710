import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { ResponseBudget } from '../../src/rpc/response-budget.ts'
import { ResponsePool, STALL_MS, type LongResponse } from '../../src/rpc/response-pool.ts'
import { STATUS } from '../../src/rpc/status.ts'
import { isSettled, ManualClock, recordingLogger } from '../server/support/doubles.ts'

const MB = 1_000_000
const LIMITS = { responseBytes: 50 * MB, longestResponseBytes: 200 * MB, waitingReads: 20 }

class Read {
  isDropped = false
  readonly #connection: ResponseBudget
  readonly response: LongResponse

  constructor(connection: ResponseBudget) {
    this.#connection = connection
    this.response = connection.longResponse(this)
  }

  onAdmitted(): void {}

  dropResponse(): void {
    this.isDropped = true
  }

  build(bytes: number): this {
    void this.response.grow(bytes)
    this.response.finish()
    return this
  }

  /** The client has read the response, or has cancelled. */
  end(): void {
    this.#connection.leave(this)
  }
}

let clock: ManualClock
let pool: ResponsePool
const connect = (): ResponseBudget => new ResponseBudget(64 * MB, pool)
const reads = (count: number, connection = connect()): Read[] =>
  Array.from({ length: count }, () => new Read(connection))
const running = (all: readonly Read[]): number => all.filter((one) => one.response.isRunning).length
const newCall = () => ({ onAdmitted: () => undefined, dropResponse: () => undefined })

function pass(ms: number): void {
  clock.advance(ms)
  vi.advanceTimersByTime(ms)
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  clock = new ManualClock()
  pool = new ResponsePool(LIMITS, clock, recordingLogger())
})
afterEach(() => vi.useRealTimers())

test('eight long reads run at once, four of a connection, and connections take turns', () => {
  const [first, second, third] = [reads(6), reads(6), reads(2)]
  expect([first, second, third].map(running)).toEqual([4, 4, 0])
  for (const read of first.slice(0, 3)) read.build(1).end()
  expect([first, second, third].map(running)).toEqual([3, 4, 1])
})

test('a connection has at most eight responses beyond its own limit', () => {
  pool = ResponsePool.unlimited(recordingLogger())
  const all = reads(20)
  for (let built = 0; running(all) > 0; built++) all[built]?.build(20 * MB)
  expect(pool.usedBytes).toBe(8 * 20 * MB)
  all[0]?.end()
  expect(running(all)).toBe(1)
})

test('only the oldest read goes on in a full pool, and none starts', async () => {
  const [oldest, next] = [new Read(connect()), new Read(connect())]
  expect(next.response.grow(20 * MB)).toBeUndefined()
  expect(oldest.response.grow(60 * MB)).toBeUndefined()
  const paused = next.response.grow(21 * MB)!
  const late = new Read(connect())
  oldest.response.finish()
  expect([await isSettled(paused), late.response.isRunning]).toEqual([false, false])
  oldest.end()
  expect([await isSettled(paused), late.response.isRunning]).toEqual([true, true])
})

test('a cancelled read frees its memory and its place, whether it runs or waits', async () => {
  const all = reads(6)
  const waits = all.map(({ response }) => response.grow(response.isRunning ? 30 * MB : 0))
  for (const read of all) read.end()
  await Promise.all(waits.map(async (wait) => wait))
  for (const read of all) read.build(MB)
  expect([pool.usedBytes, pool.waitingCount, running(all)]).toEqual([0, 0, 0])
})

test('a response above the longest size is refused', () => {
  const { response } = new Read(connect())
  expect(response.grow(200 * MB)).toBeUndefined()
  expect(() => response.grow(200 * MB + 1)).toThrow(/larger than 200 MB.*in pages/)
})

test('a full queue refuses with an error that clients retry, but not a new connection', () => {
  const busy = connect()
  reads(4 + LIMITS.waitingReads, busy)
  expect(() => new Read(busy)).toThrow(expect.objectContaining({ code: STATUS.UNAVAILABLE }))
  expect(running(reads(1))).toBe(1)
})

test('a full pool leaves a connection its writes, and one short read at a time', () => {
  new Read(connect()).build(60 * MB)
  const [reader, writer] = [connect(), connect()]
  expect([reader.enter(newCall(), MB), reader.enter(newCall(), MB)]).toEqual([true, false])
  expect([writer.enter(newCall()), writer.enter(newCall())]).toEqual([true, true])
})

test('a stalled connection loses its responses once another one needs the room', () => {
  const connection = connect()
  const stalled = new Read(connection).build(60 * MB)
  reads(1, connection)
  pass(10 * STALL_MS)
  expect(stalled.isDropped).toBe(false)
  const other = reads(1)
  pass(STALL_MS)
  expect([stalled.isDropped, running(other), pool.usedBytes]).toEqual([true, 1, 0])
})

test('a connection that keeps reading, or leaves room in the pool, keeps its responses', () => {
  const slow = reads(3).map((read) => read.build(24 * MB))
  const large = new Read(connect())
  pass(STALL_MS - 1)
  slow[0]?.end()
  void large.response.grow(10 * MB)
  pass(STALL_MS - 1)
  large.end()
  pass(10 * STALL_MS)
  expect(slow.map(({ isDropped }) => isDropped)).toEqual([false, false, false])
})
