import { expect, test } from 'vitest'
import { applyPatch } from './patch.ts'

const patched = (text: string, was: string, is: string, ...uses: string[]): string =>
  applyPatch(text, { file: 'x.ts', was, is, uses })

test('a patch replaces the quoted code and nothing else', () => {
  expect(patched('if (a < b) f() // a < b', 'a < b', 'a <= b')).toBe('if (a <= b) f() // a < b')
})

test('a patch fails if the code is missing or appears twice', () => {
  expect(() => patched('if (a > b)', 'a < b', '')).toThrow('0 times')
  expect(() => patched('a < b && a < b', 'a < b', '')).toThrow('2 times')
  expect(() => patched('c < d && e < f', 'a < b', '')).toThrow('2 times')
})

test('a patch follows renamed variables and private members', () => {
  expect(patched('x < this.#y', 'a < this.#b', 'this.#b - a.a')).toBe('this.#y - x.a')
})

test('a patch prefers the match with the fewest renames', () => {
  expect(patched('x < y; a < y; z < w', 'a < b', 'b')).toBe('x < y; y; z < w')
})

test.each([
  ['x < y', 'a < a'],
  ['x < x', 'a < b'],
  ['a.first', 'a.last'],
  ['f({ first: a })', 'f({ last: a })'],
  ["a === 'won'", "a === 'lost'"],
  ['a = true', 'a = b'],
  ['if (a) { f(); g() }', 'if (a) f()'],
])('a patch does not take %s for %s', (text, was) => {
  expect(() => patched(text, was, '')).toThrow('0 times')
})

test('a patch keeps the key of a shorthand property whose variable was renamed', () => {
  expect(patched('f({ error: e })', 'f({ error })', '[{ error }]')).toBe('[{ error: e }]')
  expect(patched('f({ error })', 'f({ error: e })', 'f(e)')).toBe('f(error)')
})

test('a patch ignores comments, layout and the wording of messages', () => {
  const text =
    "if (a) {\n  // it's new\n  return (\n    f(\n      b,\n      `no ${b}`,\n    )\n  )\n}\ng()"
  expect(patched(text, "if (a) return f(b, 'b is missing')", 'b')).toBe('b\ng()')
})

test('a patch resolves other names through `uses`, and rejects a name that it cannot resolve', () => {
  expect(patched('const n = 1; f()', 'f()', 'f(max, $new)', 'const max = 1')).toBe(
    'const n = 1; f(n, $new)',
  )
  expect(() => patched('const n = 1; f()', 'f()', 'f(n)')).toThrow('quotes n')
})
