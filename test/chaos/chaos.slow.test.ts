/** Chaos runs of the process faults, one with TLS and users, and a control that must be caught. */

import { describe, expect, it } from 'vitest'
import { TEST_FACTOR } from '../support/test-factor.ts'
import { expectCorrectRun, shortRun } from './short-run.ts'

describe('real processes under faults', () => {
  it.each([
    'kill-all',
    'stop-leader',
    'lose-lone-leader',
    'kill-follower',
    'stop-follower',
    'stop-in-turn',
    'catch-up',
  ])('the history stays correct under %s', async (name) => {
    for (let seed = 1; seed <= TEST_FACTOR; seed++) await expectCorrectRun([name], seed)
  })

  it('with TLS and users, no client exceeds its permissions and no write is lost', () =>
    expectCorrectRun(['end-secrets', 'kill-leader'], 2))

  it('the checkers catch a cluster that lost acknowledged writes', async () => {
    const { judgement } = await shortRun(['forget-all'], 1, { nodes: 1 })
    expect(judgement.lost).toBeGreaterThan(0)
    expect(judgement.isGood).toBe(true)
  })
})
