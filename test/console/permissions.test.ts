import { expect, test } from 'vitest'
import { fromText, type Bytes } from '../../src/console/page/bytes.ts'
import {
  allowingRole,
  permissionOf,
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

test('a grant adds to what the role has on the same keys, and to nothing else', () => {
  const role = { name: 'app', permissions: [permission('READ', '/a/', '/a0')] }
  const typeOf = (name: string, isPrefix: boolean): unknown =>
    Reflect.get(permissionOf(role, 'WRITE', fromText(name), isPrefix), 'permType')
  expect([typeOf('/a/', true), typeOf('/a/', false), typeOf('/b/', true)]).toEqual([
    'READWRITE',
    'WRITE',
    'WRITE',
  ])
})

test.each([true, false])('a grant without a key covers every key (as a prefix: %s)', (isPrefix) => {
  const granted = permissionOf({ name: 'app', permissions: [] }, 'READ', fromText(''), isPrefix)
  expect(granted).toEqual({ permType: 'READ', key: 'AA==', range_end: 'AA==' })
})
