import { createHook } from 'node:async_hooks'
import { rm, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { expect, test } from 'vitest'

import { directoryBytes } from '../../../src/storage/leveldb/level.ts'
import { mustOpenState, temporaryDirectory } from '../../support/storage/storage.ts'

/** Returns the number of calls that `work` makes to the pool, and the most that were pending. */
async function poolCallsOf(work: () => Promise<unknown>): Promise<{ all: number; most: number }> {
  const pending = new Set<number>()
  const calls = { all: 0, most: 0 }
  const hook = createHook({
    init: (id, type) => {
      if (type !== 'FSREQPROMISE') return
      calls.all++
      calls.most = Math.max(calls.most, pending.add(id).size)
    },
    before: (id) => void pending.delete(id),
  }).enable()
  await work().finally(() => hook.disable())
  return calls
}

test('remembers the sizes of finished tables, and of no other file', async () => {
  const directory = await temporaryDirectory()
  const known = new Map<string, number>()
  const [finished, growing, log] = ['1.ldb', '2.ldb', '3.log'].map((name) => join(directory, name))
  for (const path of [finished!, growing!, log!]) await writeFile(path, '1')
  for (const path of [finished!, log!]) await utimes(path, 0, 0)
  expect(await directoryBytes(directory, known)).toBe(3)
  for (const path of [finished!, growing!, log!]) await writeFile(path, '12')
  expect(await directoryBytes(directory, known)).toBe(5)
  await rm(finished!)
  expect([await directoryBytes(directory, known), known.size]).toEqual([4, 0])
})

test("leaves LevelDB's info log and manifest out of the size", async () => {
  const directory = await temporaryDirectory()
  for (const name of ['1.ldb', 'LOG', 'MANIFEST-000004'])
    await writeFile(join(directory, name), '1')
  expect(await directoryBytes(directory)).toBe(1)
})

test('many requests for the size of a state put few calls into the pool', async () => {
  const directory = await temporaryDirectory()
  const { store } = await mustOpenState(directory)
  for (let i = 0; i < 200; i++) await writeFile(join(directory, `file-${i}`), '')
  const asking = () => Promise.all(Array.from({ length: 50 }, () => store.diskBytes()))
  const { all, most } = await poolCallsOf(asking)
  await store.close()
  expect(all).toBeLessThan(1000)
  expect(most).toBeLessThan(100)
})
