/** Sealing lets a log drop everything that it has, without losing what comes next. */

import { expect, test } from 'vitest'
import type { Entry } from '../../../src/raft/types.ts'
import { filesWith } from '../../support/storage/files-with.ts'
import { mustOpenLog, temporaryDirectory } from '../../support/storage/storage.ts'

function entry(index: number, term: number, text: string): Entry {
  return { type: 'EntryNormal', index, term, data: Buffer.from(text) }
}

test('drops overwritten entries beyond the end of the log too, and keeps the vote', async () => {
  const path = await temporaryDirectory()
  const { store } = await mustOpenLog(path)
  const hardState = { term: 2, vote: 'a', commit: 2 }
  await store.append({ entries: [1, 2, 3].map((index) => entry(index, 1, 'secret')) })
  await store.append({ entries: [entry(2, 2, 'secret')], hardState })
  expect(await store.seal()).toBe(2)
  await store.compact(2)
  await store.dropTail(2)
  expect(filesWith('secret', path)).toEqual([])
  await store.close()
  const again = await mustOpenLog(path)
  await again.store.close()
  expect(again.recovered).toMatchObject({ hardState, compacted: 2, entries: [] })
})

test('an append that arrives during the empty block waits for it', async () => {
  const path = await temporaryDirectory()
  const { store } = await mustOpenLog(path)
  const append = store.append.bind(store)
  let appended: Promise<void> | undefined
  store.append = (empty) => {
    store.append = append
    queueMicrotask(() => void (appended = append({ entries: [entry(1, 1, 'kept')] })))
    return append(empty)
  }
  await store.seal()
  await appended
  await store.close()
  const again = await mustOpenLog(path)
  await again.store.close()
  expect(again.recovered.entries).toMatchObject([{ index: 1 }])
})
