import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { keyRange, prefixRange, rangeContains } from '../../src/base/key-range.ts'
import { keyFromText } from '../../src/base/key.ts'
import { pastChanges, type ChangeQuery } from '../../src/mvcc/past-changes.ts'
import { scannedChanges } from '../../src/mvcc/scanned-changes.ts'
import { Store, type PastChange } from '../../src/mvcc/store.ts'
import { MemoryBackend } from '../support/storage/memory-backend.ts'

const NO_VALUE = new Uint8Array(0)
const key = fc.nat(200).map((n) => keyFromText(String(n).padStart(3, '0')))
const txn = fc.array(
  fc.record({ key, isDeletion: fc.boolean(), bytes: fc.constantFrom(0, 0, 0, 0, 50) }),
  { maxLength: 5 },
)

const noPause = (): Promise<void> => Promise.resolve()

type Pager = (store: Store, query: ChangeQuery) => Promise<readonly PastChange[]>

const PAGERS: Record<string, Pager> = {
  'the index': (store, query) => pastChanges(store.index, query, noPause),
  'a scan': async (store, query) => {
    const page = await scannedChanges(store, { ...query, maxBytes: 150 }, noPause, 0)
    if (page!.changes.length === query.max) expect(page!.isCut).toBe(true)
    return page!.changes.map(({ record: _record, ...change }) => change)
  },
}

async function allPages(
  store: Store,
  query: Omit<ChangeQuery, 'before'>,
  pager: Pager,
): Promise<PastChange[]> {
  const found: PastChange[] = []
  for (;;) {
    const before = found.at(-1) ?? { main: store.currentRevision, sub: Infinity }
    const page = await pager(store, { ...query, before })
    if (page.length === 0) return found
    found.push(...page)
  }
}

function putAll(store: Store, prefix: string, count: number, value = NO_VALUE): void {
  for (let first = 0; first < count; first += 100) {
    const write = store.beginWrite()
    for (let i = first; i < first + 100; i++) write.put(keyFromText(prefix + i), value, 0n)
    write.end()
  }
}

test.each(Object.keys(PAGERS))(
  'the pages from %s hold every readable change once, newest first',
  async (name) => {
    const txns = fc.array(txn, { maxLength: 200, size: 'max' })
    const bounds = fc.record({ start: key, end: key, after: fc.nat(60), compacted: fc.nat(80) })
    const law = fc.asyncProperty(txns, bounds, fc.nat(30), async (list, limits, size) => {
      const store = new Store(new MemoryBackend())
      for (const changes of list) {
        const write = store.beginWrite()
        for (const change of changes) {
          if (change.isDeletion) write.deleteRange({ type: 'point', key: change.key })
          else write.put(change.key, new Uint8Array(change.bytes), 0n)
        }
        write.end()
      }
      store.markCompacted(limits.compacted)
      store.compaction()?.step(limits.after)
      const range = keyRange(limits.start, limits.end)
      const { after } = limits
      const query = { range, after, compacted: store.compactedRevision, max: size + 1 }
      const expected = store
        .newestChanges({ type: 'all' }, 1000)
        .filter((change) => change.main > after && rangeContains(range, change.key))
      expect(await allPages(store, query, PAGERS[name]!)).toEqual(expected)
    })
    await fc.assert(law, { numRuns: 100 })
  },
)

test('a large range is read in slices, and unchanged parts are skipped', async () => {
  const store = new Store(new MemoryBackend())
  for (let i = 0; i < 5000; i++) {
    const write = store.beginWrite()
    write.put(keyFromText(String(i)), NO_VALUE, 0n)
    write.end()
  }
  const slicesAfter = async (after: number): Promise<number> => {
    let slices = 0
    const query = { range: { type: 'all' }, after, compacted: -1, max: 5000 } as const
    const before = { main: Infinity, sub: 0 }
    const found = await pastChanges(store.index, { ...query, before }, async () => void slices++)
    expect(found).toHaveLength(5001 - after)
    return slices
  }
  expect([await slicesAfter(1), await slicesAfter(4900)]).toEqual([4, 0])
})

describe('a scan', () => {
  const scan = (store: Store, prefix: string, max = 100) => {
    const before = { main: store.currentRevision, sub: Infinity }
    const range = prefixRange(keyFromText(prefix))
    const query = { range, after: 0, before, max, maxBytes: 100_000, compacted: -1 }
    return scannedChanges(store, query, noPause, 2000)
  }

  test('serves a large range, but neither a small one nor one that others have buried', async () => {
    const store = new Store(new MemoryBackend())
    putAll(store, 'large/', 3000)
    putAll(store, 'small/', 500)
    expect((await scan(store, 'large/'))?.changes).toHaveLength(100)
    expect(await scan(store, 'small/')).toBeUndefined()
    putAll(store, 'other/', 1000)
    expect(await scan(store, 'large/')).toBeUndefined()
  })

  test('ends its page early if the values are large', async () => {
    const store = new Store(new MemoryBackend())
    putAll(store, 'large/', 3000, new Uint8Array(1000))
    const page = await scan(store, 'large/', 2000)
    expect([page?.changes.length, page?.isCut]).toEqual([100, true])
  })

  test('waits for no deletion that is still being written', async () => {
    const store = new Store(new MemoryBackend())
    putAll(store, 'large/', 3000)
    const write = store.beginWrite()
    write.sweep(prefixRange(keyFromText('large/1')))
    write.end()
    expect(await scan(store, 'large/')).toBeUndefined()
    store.writeSweeps()
    expect((await scan(store, 'large/'))?.changes[0]).toMatchObject({
      key: 'large/1999',
      version: 0,
    })
  })
})
