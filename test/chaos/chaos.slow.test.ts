/** Short chaos runs: some that must pass, and a negative control that must be caught. */

import { describe, expect, it } from 'vitest'
import { FAULTS } from './catalogue.ts'
import { sentences } from './keep.ts'
import type { Fault } from './ports.ts'
import { runOnce } from './run.ts'

function faults(...names: readonly string[]): Fault[] {
  return names.map((name) => FAULTS.find((fault) => fault.name === name)!)
}

/** The machine may be busy, so these tests require no minimum load. */
const ANY_LOAD = { minLoad: 0, afterMs: 300 }

describe.concurrent('real processes under faults', () => {
  it('the history stays correct under kill -9 of the leader, a one-way partition and compactions', async () => {
    const chosen = faults('cut-one-way', 'compact', 'kill-leader')
    const result = await runOnce({ faults: chosen, nodes: 3, seed: 4, ...ANY_LOAD })
    expect(result.judgement.isGood, sentences(result)).toBe(true)
    expect(result.acknowledged).toBeGreaterThan(20)
    expect(result.watchEvents).toBeGreaterThan(20)
  })

  it('with TLS and users, no client exceeds its permissions and no write is lost', async () => {
    const chosen = faults('end-secrets', 'kill-leader')
    const result = await runOnce({ faults: chosen, nodes: 3, seed: 2, ...ANY_LOAD })
    expect(result.judgement.isGood, sentences(result)).toBe(true)
    expect(result.acknowledged).toBeGreaterThan(20)
  })

  it('the checkers catch a cluster that lost acknowledged writes', async () => {
    const result = await runOnce({ faults: faults('forget-all'), nodes: 1, seed: 1, ...ANY_LOAD })
    expect(result.judgement.lost).toBeGreaterThan(0)
    expect(result.judgement.isGood).toBe(true)
  })
})
