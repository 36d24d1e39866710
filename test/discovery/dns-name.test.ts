import { expect, test } from 'vitest'
import { readHostName } from '../../src/discovery/dns-name.ts'

test('refuses a very long host before it converts it to Punycode', () => {
  // The conversion drops soft hyphens, so only the early check can refuse this.
  expect(readHostName(`b${'\u00ad'.repeat(2000)}üro`)).toBeUndefined()
})

test('accepts a host that is longer than a name only before its conversion', () => {
  const labels = (label: string): string => Array<string>(4).fill(label).join('.')
  expect(readHostName(labels('u\u0308'.repeat(50)))).toBe(labels(`xn--td${'a'.repeat(50)}`))
})
