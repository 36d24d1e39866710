/** Chaos runs of further process faults, and a control that must be caught. */

import { describe, expect, it } from 'vitest'
import { shortRun, testHistoryUnder } from './short-run.ts'

describe('real processes under faults', () => {
  testHistoryUnder(['lose-lone-leader', 'kill-follower', 'stop-follower', 'stop-in-turn'])

  it('the checkers catch a cluster that lost acknowledged writes', async () => {
    const { judgement } = await shortRun(['forget-all'], 1, { nodes: 1 })
    expect(judgement.lost).toBeGreaterThan(0)
    expect(judgement.isGood).toBe(true)
  })
})
