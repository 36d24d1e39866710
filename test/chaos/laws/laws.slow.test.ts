/** Chaos runs with subjects: the faults of the edge, and the controls that must break the laws. */

import { describe, expect, it } from 'vitest'
import { FAULTS, missing } from '../catalogue.ts'
import { ADDRESS_FAULTS } from '../edge/address-faults.ts'
import { CLIENT_FAULTS } from '../edge/client-faults.ts'
import { sentences } from '../keep.ts'
import { expectCorrectRun, shortRun } from '../short-run.ts'
import { LAW_CONTROLS } from './controls.ts'

const EDGE = [...ADDRESS_FAULTS, ...CLIENT_FAULTS].map(({ name }) => name)
const NAMES = [...EDGE, 'disk-nearly-full']

describe('the laws', () => {
  it.for(NAMES)('everybody is served and ends when told to under %s', async (name, { skip }) => {
    const faults = FAULTS.filter((fault) => fault.name === name)
    const nodes = Math.min(...faults.flatMap((fault) => fault.nodes))
    const reason = missing({ faults, nodes })
    skip(reason !== undefined, reason)
    await expectCorrectRun([name], 1, { nodes, hasSubjects: true })
  })

  it.each(LAW_CONTROLS.map(({ name }) => name))('the control %s breaks a law', async (name) => {
    const result = await shortRun([name], 1, { nodes: 1, hasSubjects: true })
    expect(result.judgement.problems).not.toEqual([])
    expect(result.judgement.isGood, sentences(result)).toBe(true)
  })
})
