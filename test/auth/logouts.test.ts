import { expect, test } from 'vitest'
import { CLOCK_MARGIN_MS, Logouts, LOGOUTS_MAX, USER_LOGOUTS_MAX } from '../../src/auth/logouts.ts'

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
