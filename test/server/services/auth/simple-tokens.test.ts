import { expect, test } from 'vitest'

import { SimpleTokens } from '../../../../src/server/services/auth/simple-tokens.ts'
import { ManualClock } from '../../support/doubles.ts'

const TTL_MS = 300_000

function twoMembers(): { clock: ManualClock; members: SimpleTokens[]; token: string } {
  const clock = new ManualClock()
  const members = [new SimpleTokens(clock, TTL_MS), new SimpleTokens(clock, TTL_MS)]
  const { secret, hash } = SimpleTokens.create()
  for (const member of members) member.add('ann', hash, 458)
  return { clock, members, token: `${secret}.458` }
}

test('a token is valid on every member that has applied its login, and a similar one is not', () => {
  const { members, token } = twoMembers()
  for (const member of members) {
    expect(member.loginOf(token)?.user).toBe('ann')
    expect(member.loginOf(token)?.user).toBe('ann')
    const secret = token.slice(0, -4)
    for (const other of [secret, `${secret}.457`, `${secret}.0458`, `x${token}`, '', '.458']) {
      expect(member.loginOf(other)?.user).toBeUndefined()
    }
  }
})

test('using a token keeps it alive on the member that receives it', () => {
  const { clock, members, token } = twoMembers()
  const [asked, other] = members
  for (let i = 0; i < 3; i++) {
    clock.advance(TTL_MS - 1)
    asked?.tick()
    expect(asked?.loginOf(token)?.user).toBe('ann')
  }
  other?.tick()
  expect(other?.loginOf(token)?.user).toBeUndefined()
  clock.advance(TTL_MS)
  asked?.tick()
  expect(asked?.size).toBe(0)
  expect(asked?.loginOf(token)?.user).toBeUndefined()
})

test("tokens are invalidated with their user's credentials, or all at once", () => {
  const { members, token } = twoMembers()
  const [member] = members
  const bob = SimpleTokens.create()
  member?.add('bob', bob.hash, 459)
  expect(member?.loginOf(token)?.user).toBe('ann')
  member?.end('ann')
  expect(member?.loginOf(token)?.user).toBeUndefined()
  expect(member?.loginOf(`${bob.secret}.459`)?.user).toBe('bob')
  member?.end(undefined)
  expect(member?.loginOf(`${bob.secret}.459`)?.user).toBeUndefined()
})

test('limits the number of tokens and evicts the oldest first', () => {
  const tokens = new SimpleTokens(new ManualClock(), TTL_MS)
  const [first, last] = [SimpleTokens.create(), SimpleTokens.create()]
  tokens.add('ann', first.hash, 1)
  for (let i = 2; i <= 100_000; i++) tokens.add('eve', Buffer.from(String(i)), i)
  expect(tokens.loginOf(`${first.secret}.1`)?.user).toBe('ann')
  tokens.add('bob', last.hash, 100_001)
  expect(tokens.size).toBe(100_000)
  expect(tokens.loginOf(`${first.secret}.1`)?.user).toBeUndefined()
  expect(tokens.loginOf(`${last.secret}.100001`)?.user).toBe('bob')
})

test('a token in use outlasts 100,000 later logins, and an unused one does not', () => {
  const { clock, members, token } = twoMembers()
  const [asked, other] = members
  for (let i = 0; i < 100_000; i++) {
    for (const member of members) member.add('bob', Buffer.from(String(i)), 1000 + i)
    if (i % 10_000 !== 0) continue
    clock.advance(1000)
    asked?.loginOf(token)
  }
  expect([asked?.loginOf(token)?.user, other?.loginOf(token)?.user]).toEqual(['ann', undefined])
})
