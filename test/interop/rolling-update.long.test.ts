/** Rolling updates with the manual's times, directly and behind caching resolvers. */

import { describe, expect, test } from 'vitest'
import { HAPROXY } from '../support/programs/haproxy.ts'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import { BIND, startBind, startUnbound, UNBOUND } from '../support/programs/resolvers.ts'
import { rollOut } from './rolling-update.ts'

const PROGRAMS = [HAPROXY, BIND, UNBOUND]
/** HAProxy's default. */
const RESOLVE_MS = 1000

describe.skipIf(isMissing(...PROGRAMS))(suiteName('a rolling update', ...PROGRAMS), () => {
  describe.each([
    ['Quorate', undefined],
    ['BIND', startBind],
    ['Unbound', startUnbound],
  ])('while HAProxy asks %s', (_, startResolver) => {
    const setup = { startResolver, resolveMs: RESOLVE_MS }

    test('fails no request, and a canary keeps its share', async ({ annotate }) => {
      const result = await rollOut({ ...setup, flags: ['--ttl=5s', '--drain=10s'], rounds: 2 })
      await annotate(JSON.stringify(result))
      expect(result.failures).toBe(0)
      expect(result.canaryPercent).toBeGreaterThanOrEqual(2)
      expect(result.canaryPercent).toBeLessThanOrEqual(10)
    })

    test('fails requests without --drain', async ({ annotate }) => {
      const result = await rollOut({ ...setup, flags: ['--ttl=5s'], rounds: 2 })
      await annotate(JSON.stringify(result))
      expect(result.failures).toBeGreaterThan(0)
    })
  })
})
