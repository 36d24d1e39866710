import { expect, test } from 'vitest'
import { fromText, type Bytes } from '../../src/console/page/bytes.ts'
import {
  allowingRole,
  type Permission,
  type PermissionType,
} from '../../src/console/page/permissions.ts'

const permission = (type: PermissionType, key: string, rangeEnd = ''): Permission => ({
  type,
  key: fromText(key),
  rangeEnd: fromText(rangeEnd),
})
const roles = [
  {
    name: 'shop',
    permissions: [permission('READ', '/shop/', '/shop0'), permission('READWRITE', '/cart')],
  },
  { name: 'late', permissions: [permission('WRITE', 'x', '\0')] },
]

test.each([
  ['READ', '/shop/1', 'shop'],
  ['WRITE', '/shop/1', undefined],
  ['READ', '/shop0', undefined],
  ['WRITE', '/cart', 'shop'],
  ['READ', '/cart/1', undefined],
  ['WRITE', 'zebra', 'late'],
  ['READ', 'zebra', undefined],
] as const)('%s on %s is allowed by the role %s', (type, key, expected) => {
  expect(allowingRole(roles, type, fromText(key))).toBe(expected)
})

test('the root role may do everything', () => {
  expect(allowingRole([{ name: 'root', permissions: [] }], 'WRITE', '\xff' as Bytes)).toBe('root')
})
