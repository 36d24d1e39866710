import { expect, test } from 'vitest'
import { isOfThisMachine } from '../../../src/discovery/client/local-address.ts'

test.each([
  ['127.0.0.1', true],
  ['127.0.1.1', true],
  ['::1', true],
  ['fe80::1%eth0', true],
  ['10.127.0.1', false],
  ['fd00::1', false],
])('%s works only on its own machine: %s', (address, expected) => {
  expect(isOfThisMachine(address)).toBe(expected)
})
