import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import {
  Account,
  ResponsePool,
  STALL_MS,
  type PoolClaim,
} from '../../src/rpc/account/response-pool.ts'
import { STATUS } from '../../src/rpc/status.ts'
import { recordingLogger, turns } from '../server/support/doubles.ts'

const MB = 1_000_000
const LIMITS = { responseBytes: 50 * MB, longestResponseBytes: 200 * MB, waitingReads: 20 }

let pool: ResponsePool

class Call {
  readonly claim: PoolClaim
  progress = 0
  admittedCount = 0
  isDropped = false

  constructor(account = connect()) {
    this.claim = pool.open(this, account)
  }

  onAdmitted(): void {
    this.admittedCount++
  }

  dropResponse(): void {
    this.isDropped = true
  }

  /** Reserves as a read does, and handles a failure as an engine does. */
  reserve(bytes: number, expectedBytes = bytes): this {
    try {
      pool.reserve(this.claim, bytes, expectedBytes)
    } catch (error) {
      if (!pool.postpone(this.claim)) throw error
    }
    return this
  }

  respond(bytes: number): this {
    pool.hold(this.claim, bytes)
    return this
  }

  /** The client has read the response, or has cancelled. */
  end(): void {
    pool.end(this.claim)
  }
}

const connect = (): Account => new Account(64 * MB)
const reads = (count: number, bytes: number, account = connect()): Call[] =>
  Array.from({ length: count }, () => new Call(account).reserve(bytes))
const building = (all: readonly Call[]): number =>
  all.filter(({ claim }) => claim.state === 'building').length
const states = (...all: readonly Call[]): string[] => all.map(({ claim }) => claim.state)

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  pool = new ResponsePool(LIMITS, recordingLogger())
})
afterEach(() => vi.useRealTimers())

test('eight long reads run at once, four of a connection, and connections take turns', () => {
  const [first, second, third] = [reads(6, 1), reads(6, 1), reads(2, 1)]
  expect([first, second, third].map(building)).toEqual([4, 4, 0])
  for (const read of first.slice(0, 3)) read.respond(1).end()
  expect([first, second, third].map(building)).toEqual([3, 4, 1])
})

test('a connection has at most eight responses beyond its own limit', () => {
  pool = ResponsePool.unlimited(recordingLogger())
  const all = reads(20, 20 * MB)
  for (let built = 0; building(all) > 0; built++) all[built]?.respond(20 * MB)
  expect(pool.usedBytes).toBe(8 * 20 * MB)
  all[0]?.end()
  expect(building(all)).toBe(1)
})

test('a read that is forecast to be large waits with nothing, and then runs again', async () => {
  const holder = new Call().reserve(MB, 60 * MB).respond(60 * MB)
  const late = new Call().reserve(MB, 8 * MB)
  expect([late.claim.state, pool.usedBytes]).toEqual(['queued', 60 * MB])
  holder.end()
  await turns()
  expect([late.claim.state, late.admittedCount, pool.usedBytes]).toEqual(['building', 1, 9 * MB])
})

test('a read keeps its reservation in a full pool, but starts over if it outgrows it', () => {
  const read = new Call().reserve(MB, 8 * MB)
  new Call().respond(60 * MB)
  expect(states(read.reserve(9 * MB))).toEqual(['building'])
  expect([...states(read.reserve(9 * MB + 1)), pool.usedBytes]).toEqual(['queued', 60 * MB])
})

test('a read alone may grow beyond the pool, up to the longest size', () => {
  const read = new Call().reserve(MB, 1000 * MB)
  expect([...states(read.reserve(200 * MB)), pool.usedBytes]).toEqual(['building', 200 * MB])
  expect(() => read.reserve(200 * MB + 1)).toThrow(/larger than 200 MB.*in pages/)
})

test('a cancelled read frees its memory and its place, whether it runs or waits', () => {
  const all = reads(6, 30 * MB)
  for (const read of all) read.end()
  for (const read of all) read.reserve(MB).respond(MB)
  expect([pool.usedBytes, pool.waitingCount, building(all)]).toEqual([0, 0, 0])
})

test('a full queue refuses with an error that clients retry, but not a new connection', () => {
  const busy = connect()
  reads(4 + LIMITS.waitingReads, 1, busy)
  expect(() => reads(1, 1, busy)).toThrow(expect.objectContaining({ code: STATUS.UNAVAILABLE }))
  expect(building(reads(1, 1))).toBe(1)
})

test('a small read waits neither for the places nor for the memory of large ones', () => {
  expect(building([...reads(4, 3 * MB), ...reads(4, 3 * MB), ...reads(1, 3 * MB)])).toBe(8)
  new Call().respond(60 * MB)
  expect(building(reads(4, MB / 10))).toBe(4)
})

test('a full pool leaves a connection its writes, and about 2 MiB of small responses', () => {
  new Call().respond(60 * MB)
  const account = connect()
  const gets = Array.from({ length: 3 }, () => new Call(account).respond(1.5 * MB))
  expect(states(...gets)).toEqual(['unread', 'unread', 'queued'])
  expect(pool.beginWrite(new Call(account).claim)).toBe(true)
})

test('a connection that is known by its address has one account while it has calls', () => {
  const accountOf = (): Account => pool.accountOf('10.0.0.1:1', MB)
  const call = new Call(accountOf())
  expect(accountOf()).toBe(call.claim.account)
  call.end()
  expect(accountOf()).not.toBe(call.claim.account)
})

describe('a connection that fills the pool', () => {
  test('loses its responses if it has stalled, once another one needs the room', () => {
    const account = connect()
    const stalled = new Call(account).respond(60 * MB)
    reads(1, 3 * MB, account)
    vi.advanceTimersByTime(10 * STALL_MS)
    expect(stalled.isDropped).toBe(false)
    const other = reads(1, 150 * MB)
    vi.advanceTimersByTime(STALL_MS)
    expect([stalled.isDropped, building(other)]).toEqual([true, 1])
  })

  test('may show no progress for a minute while the others are served beside it', () => {
    const slow = new Call().respond(60 * MB)
    const other = reads(1, 3 * MB)
    vi.advanceTimersByTime(59_000)
    expect([slow.isDropped, building(other)]).toEqual([false, 1])
    vi.advanceTimersByTime(1000)
    expect(slow.isDropped).toBe(true)
  })

  test('lets a read that fits pass those that do not', () => {
    new Call().respond(150 * MB)
    for (let i = 0; i < 5; i++) reads(1, 70 * MB)
    const fitting = reads(1, 3 * MB)
    vi.advanceTimersByTime(500)
    expect(building(fitting)).toBe(1)
  })

  test("lets others' large reads through one by one, up to the longest size in all", () => {
    const account = connect()
    const slow = new Call(account).respond(60 * MB)
    const own = reads(1, 3 * MB, account)
    const others = Array.from({ length: 3 }, () => new Call().reserve(50 * MB))
    const seen = [building(others)]
    for (let i = 0; i < 3; i++) {
      slow.progress++
      vi.advanceTimersByTime(500)
      seen.push(building(others))
    }
    expect([seen, building(own)]).toEqual([[0, 1, 2, 2], 0])
  })

  test('keeps all its responses while it takes bytes of one', () => {
    const account = connect()
    const [read, unread] = [new Call(account).respond(30 * MB), new Call(account).respond(30 * MB)]
    reads(1, 3 * MB)
    for (let i = 0; i < 100; i++) {
      vi.advanceTimersByTime(STALL_MS - 500)
      read.progress++
    }
    expect([read.isDropped, unread.isDropped]).toEqual([false, false])
  })
})

test('a stalled connection keeps its responses while the pool has room', () => {
  const stalled = new Call().respond(40 * MB)
  reads(1, 3 * MB)
  vi.advanceTimersByTime(10 * STALL_MS)
  expect(stalled.isDropped).toBe(false)
})
