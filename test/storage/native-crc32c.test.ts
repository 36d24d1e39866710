import fc from 'fast-check'
import { expect, test } from 'vitest'

import { crc32c, portableCrc32c } from '../../src/base/crc32c.ts'
import { fastestCrc32c, rangeCrc32c, viewOf } from '../../src/storage/native-crc32c.ts'

test('the CPU instruction and JavaScript give the same checksum for long inputs', () => {
  const hasBinary = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch)
  if (hasBinary) expect(fastestCrc32c()).not.toBe(portableCrc32c)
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
