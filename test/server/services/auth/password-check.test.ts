import { expect, test } from 'vitest'

import { LoginAttempts } from '../../../../src/server/services/auth/login-attempts.ts'
import { PasswordCheck } from '../../../../src/server/services/auth/password-check.ts'
import { ManualClock } from '../../support/doubles.ts'

const ann = { user: 'ann', password: 'right', address: '10.0.0.1', passwordHash: 'hash of right' }

/** Fake hashes are plain text, and every comparison is counted. */
function newCheck() {
  const clock = new ManualClock()
  const compared: (string | undefined)[] = []
  const waits: number[] = []
  const passwords = {
    hash: async (password: string) => `hash of ${password}`,
    matches: async (password: string, hash: string | undefined) => {
      compared.push(hash)
      return hash === `hash of ${password}`
    },
    stop: () => undefined,
  }
  const check = new PasswordCheck(passwords, new LoginAttempts(clock), async (ms) => {
    waits.push(ms)
  })
  return { clock, check, compared, waits }
}

test('many logins with the right password cost one comparison in all', async () => {
  const { check, compared } = newCheck()
  const crowd = await Promise.all(Array.from({ length: 1000 }, () => check.isRight(ann)))
  expect(crowd.every(Boolean)).toBe(true)
  expect(await check.isRight(ann)).toBe(true)
  expect(compared).toHaveLength(1)
  const changed = { ...ann, passwordHash: 'hash of another' }
  expect(await check.isRight(changed)).toBe(false)
  expect(compared).toHaveLength(2)
})

test('an unknown name costs a comparison like any other', async () => {
  const { check, compared } = newCheck()
  expect(await check.isRight({ ...ann, user: 'eve', passwordHash: undefined })).toBe(false)
  expect(await check.isRight({ ...ann, password: 'wrong' })).toBe(false)
  expect(compared).toHaveLength(2)
})

test('wrong guesses cause growing delays per user and per address, for a minute', async () => {
  const { clock, check, waits } = newCheck()
  for (let i = 0; i < 13; i++) await check.isRight({ ...ann, password: `guess ${i}` })
  expect(waits).toEqual([100, 200, 400])
  // The delay also applies to the user at another address, and to the address with another name.
  expect(await check.isRight({ ...ann, address: '10.0.0.2' })).toBe(true)
  await check.isRight({ ...ann, user: 'bob' })
  expect(waits).toEqual([100, 200, 400, 800, 800])
  expect(await check.isRight({ ...ann, user: 'bob', address: '10.0.0.3' })).toBe(true)
  clock.advance(60_000)
  expect(await check.isRight(ann)).toBe(true)
  expect(waits).toHaveLength(5)
})

test('concurrent guesses learn nothing from how fast the right one returns', async () => {
  const { check, compared } = newCheck()
  await check.isRight(ann)
  const guesses = Array.from({ length: 20 }, (_, i) => check.isRight({ ...ann, password: `${i}` }))
  expect(await check.isRight(ann)).toBe(true)
  await Promise.all(guesses)
  expect(compared).toHaveLength(22)
})

test('a thousand concurrent guesses are delayed like sequential ones', async () => {
  const { check, waits } = newCheck()
  const guesses = Array.from({ length: 1000 }, (_, i) =>
    check.isRight({ ...ann, password: `${i}` }),
  )
  expect((await Promise.all(guesses)).some(Boolean)).toBe(false)
  expect(waits.length).toBeGreaterThan(970)
  expect(waits.slice(50).every((ms) => ms === 1000)).toBe(true)
})

test("rejects guesses beyond the queue's limit", async () => {
  const { check } = newCheck()
  const guesses = Array.from({ length: 2011 }, (_, i) =>
    check.isRight({ ...ann, password: `${i}` }),
  )
  const outcomes = await Promise.allSettled(guesses)
  expect(outcomes.filter(({ status }) => status === 'rejected')).toHaveLength(1)
})

test('a client that repeats an outdated password delays no other user at its address', async () => {
  const { check, waits } = newCheck()
  for (let i = 0; i < 30; i++) await check.isRight({ ...ann, password: 'outdated' })
  expect(waits).toHaveLength(20)
  expect(await check.isRight({ ...ann, user: 'bob' })).toBe(true)
  expect(waits).toHaveLength(20)
})

test('one password that is tried on many names delays the address', async () => {
  const { check, waits } = newCheck()
  for (let i = 0; i < 16; i++)
    await check.isRight({ ...ann, user: `u${i}`, passwordHash: undefined })
  expect(waits).toEqual([100, 200, 400, 800, 1000, 1000])
})
