import { describe, expect, it } from 'vitest'
import { FAULTS, matrix, missing, partOf, seedOf } from './catalogue.ts'
import { Census } from './census.ts'
import { emptyRow, isGood, table } from './summary.ts'

describe('the fault matrix', () => {
  it('contains each fault alone, and each compatible pair once', () => {
    const names = matrix(FAULTS, { nodes: 3 }).map(({ faults }) => faults.map(({ name }) => name))
    const here = FAULTS.filter(({ nodes }) => nodes.includes(3)).map(({ name }) => name)
    expect(names.filter(({ length }) => length === 1).flat()).toEqual(here)
    const texts = names.map((two) => two.toSorted().join())
    expect(new Set(texts).size).toBe(texts.length)
    expect(texts).toContain('delay,kill-leader')
  })

  it('never pairs a control, or two membership changes', () => {
    const pairs = matrix(FAULTS, {}).filter(({ faults }) => faults.length === 2)
    expect(pairs.some(({ faults }) => faults.some((fault) => fault.mustBeCaught))).toBe(false)
    const both = pairs.filter(({ faults }) => faults.every(({ alone }) => alone === 'members'))
    expect(both).toEqual([])
  })

  it.for([
    ['lose-lone-leader', false],
    ['rolling-restart', false],
    ['move-while-away', false],
    ['kill-follower', true],
  ] as const)('pairs %s with a disk that is too full for a start: %s', ([name, isPaired]) => {
    const scenarios = matrix(FAULTS, { nodes: 3, only: [name, 'disk-nearly-full'] })
    expect(scenarios.some(({ faults }) => faults.length === 2)).toBe(isPaired)
  })

  it('gives a scenario the same seed regardless of the other scenarios', () => {
    const all = matrix(FAULTS, { nodes: 3 })
    const few = matrix(FAULTS, { nodes: 3, only: ['kill-leader', 'delay'] })
    const seedIn = (scenarios: typeof all): number[] =>
      scenarios
        .filter(({ faults }) => faults.map(({ name }) => name).join() === 'kill-leader,delay')
        .map((scenario) => seedOf(scenario, 1, 0))
    expect(seedIn(few)).toEqual(seedIn(all))
    expect(new Set(all.map((scenario) => seedOf(scenario, 1, 0))).size).toBe(all.length)
  })
})

describe('a part of the matrix', () => {
  const all = matrix(FAULTS, {})

  it('must reach the same events as the whole, if it is a quarter', () => {
    const wanted = new Census().missingAfter(all)
    expect(wanted).toHaveLength(8)
    for (const part of ['1/4', '2/4', '3/4', '4/4'])
      expect(new Census().missingAfter(partOf(all, part))).toEqual(wanted)
  })

  it('must reach only the common events, if it is small', () => {
    const census = new Census()
    const small = partOf(all, '1/108')
    expect(census.missingAfter(small)).toContain('a lock was owned')
    expect(census.missingAfter(small)).not.toContain('a write of unknown outcome took effect')
    census.add('a lock was owned')
    expect(census.missingAfter(small)).not.toContain('a lock was owned')
  })

  it.each(['0/4', '5/4', 'half'])('cannot be %s, which would pass without a run', (text) => {
    expect(() => partOf(all, text)).toThrow('--part takes')
  })
})

describe('the summary', () => {
  const [scenario] = matrix(FAULTS, { only: ['kill-all'], pairs: false })

  it('fails on a violation, a lost write, a problem, or a control that was not caught', () => {
    const row = { ...emptyRow(scenario!), runs: 2 }
    expect(isGood([row])).toBe(true)
    expect(isGood([{ ...row, violations: 1 }])).toBe(false)
    expect(isGood([{ ...row, lost: 1 }])).toBe(false)
    expect(isGood([{ ...row, problems: 1 }])).toBe(false)
    expect(isGood([{ ...row, undecided: 1 }])).toBe(false)
    expect(isGood([{ ...row, caught: 1 }])).toBe(false)
    expect(isGood([{ ...row, caught: 2 }])).toBe(true)
  })

  it('fails if every run of a scenario had too little load', () => {
    const row = { ...emptyRow(scenario!), runs: 2 }
    expect(isGood([{ ...row, invalid: 1 }])).toBe(true)
    expect(isGood([{ ...row, invalid: 2 }])).toBe(false)
    expect(isGood([{ ...row, runs: 0, skipped: 'no root' }])).toBe(true)
    expect(table([{ ...row, invalid: 2 }])).toContain('kill-all — NO VALID RUN')
  })

  it('shows what was skipped, and why', () => {
    const row = { ...emptyRow(scenario!), skipped: 'no root' }
    expect(table([row])).toContain('kill-all — SKIPPED: no root')
    const needs = [() => 'no root', () => undefined]
    const faults = [{ ...scenario!.faults[0]!, needs }]
    expect(missing({ faults, nodes: 3 })).toBe('no root')
  })
})
