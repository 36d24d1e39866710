import { expect, test } from 'vitest'
import { keyFromText, type Key } from '../../../src/base/key.ts'
import { CaselessFinder } from '../../../src/console/server/caseless-finder.ts'

test.each([
  ['münchen', '/de/MÜNCHEN', 4],
  ['МОСКВА', '/я/москва', 4],
  ['配置/App', '/配置/aPP', 1],
  ['ΟΔΟΣ', 'οδοστρωμα', 0],
  ['é', 'İİÉ', 4],
  ['münchen', '/de/MUNCHEN', -1],
])('"%s" in "%s" is at byte %i', (wanted, text, offset) => {
  expect(new CaselessFinder(keyFromText(wanted)).indexIn(keyFromText(text))).toBe(offset)
})

test('bytes that are not UTF-8 match only themselves', () => {
  const finder = new CaselessFinder('\xc9\xff' as Key)
  expect(['a\xc9\xff', 'a\xe9\xff'].map((bytes) => finder.indexIn(bytes as Key))).toEqual([1, -1])
})
