/** Merges and prunes chains in memory, over days of made-up time. */

import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { BackupStore } from '../../src/backup/backup-store.ts'
import { holesOf, readClusterCatalog } from '../../src/backup/chain/catalog.ts'
import { LogReader } from '../../src/backup/chain/log-reader.ts'
import { expiredFiles, mergeLog } from '../../src/backup/continuous/chain-upkeep.ts'
import { FolderStore } from '../../src/backup/folder-store.ts'
import { CHAIN, ChainFiles, NINE } from './chain-files.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE

class MemoryStore extends FolderStore {
  readonly files = new Map<string, Buffer>()

  override async list() {
    return [...this.files.keys()]
      .toSorted()
      .map((name) => ({ name, bytes: this.files.get(name)!.length }))
  }

  override async read(name: string) {
    return (
      this.files.get(name) ?? Promise.reject(Object.assign(new Error(name), { code: 'ENOENT' }))
    )
  }

  override async write(name: string, bytes: Uint8Array) {
    this.files.set(name, Buffer.from(bytes))
  }

  override async remove(name: string) {
    this.files.delete(name)
    return true
  }
}

const catalogOf = (store: BackupStore) => readClusterCatalog(store, CHAIN.clusterId)

async function mergeAll(store: BackupStore, nowMs: number): Promise<string[]> {
  const damaged: string[] = []
  const { chains } = await catalogOf(store)
  await mergeLog(store, chains[0]!.log, nowMs, (name) => void damaged.push(name))
  return damaged
}

async function revisionsIn(reader: LogReader): Promise<number[]> {
  const revisions: number[] = []
  for await (const entries of reader.entries()) {
    for (const entry of entries) if (entry.type === 'revisions') revisions.push(entry.first)
  }
  return revisions
}

describe('merging', () => {
  test('leaves one file for each past hour and minute, and a reader with an old listing misses nothing', async () => {
    const store = new MemoryStore('')
    const files = new ChainFiles(store)
    const base = files.position
    await files.snapshot()
    const count = 130 * 3
    for (let n = 0; n < count; n++) await files.put(20_000, `k${n}`)
    const [listed] = (await catalogOf(store)).chains
    const all = Array.from({ length: count }, (_, n) => n + 2)
    for (const expected of [1 + count + 12, 1 + 12 + 1]) {
      await mergeAll(store, files.position.timeMs)
      expect(store.files.size).toBe(expected)
      expect(await revisionsIn(new LogReader(store, listed!, base))).toEqual(all)
      const [fresh] = (await catalogOf(store)).chains
      expect(await revisionsIn(new LogReader(store, fresh!, base))).toEqual(all)
    }
  })

  test('keeps a silence visible, and reports a damaged file instead of merging it', async () => {
    const store = new MemoryStore('')
    const files = new ChainFiles(store)
    await files.put(1, 'a')
    await files.silence(5000)
    await files.put(1, 'b')
    const damaged = await files.put(1, 'c')
    await store.write(damaged, Buffer.from('damaged'))
    expect(await mergeAll(store, NINE + HOUR)).toEqual([damaged])
    expect(store.files.size).toBe(4)
  })
})

test('pruning keeps the whole period restorable, makes no hole, and removes older revisions', async () => {
  const count = fc.nat({ max: 3 })
  const retentions = fc.record({
    hourly: count,
    daily: count,
    weekly: count,
    revisionsMs: fc.integer({ min: 1, max: 30 }).map((hours) => hours * HOUR),
  })
  const periods = fc.array(
    fc.array(fc.integer({ min: 1, max: 3 * HOUR }), { minLength: 1, maxLength: 3 }),
    { minLength: 1, maxLength: 20 },
  )
  const law = fc.asyncProperty(retentions, periods, async (retention, snapshots) => {
    const store = new MemoryStore('')
    const files = new ChainFiles(store)
    for (const pauses of snapshots) {
      await files.snapshot()
      for (const ms of pauses) await files.put(ms, 'k')
      const end = files.position
      for (const name of expiredFiles(await catalogOf(store), retention, end.timeMs))
        await store.remove(name)
      const catalog = await catalogOf(store)
      const span = catalog.spans.at(-1)!
      const startMs = Math.max(NINE, end.timeMs - retention.revisionsMs)
      expect({ to: span.to, holes: holesOf(catalog) }).toEqual({ to: end, holes: [] })
      expect(span.from.timeMs).toBeLessThanOrEqual(startMs)
      const anchor = span.snapshots.findLast(({ at }) => at.timeMs <= startMs)!
      expect(span.chain.log[0]!.to.timeMs).toBeGreaterThanOrEqual(anchor.at.timeMs)
    }
  })
  await fc.assert(law)
})
