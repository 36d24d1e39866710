import fc from 'fast-check'
import { expect, test } from 'vitest'
import { LastPages, PAGE_BYTES } from '../../../src/storage/leveldb/last-pages.ts'

const length = fc.oneof(fc.nat(3 * PAGE_BYTES), fc.constantFrom(0, 1, PAGE_BYTES - 1, PAGE_BYTES))
const appends = fc.array(fc.array(length, { maxLength: 3 }), { maxLength: 8 })

test('whole pages leave the appended bytes and then zeros, also with a reused buffer', () => {
  const memory = Buffer.from(new SharedArrayBuffer(4 * PAGE_BYTES)).fill(1)
  fc.assert(
    fc.property(appends, (writes) => {
      const last = new LastPages(memory)
      const file = Buffer.alloc(80 * PAGE_BYTES)
      const appended: Buffer[] = [Buffer.alloc(0)]
      for (const lengths of writes) {
        const pieces = lengths.map((bytes, i) => Buffer.alloc(bytes, `${appended.length}.${i} `))
        let next = 0
        do {
          next = last.append(pieces, next)
          expect([last.start % PAGE_BYTES, last.length % PAGE_BYTES]).toEqual([0, 0])
          file.set(memory.subarray(0, last.length), last.start)
        } while (next < pieces.length)
        appended.push(...pieces)
        expect(file.equals(Buffer.concat(appended, file.length))).toBe(true)
      }
      expect(last.end).toBe(Buffer.concat(appended).length)
    }),
  )
})
