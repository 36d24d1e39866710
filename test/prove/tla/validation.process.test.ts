import { expect, test } from 'vitest'
import { MUTANTS } from '../../sim/mutants/catalogue.ts'
import { RULE_BREAKERS } from './rule-breakers.ts'
import type { Trace } from './trace.ts'
import { validationsOf } from './validation.ts'

const TRACE: Trace = {
  members: 1,
  founders: 1,
  commit: 1,
  lines: [
    ['Campaign', 1],
    ['Lead', 1],
  ],
  events: [],
}
const COMPLETE = 'Model checking completed. No error has been found.'

test('accepts only the traces that TLC consumed to their end, and names a refused line', () => {
  const output = [
    '<<"consumed", 1, 1>>',
    '<<"consumed", 2, 1>>',
    '<<"consumed", 3, 1>>',
    '<<"consumed", 1, 2>>',
    '<<"violated", 3, "LogInv">>',
    COMPLETE,
  ]
  expect(validationsOf([TRACE, TRACE, TRACE, TRACE], output.join('\n'))).toEqual([
    { type: 'accepted', detail: '2 lines' },
    { type: 'refused', detail: 'line 2 is refused: <<"Lead",1>>' },
    { type: 'refused', detail: 'line 2 violates LogInv: <<"Lead",1>>' },
    { type: 'refused', detail: 'line 1 is refused: <<"Campaign",1>>' },
  ])
})

test('an error of TLC or an empty trace decides nothing', () => {
  const failed = validationsOf([TRACE], '<<"consumed", 1, 1>>\nError: TLC threw an exception')
  const empty = validationsOf([{ ...TRACE, lines: [] }], COMPLETE)
  expect([...failed, ...empty].map(({ type }) => type)).toEqual(['undecided', 'undecided'])
})

test('every mutant of the proof is in the catalog', () => {
  expect(MUTANTS.map(({ name }) => name)).toEqual(expect.arrayContaining(RULE_BREAKERS))
})
