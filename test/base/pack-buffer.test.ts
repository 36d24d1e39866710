import { pack } from 'msgpackr'
import { expect, test } from 'vitest'
import { PackBuffer } from '../../src/base/pack-buffer.ts'

const MIB = 2 ** 20

/** Fills and clears one buffer with each size in turn, and returns the memory that it keeps. */
function keptAfter(...sizes: number[]): number {
  const buffer = new PackBuffer()
  for (const size of sizes) {
    buffer.append(new Uint8Array(size))
    buffer.clear()
  }
  expect(buffer.size).toBe(0)
  return buffer.bytes.buffer.byteLength
}

test('keeps its memory under a steady load, and frees it after a burst', () => {
  expect(keptAfter(4 * MIB, 2 * MIB)).toBeGreaterThan(4 * MIB)
  expect(keptAfter(MIB / 2, 10)).toBeGreaterThan(MIB / 2)
  expect(keptAfter(4 * MIB, 10)).toBe(0)
})

test.each([0, 255, 256, 65_535, 65_536])('writes %i bytes as msgpackr does', (length) => {
  const bytes = Buffer.alloc(length, 7)
  const buffer = new PackBuffer()
  buffer.binary(bytes)
  expect(buffer.bytes).toEqual(pack(bytes))
})
