import fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  CLOCK_MARGIN_MS,
  Logouts,
  LOGOUTS_MAX,
  USER_LOGOUTS_MAX,
  type Logout,
} from '../../src/auth/logouts.ts'

const END_MS = 1000

const logout = (tokenId: string, user = 'ann') => ({ tokenId, user, expiresMs: END_MS })

function filled(count: number, userOf: (i: number) => string): Logouts {
  return new Logouts(Array.from({ length: count }, (_, i) => logout(`old ${i}`, userOf(i))))
}

function admits(logouts: Logouts, tokenId: string, user: string, timeMs = 0): boolean {
  logouts.add(logout(tokenId, user), timeMs)
  return logouts.has(tokenId)
}

test('a user with too many logouts is refused, and others are not', () => {
  const logouts = filled(USER_LOGOUTS_MAX - 1, () => 'ann')
  expect(admits(logouts, 'last', 'ann')).toBe(true)
  expect(admits(logouts, 'beyond', 'ann')).toBe(false)
  expect(admits(logouts, 'other', 'bob')).toBe(true)
})

test('a full table evicts nothing until the tokens have expired on every clock', () => {
  const logouts = filled(LOGOUTS_MAX - 1, String)
  expect(admits(logouts, 'last', 'ann')).toBe(true)
  expect(admits(logouts, 'early', 'ann', END_MS + CLOCK_MARGIN_MS - 1)).toBe(false)
  expect(logouts.has('old 0')).toBe(true)
  expect(admits(logouts, 'late', 'ann', END_MS + CLOCK_MARGIN_MS)).toBe(true)
  expect(logouts.list).toEqual([logout('late')])
})

test('a snapshot from a release without logouts does not undo them', () => {
  const logouts = new Logouts([logout('a')])
  logouts.adopt(undefined)
  expect(logouts.has('a')).toBe(true)
})

test('a logout looks at only a few of the stored ones, whether it is admitted or refused', () => {
  const seen = new Set<object>()
  const spy: ProxyHandler<Logout> = {
    get(target, field: keyof Logout) {
      seen.add(target)
      return target[field]
    },
  }
  const userOf = (i: number): string => (i < USER_LOGOUTS_MAX ? 'ann' : String(i))
  const stored = Array.from({ length: LOGOUTS_MAX - 1 }, (_, i) => logout(`old ${i}`, userOf(i)))
  const logouts = new Logouts(stored.map((one) => new Proxy(one, spy)))
  seen.clear()
  expect(['ann', 'bob', 'eve'].map((user) => admits(logouts, user, user))).toEqual([
    false,
    true,
    false,
  ])
  expect(seen.size).toBeLessThan(10)
})

/** The rule of release 0.12.0. Members of both releases must reach the same list. */
function listAfter(list: readonly Logout[], added: Logout, timeMs: number): readonly Logout[] {
  const needed = list.filter(({ expiresMs }) => timeMs - CLOCK_MARGIN_MS < expiresMs)
  const own = needed.filter(({ user }) => user === added.user)
  const isFull = needed.length >= LOGOUTS_MAX || own.length >= USER_LOGOUTS_MAX
  return isFull || list.some(({ tokenId }) => tokenId === added.tokenId) ? list : [...needed, added]
}

test('any log gives the list of release 0.12.0, in its order, even if time goes back', () => {
  const step = fc.record({
    id: fc.nat(15),
    user: fc.constantFrom('0', '1', 'new'),
    expiresMs: fc.nat(8),
    pastMs: fc.integer({ min: -2, max: 8 }),
  })
  // Each user is at its limit, or one short of it, and a few of its logouts end early.
  const nearlyFull = (users: number): Logout[] =>
    Array.from({ length: users * USER_LOGOUTS_MAX - 1 }, (_, i) => ({
      tokenId: String(i),
      user: String(i % users),
      expiresMs: i < 8 ? 8 - i : END_MS,
    }))
  const starts = [2, LOGOUTS_MAX / USER_LOGOUTS_MAX].map(nearlyFull)
  const law = fc.property(fc.nat(1), fc.array(step, { minLength: 10 }), (start, steps) => {
    let expected: readonly Logout[] = starts[start]!
    const logouts = new Logouts(expected)
    for (const { id, user, expiresMs, pastMs } of steps) {
      const added = { tokenId: id < 4 ? String(id) : `new ${id}`, user, expiresMs }
      const timeMs = CLOCK_MARGIN_MS + pastMs
      const [earlier, { length }] = [logouts.list, expected]
      // Only one member asks this, with its own clock, so it must change nothing.
      logouts.hasRoom(user, timeMs + END_MS)
      logouts.add(added, timeMs)
      expected = listAfter(expected, added, timeMs)
      expect([earlier.length, logouts.list.length]).toEqual([length, expected.length])
    }
    expect(JSON.stringify(logouts.list) === JSON.stringify(expected)).toBe(true)
  })
  fc.assert(law, { numRuns: 40 })
})
