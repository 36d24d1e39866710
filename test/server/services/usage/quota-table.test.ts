import fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { prefixRange } from '../../../../src/base/key-range.ts'
import { QUOTA_PREFIX } from '../../../../src/base/quota-keys.ts'
import { keyOf } from '../../../../src/mvcc/kv.ts'
import { Store } from '../../../../src/mvcc/store.ts'
import type { WriteTransaction } from '../../../../src/mvcc/write-transaction.ts'
import { QUOTAS_MAX, QuotaTable } from '../../../../src/server/services/usage/quota-table.ts'
import { MemoryBackend } from '../../../support/storage/memory-backend.ts'
import { TEST_FACTOR } from '../../../support/test-factor.ts'
import { bytes, k } from '../../support/requests.ts'

const OPEN = { isOpen: true }
const BATCH = 2

/** A store and its quotas. The test decides when each piece of background work advances. */
class Subject {
  backend = new MemoryBackend()
  store = new Store(this.backend)
  table = new QuotaTable(this.store, OPEN, BATCH)

  write(change: (transaction: WriteTransaction) => unknown): void {
    const transaction = this.store.beginWrite()
    change(transaction)
    this.table.onCommit(transaction.end())
  }

  put(keys: readonly string[], value: string): void {
    this.write((transaction) => keys.map((key) => transaction.put(k(key), bytes(value), 0n)))
  }

  setQuota(prefix: string, value = '{"bytes":1}'): void {
    this.put([QUOTA_PREFIX + prefix], value)
  }

  /** Deletes keys as the expiry of a large lease does. */
  expire(keys: readonly string[]): void {
    const live = keys.map(k).filter((key) => this.store.versionAt(key, this.store.currentRevision))
    this.write((transaction) => transaction.sweepKeys(live.toSorted()))
  }

  count(steps: number): void {
    for (const { count } of this.table.all) {
      let left = steps
      count.step(() => --left <= 0)
    }
  }

  async restart(): Promise<void> {
    this.store = await this.#restored()
    this.table = new QuotaTable(this.store, OPEN, BATCH)
  }

  /** The snapshot has a put that this member never applied. */
  async install(key: string): Promise<void> {
    const newer = await this.#restored()
    const transaction = newer.beginWrite()
    transaction.put(k(key), bytes('missed'), 0n)
    transaction.end()
    this.store.adopt(newer)
  }

  settle(): void {
    this.store.writeSweeps()
    while (this.store.compaction()?.step(100) !== undefined) continue
    this.count(Infinity)
  }

  /** The model: the sum of the backend's records. */
  storedBytes(prefix: string): number {
    return this.backend
      .records()
      .filter(({ value }) => keyOf(value).startsWith(prefix))
      .reduce((sum, { key, value }) => sum + key.length + value.length, 0)
  }

  #restored(): Promise<Store> {
    const { currentRevision: revision, compactedRevision, finishedCompactRevision } = this.store
    this.store.writeSweeps()
    this.backend = this.backend.copy()
    return Store.restore(this.backend, { revision, compactedRevision, finishedCompactRevision })
  }
}

const KEYS = ['a', 'a/', 'a/1', 'a/b/1', 'a/b/2', 'a/c', 'a0', '\xff/1']
const PREFIXES = ['a/', 'a/b/', '\xff', 'q']

interface Input {
  readonly keys: string[]
  readonly prefix: string
  readonly amount: number
}

const STEPS = {
  put: (one, { keys, amount }) => one.put(keys, 'x'.repeat(20 * amount)),
  delete: (one, { prefix }) => one.write((txn) => txn.deleteRange(prefixRange(k(prefix)))),
  sweep: (one, { prefix }) => one.write((txn) => txn.sweep(prefixRange(k(prefix)))),
  expire: (one, { keys }) => one.expire(keys),
  writeSweeps: ({ store }, { amount }) => store.writeSweeps(amount),
  mark: ({ store }, { amount }) => store.markCompacted(store.currentRevision - (amount % 3)),
  compact: ({ store }, { amount }) => store.compaction()?.step(amount),
  setQuota: (one, { prefix }) => one.setQuota(prefix),
  count: (one, { amount }) => one.count(amount),
  restart: (one) => one.restart(),
  install: (one, { prefix }) => one.install(prefix),
} satisfies Record<string, (subject: Subject, input: Input) => unknown>

const step = fc.record({
  name: fc.oneof(
    fc.constantFrom(...(Object.keys(STEPS) as (keyof typeof STEPS)[])),
    fc.constantFrom('put', 'mark', 'compact', 'count'),
  ),
  keys: fc.subarray(KEYS),
  prefix: fc.constantFrom(...PREFIXES),
  amount: fc.integer({ min: 1, max: 9 }),
})

test("a quota's count equals the stored bytes, whatever happens during and after its walk", async () => {
  const law = fc.asyncProperty(fc.array(step, { maxLength: 60 }), async (steps) => {
    const subject = new Subject()
    for (const value of ['old', 'newer']) subject.put(KEYS, value)
    subject.setQuota('a/')
    for (const one of steps) await STEPS[one.name](subject, one)
    subject.settle()
    const { store, table } = subject
    expect(table.all.length).toBe(store.count(prefixRange(QUOTA_PREFIX), store.currentRevision))
    for (const { key, usedBytes } of table.uses()) expect(usedBytes).toBe(subject.storedBytes(key))
  })
  await fc.assert(law, { numRuns: 400 * TEST_FACTOR })
})

test('a count ends beside a faster writer, and is never repeated', () => {
  const subject = new Subject()
  subject.put(['a/1', 'a/2'], 'x')
  subject.setQuota('a/')
  for (let round = 0; round < 3; round++) {
    subject.count(1)
    for (let i = 0; i < 10; i++) subject.put(['a/1'], 'x')
  }
  expect(subject.table.uses()[0]?.usedBytes).toBe(subject.storedBytes('a/'))
  const read = vi.spyOn(subject.store, 'recordOnce')
  subject.setQuota('a/', '{"bytes":2}')
  subject.store.markCompacted(subject.store.currentRevision)
  subject.settle()
  expect(read).not.toHaveBeenCalled()
})

test('a count may fall to zero, and fails an assertion below that', () => {
  const subject = new Subject()
  subject.put(['a/1'], 'x')
  const revision = { main: subject.store.currentRevision, sub: 0 }
  subject.setQuota('a/')
  subject.settle()
  const { count } = subject.table.all[0]!
  count.onDiscarded(k('a/1'), revision, subject.storedBytes('a/'))
  expect(count.bytes).toBe(0)
  expect(() => count.onDiscarded(k('a/1'), revision, 1)).toThrow('only bytes that were counted')
})

test('ignores and lists the bad quotas that an older release has accepted', () => {
  const subject = new Subject()
  subject.setQuota('')
  const values = ['', 'null', '{}', '[1]', '{"keys":-1}', '{"keys":"1"}', '{"key":1}']
  for (const value of values) subject.setQuota(`a${value}`, value)
  expect(subject.table.all).toEqual([])
  expect(subject.table.uses().filter(({ problem }) => problem)).toHaveLength(values.length + 1)
  for (let i = 0; i < QUOTAS_MAX; i++) subject.setQuota(`b${i}`)
  expect(subject.table.uses()[QUOTAS_MAX]?.problem).toContain('later ones are ignored')
})
