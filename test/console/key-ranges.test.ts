import fc from 'fast-check'
import { expect, test } from 'vitest'
import { keyPermissionsOf } from '../../src/auth/key-permissions.ts'
import { keyRange } from '../../src/base/key-range.ts'
import type { Key } from '../../src/base/key.ts'
import type { Bytes } from '../../src/console/page/bytes.ts'
import { covers, outermost, prefixOf, rangeOf } from '../../src/console/page/key-ranges.ts'

const key = fc.string({ unit: fc.constantFrom('\0', 'a', 'b', '\xff'), minLength: 1, maxLength: 2 })
const pair = fc
  .tuple(key, fc.oneof(key, fc.constantFrom('', '\0')))
  .filter(([start, end]) => end === '' || end === '\0' || end > start)

function range([start, end]: readonly [string, string]): ReturnType<typeof rangeOf> {
  return rangeOf(start as Bytes, end as Bytes)
}

test('the page allows exactly the ranges that the server allows', () => {
  const law = fc.property(fc.array(pair, { maxLength: 5 }), pair, (granted, wanted) => {
    const server = keyPermissionsOf(
      granted.map(([start, end]) => ({ type: 'read', key: start as Key, rangeEnd: end as Key })),
    )
    expect(covers(outermost(granted.map(range)), range(wanted))).toBe(
      server.allow('read', keyRange(wanted[0] as Key, wanted[1] as Key)),
    )
  })
  fc.assert(law, { numRuns: 2000, seed: 1 })
})

test('a prefix within another one is dropped, and a single key is no prefix', () => {
  const pairs = [
    ['/a/b/', '/a/b0'],
    ['/a/', '/a0'],
    ['/c', ''],
    ['/a/', '/a0'],
  ] as const
  expect(outermost(pairs.map(range)).map(prefixOf)).toEqual(['/a/', undefined])
  expect(prefixOf(range(['\0', '\0']))).toBe('')
})
