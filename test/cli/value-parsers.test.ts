import { expect, test } from 'vitest'
import { parseEndpoints } from '../../src/cli/value-parsers.ts'

test('an endpoint keeps its brackets only around an IPv6 address', () => {
  expect(parseEndpoints('[127.0.0.1]:1,http://[db]:2,[::1]:3')).toEqual([
    '127.0.0.1:1',
    'http://db:2',
    '[::1]:3',
  ])
})
