import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { isValidConfState, membersOf, nextConfState } from '../../src/raft/conf-change.ts'
import type { ConfChange } from '../../src/raft/types.ts'
import { changed, confStateOf, EMPTY_CONF_STATE } from './support/conf-changes.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'

const ids = ['1', '2', '3', '4', '5', '6']

const change: fc.Arbitrary<ConfChange> = fc.record({
  type: fc.constantFrom('add-voter', 'add-learner', 'remove'),
  id: fc.constantFrom(...ids),
})

/** Each id is a voter, a learner or nobody. */
const start = fc
  .tuple(fc.constant('voter'), ...ids.slice(1).map(() => fc.constantFrom('voter', 'learner', '')))
  .map((roles) => {
    const are = (role: string): string[] => ids.filter((_, at) => roles[at] === role)
    return confStateOf(are('voter'), are('learner'))
  })

describe('membership changes', () => {
  test('membership changes match a model over sets and keep the configuration valid', () => {
    fc.assert(
      fc.property(start, fc.array(change, { maxLength: 8 }), (first, changes) => {
        let state = first
        for (const one of changes) {
          const result = nextConfState(state, one)
          const expected = changed(state, one)
          expect(result.ok ? result.confState : undefined).toEqual(expected)
          if (!result.ok) continue
          state = result.confState
          expect(isValidConfState(state)).toBe(true)
          expect(state.voters.some((id) => state.learners.includes(id))).toBe(false)
          expect(membersOf(state)).toEqual([...new Set(membersOf(state))].sort())
        }
      }),
      { numRuns: 600 * TEST_FACTOR },
    )
  })

  test('any majorities of two consecutive configurations overlap', () => {
    const overlap = (a: readonly string[], b: readonly string[]): boolean => {
      const common = a.filter((id) => b.includes(id)).length
      const majority = (list: readonly string[]): number => Math.floor(list.length / 2) + 1
      // The least that two majorities share, when each avoids the other where it can.
      const inA = Math.max(0, majority(a) - (a.length - common))
      const inB = Math.max(0, majority(b) - (b.length - common))
      return inA + inB > common
    }
    fc.assert(
      fc.property(start, fc.array(change, { maxLength: 8 }), (first, changes) => {
        let state = first
        for (const one of changes) {
          const result = nextConfState(state, one)
          if (!result.ok) continue
          expect(overlap(state.voters, result.confState.voters)).toBe(true)
          state = result.confState
        }
      }),
      { numRuns: 400 * TEST_FACTOR },
    )
  })

  test('a change that leaves no voter is refused', () => {
    const refused = { ok: false, error: 'no-voters' }
    const oneVoter = confStateOf(['1'], ['2'])
    expect(nextConfState(oneVoter, { type: 'remove', id: '1' })).toEqual(refused)
    expect(nextConfState(oneVoter, { type: 'add-learner', id: '1' })).toEqual(refused)
    expect(nextConfState(EMPTY_CONF_STATE, { type: 'add-learner', id: '1' })).toEqual(refused)
  })

  test.each([
    ['a learner that votes', { ...confStateOf(['1']), learners: ['1'] }],
    ['a voter twice', confStateOf(['1', '1'])],
    ['a member without an id', confStateOf(['1', ''])],
    ['a learner twice', confStateOf(['1'], ['2', '2'])],
    ['learners alone', confStateOf([], ['1'])],
  ])('a configuration with %s is invalid', (_, state) => {
    expect(isValidConfState(state)).toBe(false)
  })

  test('the empty configuration before bootstrap is valid', () => {
    expect(isValidConfState(EMPTY_CONF_STATE)).toBe(true)
  })
})
