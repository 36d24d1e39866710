/** A short rolling update. The long test uses the manual's times, and resolvers. */

import { describe, expect, test } from 'vitest'
import { HAPROXY } from '../support/programs/haproxy.ts'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import { rollOut } from './rolling-update.ts'

describe.skipIf(isMissing(HAPROXY))(suiteName('behind HAProxy', HAPROXY), () => {
  test('a rolling update fails no request, and a canary keeps its share', async () => {
    // No resolver caches the entries, so the TTL can be long enough for a busy machine.
    const result = await rollOut({ flags: ['--ttl=5m', '--drain=4s'], resolveMs: 100, rounds: 1 })
    expect(result.failures).toBe(0)
    expect(result.canaryPercent).toBeGreaterThanOrEqual(2)
    expect(result.canaryPercent).toBeLessThanOrEqual(10)
  })
})
