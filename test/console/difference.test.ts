import { expect, test } from 'vitest'
import { differenceOf } from '../../src/console/page/difference-lines.ts'

const lines = (from: number, to: number): string =>
  Array.from({ length: to - from + 1 }, (_, i) => `line ${from + i}`).join('\n')

test('what has not changed is folded, but for what stands around a change', () => {
  const shown = differenceOf(lines(1, 20), `${lines(1, 9)}\nnew\n${lines(11, 20)}`)
  expect(shown.map((line) => (line.type === 'folded' ? `… ${line.count}` : line.text))).toEqual([
    '… 6',
    ...['line 7', 'line 8', 'line 9', 'line 10', 'new', 'line 11', 'line 12', 'line 13'],
    '… 7',
  ])
  expect(shown.filter(({ type }) => type === 'removed' || type === 'added')).toHaveLength(2)
})

test('texts that are the same have no difference, and an empty one has no lines', () => {
  expect(differenceOf('a', 'a')).toEqual([])
  expect(differenceOf('', 'a')).toEqual([{ type: 'added', text: 'a' }])
})

test('texts that have nothing in common are compared in no time', () => {
  const long = (mark: string): string =>
    Array.from({ length: 20_000 }, (_, i) => `${mark}${i}`).join('\n')
  expect(differenceOf(long('a'), long('b'))).toHaveLength(40_000)
})
