/** The policy's decisions for a member of 256 MiB, whose step is 8 MiB and whose zero is at 232. */

import { describe, expect, test } from 'vitest'
import { memoryBudgetOf } from '../../src/memory/budget.ts'
import { MemoryPolicy } from '../../src/memory/policy.ts'
import type { ClientUse, MemorySample } from '../../src/memory/sample.ts'

const MIB = 2 ** 20

/** All sizes are in MiB. */
interface State {
  readonly resident: number
  readonly sockets?: number
  readonly heap?: number
  readonly pages?: number
  readonly held?: number
  readonly connected?: number
  readonly draining?: number
  readonly expected?: number
  readonly nowMs?: number
}

class Subject {
  readonly policy: MemoryPolicy
  sample!: MemorySample
  use!: ClientUse

  constructor(heapLimitMib = Infinity, limitMib = 256) {
    const limits = {
      ...memoryBudgetOf(0, 0, limitMib * MIB, Infinity),
      heapLimitBytes: heapLimitMib * MIB,
    }
    this.policy = new MemoryPolicy({ ...limits, garbageBytes: 15 * MIB, workBytes: 40 * MIB })
  }

  /** By default the heap's pages leave glibc nothing that it could have kept. */
  at({ resident, sockets = 0, heap = 20, pages = 200, nowMs = 0, ...use }: State): this {
    const { held = 50, draining = 0, expected = 0 } = use
    this.use = {
      connections: 0,
      connectionBytes: (use.connected ?? 0) * MIB,
      heldBytes: held * MIB,
      drainingBytes: draining * MIB,
      expectedBytes: expected * MIB,
    }
    this.sample = {
      nowMs,
      residentBytes: resident * MIB,
      socketBytes: sockets * MIB,
      heapBytes: heap * MIB,
      heapPageBytes: pages * MIB,
      bufferBytes: 0,
    }
    this.policy.onSample(this.sample, this.use)
    return this
  }

  collection(isWorkWaiting = false): string | undefined {
    return this.policy.collectionFor(this.sample, this.use, isWorkWaiting)
  }

  /** Returns the limit for keys once it has settled. */
  keyLimit(keysMib: number, { refusedMib = 0, leases = 0, afterMs = 1000 } = {}): number {
    const keys = { bytes: keysMib * MIB, leases, refusedBytes: refusedMib * MIB }
    this.policy.onKeys(keys, this.use, afterMs)
    return this.policy.keyLimitBytes / MIB
  }
}

test.each<[string, State, { free: number; aboveShort: number; forWork: number }]>([
  ['the process', { resident: 200 }, { free: 32, aboveShort: 16, forWork: 32 }],
  [
    'socket buffers, which drain',
    { resident: 200, sockets: 20 },
    { free: 12, aboveShort: 4, forWork: 8 },
  ],
  [
    'work, a step of which drains',
    { resident: 224, draining: 30 },
    { free: 8, aboveShort: 0, forWork: 4 },
  ],
  [
    'expected bytes only for work',
    { resident: 200, expected: 20 },
    { free: 32, aboveShort: 16, forWork: 12 },
  ],
  [
    'what glibc has kept, in part',
    { resident: 200, pages: 30 },
    { free: 44, aboveShort: 28, forWork: 44 },
  ],
  [
    'a little for clients beside full keys',
    { resident: 240, held: 1 },
    { free: 22, aboveShort: 6, forWork: 22 },
  ],
])('the free memory counts %s', (_, state, expected) => {
  const { policy, use } = new Subject().at(state)
  expect({
    free: policy.freeBytes(use) / MIB,
    aboveShort: policy.roomAbove('short', use) / MIB,
    forWork: policy.roomForWork(use, 0, 0) / MIB,
  }).toEqual(expected)
})

test.each([
  [200, 38],
  [196, 38],
  [190, 42],
])(
  'the memory of closed connections is free once, whether or not %d MiB stay',
  (resident, free) => {
    const subject = new Subject().at({ resident: 200, pages: 50, connected: 100 })
    const { policy, use } = subject.at({ resident, pages: 50, connected: 92 })
    expect(policy.freeBytes(use) / MIB).toBe(free)
  },
)

test.each([
  [128, 20],
  [192, 20],
  [256, 24],
])('in %d MiB, clients leave a margin of %d', (limit, margin) => {
  const { policy, use } = new Subject(Infinity, limit).at({ resident: 100 })
  expect(limit - 100 - policy.freeBytes(use) / MIB).toBe(margin)
})

test('pages that V8 has returned are free for clients only once', () => {
  const subject = new Subject().at({ resident: 216, pages: 63, connected: 150 })
  const { policy, use } = subject.at({ resident: 210, pages: 57, connected: 150 })
  expect(policy.freeBytes(use) / MIB).toBe(22)
})

test.each([
  { resident: 215, wasShort: false, isShort: false },
  { resident: 217, wasShort: false, isShort: true },
  { resident: 209, wasShort: true, isShort: true },
  { resident: 207, wasShort: true, isShort: false },
])('a shortage ends a step above its start: %o', ({ resident, wasShort, isShort }) => {
  const { policy, use } = new Subject().at({ resident })
  expect(policy.isShort(use, wasShort)).toBe(isShort)
})

test("a heap that is smaller than the limit decides the step, and the clients' minimum", () => {
  const { policy, use } = new Subject(160, 16_384).at({ resident: 300, heap: 130 })
  expect([policy.stepBytes / MIB, policy.freeBytes(use) / MIB]).toEqual([5, 6])
})

test("a client's own work leaves up to half a step to the others", () => {
  const { policy, use } = new Subject().at({ resident: 220, draining: 99 })
  const rooms = [
    [0, 0],
    [1, 1],
    [99, 0],
    [99, 99],
  ].map(([name, address]) => policy.roomForWork(use, name! * MIB, address! * MIB) / MIB)
  expect(rooms).toEqual([8, 6, 6, 4])
})

test.each([
  { resident: 220, total: 3, own: 4.9, mayGrow: true },
  { resident: 220, total: 3, own: 5, mayGrow: false },
  { resident: 220, total: 8, own: 0, mayGrow: false },
  { resident: 231, total: 0, own: 0.9, mayGrow: true },
  { resident: 231, total: 0, own: 1, mayGrow: false },
])('growth by $own of $total MiB at $resident MiB is admitted: $mayGrow', (row) => {
  const { policy, use } = new Subject().at(row)
  const growth = { totalBytes: row.total * MIB, ownBytes: row.own * MIB }
  expect(policy.mayGrow(growth, use)).toBe(row.mayGrow)
})

test('caches shrink at three steps, and grow again above six', () => {
  const subject = new Subject()
  const shares = [4, 3, 6, 7].map(
    (steps) => subject.at({ resident: 232 - 8 * steps }).policy.cacheShare,
  )
  expect(shares).toEqual([1, 1 / 4, 1 / 4, 1])
})

describe('a collection', () => {
  test.each<[string, State, boolean, string | undefined]>([
    ['does not run with memory to spare', { resident: 190 }, false, undefined],
    ['runs if work waits for what may be garbage', { resident: 190 }, true, 'full'],
    ['runs if memory is tight, and may be garbage', { resident: 210 }, false, 'full'],
    [
      'does not run if the charges explain the shortage',
      { resident: 210, held: 110 },
      true,
      undefined,
    ],
    ['runs if memory is full, whatever the charges', { resident: 234, held: 130 }, false, 'full'],
  ])('%s', (_, state, isWorkWaiting, collection) => {
    const subject = new Subject().at({ resident: 150 })
    expect(subject.collection()).toBeUndefined()
    expect(subject.at(state).collection(isWorkWaiting)).toBe(collection)
  })

  test.each([0, 4])('runs near the limit even if clients hold only %d MiB', (held) => {
    const subject = new Subject().at({ resident: 230, held })
    expect(subject.collection()).toBeUndefined()
    expect(subject.at({ resident: 233, held }).collection()).toBeUndefined()
    expect(subject.at({ resident: 240, held }).collection()).toBe('full')
  })

  test('runs if what may be garbage leaves keys no room', () => {
    const subject = new Subject().at({ resident: 150, held: 0 })
    subject.collection()
    expect(subject.at({ resident: 206, held: 0 }).collection()).toBeUndefined()
    subject.keyLimit(100)
    expect(subject.collection()).toBe('full')
  })

  test('runs one at a time, and at most half of the time', () => {
    const subject = new Subject().at({ resident: 234 })
    expect([subject.collection(), subject.collection()]).toEqual(['full', undefined])
    subject.policy.onCollected('full', 500, subject.use)
    const later = [999, 1000].map((nowMs) => subject.at({ resident: 234, nowMs }).collection())
    expect(later).toEqual([undefined, 'full'])
  })

  test('leads to a disconnect only if two in a row leave the memory full', () => {
    const subject = new Subject()
    const verdicts = [234, 220, 234, 234, 234].map((resident) =>
      subject.at({ resident }).policy.onCollected('full', 0, subject.use),
    )
    expect(verdicts).toEqual([false, false, false, true, false])
  })

  test.each([
    [51, 40, true],
    [50, 40, false],
    [400, 128, true],
    [400, 129, false],
  ])('trims a heap that has shrunk from %d to %d MiB: %s', (peak, pages, trims) => {
    const subject = new Subject().at({ resident: 100, pages: peak }).at({ resident: 100, pages })
    expect(subject.collection(true) === 'trim').toBe(trims)
  })

  test('trims for at most a fiftieth of the time, and once for each drop', () => {
    const subject = new Subject()
    const trims = (nowMs: number, ...sizes: number[]): boolean => {
      for (const pages of sizes) subject.at({ resident: 60, pages, nowMs })
      const isTrim = subject.collection(true) === 'trim'
      if (isTrim) subject.policy.onCollected('trim', nowMs + 100, subject.use)
      return isTrim
    }
    const seen = [trims(0, 80, 40), trims(100, 80, 40), trims(5100, 40), trims(20_000, 40)]
    expect(seen).toEqual([true, false, true, false])
  })
})

describe('the limit for keys', () => {
  test.each<[string, State, object, number]>([
    ['leaves clients 12 MiB above the shortage', { resident: 180, held: 0 }, {}, 126],
    ['leaves 10 MiB to clients that hold more already', { resident: 180 }, {}, 144],
    ['counts work that will drain', { resident: 200, draining: 20 }, {}, 144],
    [
      'reaches into the memory of a refused application',
      { resident: 220 },
      { refusedMib: 40 },
      114,
    ],
    ['leaves room for a checkpoint of the leases', { resident: 180 }, { leases: MIB / 10 }, 135],
  ])('%s', (_, state, keys, limit) => {
    expect(new Subject().at(state).keyLimit(100, keys)).toBe(limit)
  })

  test('falls to any size if the memory is gone, and stays above the keys until they grow', () => {
    const subject = new Subject()
    expect(subject.at({ resident: 60 }).keyLimit(10)).toBe(174)
    subject.at({ resident: 240 })
    expect([10, 10, 11, 13].map((keys) => subject.keyLimit(keys))).toEqual([12, 12, 12, 12])
    expect(subject.at({ resident: 200 }).keyLimit(13)).toBe(37)
  })

  test.each([
    [230, 12],
    [234, 9],
  ])('counts new leases only if nothing is left: %d MiB', (resident, limit) => {
    const subject = new Subject().at({ resident })
    subject.keyLimit(10)
    expect(Math.round(subject.keyLimit(10, { leases: 4200 }))).toBe(limit)
  })

  test('falls at once, and rises slowly', () => {
    const subject = new Subject()
    subject.at({ resident: 122 }).keyLimit(50)
    const limits = [202, 122].map((resident) =>
      subject.at({ resident }).keyLimit(50, { afterMs: 500 }),
    )
    expect(limits).toEqual([72, 112])
  })
})

test("the backup's thread rests only while memory is short", () => {
  const restMs = (resident: number): number => new Subject().at({ resident, held: 0 }).policy.restMs
  expect([restMs(215), restMs(217)]).toEqual([0, 100])
})

test.each([
  [5, 14],
  [30, 31],
])('a busy member of 128 MiB with %d MiB of keys has a limit of %d for them', (keys, limit) => {
  expect(new Subject(Infinity, 128).at({ resident: 103, held: 0 }).keyLimit(keys)).toBe(limit)
})

test.each([
  [210, 102],
  [225, 72],
])(
  'deleted keys keep their room unless it is gone: at %d MiB, the limit is %d',
  (resident, limit) => {
    const subject = new Subject().at({ resident: 204, held: 0 })
    expect(subject.keyLimit(100)).toBe(102)
    expect(subject.at({ resident, held: 0 }).keyLimit(70)).toBe(limit)
  },
)
