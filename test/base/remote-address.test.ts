import { expect, test } from 'vitest'
import { remoteAddressOf } from '../../src/base/remote-address.ts'

test.each([
  ['10.0.0.1', '10.0.0.1:7'],
  ['::ffff:10.0.0.1', '10.0.0.1:7'],
  ['::1', '[::1]:7'],
  ['fe80::1%eth0', '[fe80::1%eth0]:7'],
  [undefined, undefined],
])('formats %s as %s', (remoteAddress, expected) => {
  expect(remoteAddressOf({ remoteAddress, remotePort: 7 })).toBe(expected)
})
