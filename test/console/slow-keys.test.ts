import { expect, test } from 'vitest'
import { slowKeys } from '../../src/console/page/cluster/slow-keys.ts'

const folder = (name: string) => ({ name, isFolder: true })
const LONG = 'k'.repeat(200)

test.each([
  ['one key', '/a', '', { name: '/a', isFolder: false }, []],
  ['a folder', '/a/', '/a0', folder('/a/'), []],
  ['a later page of a folder', '/a/b\0', '/a0', folder('/a/'), [['after', '/a/b']]],
  ['all keys', '\0', '\0', folder(''), []],
  [
    'a range that is no prefix',
    'a',
    'z',
    undefined,
    [
      ['from', 'a'],
      ['upTo', 'z'],
    ],
  ],
  ['a key that the log may have cut', LONG, '', undefined, [['keyStart', LONG]]],
])('a slow request for %s links only to a place that it names', (_, key, end, place, bounds) => {
  expect(slowKeys(key, end)).toEqual({ place, bounds })
})
