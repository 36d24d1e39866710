import { crc32 as zlibCrc32 } from 'node:zlib'
import fc from 'fast-check'
import { expect, test } from 'vitest'

import { crc32c, portableCrc32c } from '../../src/base/crc32c.ts'
import { crc32, fastestChecksums, rangeCrc32c, viewOf } from '../../src/storage/native-crc32c.ts'

test('the CPU instruction and JavaScript give the same checksum for long inputs', () => {
  const hasBinary = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch)
  if (hasBinary) expect(fastestChecksums().crc32c).not.toBe(portableCrc32c)
  const bytes = fc.uint8Array({ minLength: 500, maxLength: 1500, size: 'max' })
  fc.assert(
    fc.property(bytes, fc.nat(500), fc.nat(0xffff_ffff), (whole, skip, previous) => {
      const rest = whole.subarray(skip)
      const expected = portableCrc32c(rest, previous)
      expect(rangeCrc32c(viewOf(whole), skip, whole.length, previous)).toBe(expected)
      expect(crc32c(rest, previous)).toBe(expected)
    }),
    { numRuns: 50 },
  )
})

test("CRC-32 is zlib's at every length and with every seed", () => {
  const bytes = fc.uint8Array({ minLength: 3000, maxLength: 5000 })
  fc.assert(
    fc.property(bytes, fc.nat(3000), fc.nat(0xffff_ffff), (whole, skip, previous) => {
      const rest = whole.subarray(skip)
      expect(crc32(rest, previous)).toBe(zlibCrc32(rest, previous))
    }),
    { numRuns: 30, endOnFailure: true },
  )
})
