/**
 * Chaos runs of some process faults, and one with TLS and users. chaos.long.test.ts has the rest.
 */

import { describe, it } from 'vitest'
import { expectCorrectRun, testHistoryUnder } from './short-run.ts'

describe('real processes under faults', () => {
  testHistoryUnder(['kill-all', 'stop-leader', 'catch-up'])

  it('with TLS and users, no client exceeds its permissions and no write is lost', () =>
    expectCorrectRun(['end-secrets', 'kill-leader'], 2))
})
