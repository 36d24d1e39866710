import fc from 'fast-check'
import { expect, test } from 'vitest'
import { fromText } from '../../src/console/page/bytes.ts'
import { ChangeList, KEPT_CHANGES } from '../../src/console/page/live/change-list.ts'

function add(list: ChangeList, text: string, count = 1): void {
  const now = { key: fromText('/k'), value: fromText(text), lease: '', version: 1 }
  for (let i = 0; i < count; i++) {
    list.add({ isDeletion: false, now: { ...now, modRevision: 1, createRevision: 1 } })
  }
}

function shownBy(list: ChangeList, filter: string): string[] {
  list.setFilter(filter)
  const wanted = list.entries.filter((entry) => list.isWanted(entry))
  return wanted.map((entry) => (entry.type === 'change' ? entry.value : entry.type))
}

test('a busy key does not push a match out, and other filters show the loss', () => {
  const list = new ChangeList()
  list.setFilter('ra')
  add(list, 'rare')
  add(list, 'busy', 3 * KEPT_CHANGES)
  expect(shownBy(list, 'RARE')).toEqual(['rare'])
  expect(shownBy(list, 'r')).toEqual(['dropped', 'rare'])
  expect(shownBy(list, '')).toEqual([...Array<string>(KEPT_CHANGES).fill('busy'), 'dropped'])
})

test('large values are dropped by their bytes', () => {
  const list = new ChangeList()
  add(list, 'x'.repeat(1024 * 1024), 20)
  expect(list.entries.map(({ type }) => type)).toEqual([
    ...Array<string>(15).fill('change'),
    'dropped',
  ])
})

test('under any filters, the list stays bounded, and shows a mark if a match is missing', () => {
  const texts = fc.constantFrom('a', 'ab', 'b')
  const filters = fc.constantFrom('', 'a', 'ab', 'b')
  const steps = fc.array(fc.tuple(texts, fc.constantFrom(1, 600, 1100), filters))
  fc.assert(
    fc.property(steps, (given) => {
      const list = new ChangeList()
      for (const [i, [text, count, filter]] of given.entries()) {
        add(list, text, count)
        const shown = shownBy(list, filter)
        const matches = given.slice(0, i + 1).filter(([one]) => one.includes(filter))
        const total = matches.reduce((sum, [, added]) => sum + added, 0)
        expect(shown.length === total || shown.includes('dropped')).toBe(true)
        expect(list.entries.length).toBeLessThanOrEqual(3 * KEPT_CHANGES + 1)
      }
    }),
    { numRuns: 30 },
  )
})
