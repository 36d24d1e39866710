/**
 * Chaos runs with subjects: the other faults of the edge, and the controls that must break the
 * laws.
 */

import { describe, expect, it } from 'vitest'
import { sentences } from '../keep.ts'
import { shortRun } from '../short-run.ts'
import { LAW_CONTROLS } from './controls.ts'
import { OTHER_FAULTS, testLawsUnder } from './law-runs.ts'

describe('the laws', () => {
  testLawsUnder(OTHER_FAULTS)

  it.each(LAW_CONTROLS.map(({ name }) => name))('the control %s breaks a law', async (name) => {
    const result = await shortRun([name], 1, { nodes: 1, hasSubjects: true })
    expect(result.judgement.problems).not.toEqual([])
    expect(result.judgement.isGood, sentences(result)).toBe(true)
  })
})
