import { expect, test } from 'vitest'

import { MemoryFiles } from '../../../src/storage/memory/memory-files.ts'
import { isSettled } from '../../server/support/doubles.ts'
import {
  bytes,
  entriesFrom,
  mustOpenLog,
  mustOpenState,
  plain,
} from '../../support/storage/storage.ts'

test('a kill keeps the acknowledged appends, and no later append resolves', async () => {
  const disk = new MemoryFiles()
  const { store } = await mustOpenLog('log', disk.open())
  await store.append({ entries: entriesFrom(1, 2) })
  const inFlight = store.append({ entries: entriesFrom(3, 1) })
  disk.kill()
  expect(await isSettled(inFlight)).toBe(false)
  const { recovered } = await mustOpenLog('log', disk.open())
  expect(plain(recovered.entries)).toEqual(plain(entriesFrom(1, 2)))
})

test("a killed store does not see its successor's writes", async () => {
  const disk = new MemoryFiles()
  const killed = await mustOpenState('state', disk.open())
  killed.store.put(bytes('k'), bytes('v'))
  await killed.store.saveCheckpoint(bytes('saved'))
  disk.kill()
  const { store, checkpoint } = await mustOpenState('state', disk.open())
  expect([checkpoint, store.get(bytes('k'))]).toEqual([bytes('saved'), bytes('v')])
  store.delete(bytes('k'))
  await store.close()
  expect(killed.store.get(bytes('k'))).toEqual(bytes('v'))
})

test('compacting the log frees its memory', async () => {
  const disk = new MemoryFiles()
  const held = (): number =>
    disk.tree
      .below('log')
      .flatMap(([, { live }]) => [...live.values()])
      .reduce((sum, { length }) => sum + length, 0)
  const { store } = await mustOpenLog('log', disk.open())
  for (let index = 1; index <= 500; index++) {
    await store.append({ entries: entriesFrom(index, 1, 1, 10_000) })
  }
  expect(held()).toBeGreaterThan(5_000_000)
  await store.compact(500)
  await store.dropTail(500)
  expect(held()).toBeLessThan(600_000)
  await store.close()
})
