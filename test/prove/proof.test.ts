import { expect, test } from 'vitest'
import { holds, tally, type Verdict } from './proof.ts'

test('a part holds if something passed and nothing failed', () => {
  expect(holds({}, ['passed', 'skipped', 'excused'])).toBe(true)
  expect(holds({}, ['passed', 'failed'])).toBe(false)
  expect(holds({}, ['skipped', 'undecided', 'excused'])).toBe(false)
  expect(holds({ share: 0.5 }, [])).toBe(false)
})

test('a part holds only if nine runs in ten are decided, not counting skipped and excused ones', () => {
  const eight = Array.from({ length: 8 }, (): Verdict => 'passed')
  expect(holds({}, [...eight, 'passed', 'undecided', 'skipped', 'excused'])).toBe(true)
  expect(holds({}, [...eight, 'undecided', 'skipped', 'excused'])).toBe(false)
})

test('a part with planted bugs holds if enough of them were found', () => {
  expect(holds({ share: 0.75 }, ['passed', 'passed', 'passed', 'failed'])).toBe(true)
  expect(holds({ share: 0.75 }, ['passed', 'passed', 'undecided', 'failed'])).toBe(false)
})

test('the tally counts each verdict apart', () => {
  expect(tally(['undecided', 'passed', 'passed'])).toBe('2 passed, 1 undecided')
})
