import { expect, test } from 'vitest'
import { parseDelay, parseEndpoints } from '../../../src/cli/syntax/value-parsers.ts'

test('an endpoint keeps its brackets only around an IPv6 address', () => {
  expect(parseEndpoints('[127.0.0.1]:1,http://[db]:2,[::1]:3')).toEqual([
    '127.0.0.1:1',
    'http://db:2',
    '[::1]:3',
  ])
})

test('a delay is zero, a number of seconds, or a duration', () => {
  expect(['0', '0s', '5', '250ms', '1d'].map(parseDelay)).toEqual([0, 0, 5000, 250, 86_400_000])
  for (const text of ['-1s', '', 'soon']) expect(() => parseDelay(text)).toThrow('not a duration')
})
