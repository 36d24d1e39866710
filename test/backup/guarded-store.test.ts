import { expect, test, vi } from 'vitest'
import { guardedStore } from '../../src/backup/guarded-store.ts'
import { MemoryStore } from './memory-store.ts'

const BYTES = Buffer.from('revisions')
const CLOCK = { nowMs: () => 0 }

test('a write to a folder fails if the mount has gone between the check and the write', async () => {
  const admit = vi.fn(async () => undefined)
  const folder = guardedStore(new MemoryStore(), CLOCK, admit)
  await folder.write('first', BYTES)
  admit.mockResolvedValueOnce(undefined).mockRejectedValueOnce(new Error('not mounted'))
  await expect(folder.write('second', BYTES)).rejects.toThrow('not mounted')
})

test('writes to a bucket share one check', async () => {
  const admit = vi.fn(async () => undefined)
  const store = new MemoryStore()
  store.writeIntervalMs = 5000
  const bucket = guardedStore(store, CLOCK, admit)
  await bucket.write('first', BYTES)
  await bucket.write('second', BYTES)
  expect(admit).toHaveBeenCalledOnce()
})
