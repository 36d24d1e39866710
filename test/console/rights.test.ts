import { expect, test } from 'vitest'
import { fromText, type Bytes } from '../../src/console/page/bytes.ts'
import { allowingRole, type Right, type RightType } from '../../src/console/page/rights.ts'

const right = (type: RightType, key: string, rangeEnd = ''): Right => ({
  type,
  key: fromText(key),
  rangeEnd: fromText(rangeEnd),
})
const roles = [
  { name: 'shop', rights: [right('READ', '/shop/', '/shop0'), right('READWRITE', '/cart')] },
  { name: 'late', rights: [right('WRITE', 'x', '\0')] },
]

test.each([
  ['READ', '/shop/1', 'shop'],
  ['WRITE', '/shop/1', undefined],
  ['READ', '/shop0', undefined],
  ['WRITE', '/cart', 'shop'],
  ['READ', '/cart/1', undefined],
  ['WRITE', 'zebra', 'late'],
  ['READ', 'zebra', undefined],
] as const)('may one with these roles %s %s? By %s', (type, key, expected) => {
  expect(allowingRole(roles, type, fromText(key))).toBe(expected)
})

test('the root role may do everything', () => {
  expect(allowingRole([{ name: 'root', rights: [] }], 'WRITE', '\xff' as Bytes)).toBe('root')
})
