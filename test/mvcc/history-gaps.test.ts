import { expect, test } from 'vitest'
import { keyFromBytes } from '../../src/base/key.ts'
import { encodeRevisionParts } from '../../src/mvcc/revision.ts'
import { Store } from '../../src/mvcc/store.ts'
import { MemoryBackend } from '../support/storage/memory-backend.ts'

async function countChanges(store: Store): Promise<number> {
  let count = 0
  for await (const batch of store.history(1, store.currentRevision)) count += batch.length
  return count
}

test.for([
  ['the first revision', 2, 0],
  ['the start of a transaction', 3, 0],
  ['the middle of a transaction', 3, 1],
  ['the last revision', 4, 0],
] as const)(
  'a history that lacks %s fails, unless it was restored that way',
  async ([, main, sub]) => {
    const backend = new MemoryBackend()
    const store = new Store(backend)
    for (const keys of ['a', 'bcd', 'e']) {
      const write = store.beginWrite()
      for (const key of keys) write.put(keyFromBytes(Buffer.from(key)), Buffer.of(1), 0n)
      write.end()
    }
    expect(await countChanges(store)).toBe(5)
    backend.delete(encodeRevisionParts(main, sub, false))
    await expect(countChanges(store)).rejects.toThrow('a record is missing')
    const marks = { revision: 4, compactedRevision: -1, finishedCompactRevision: -1 }
    expect(await countChanges(await Store.restore(backend, marks))).toBe(4)
  },
)
