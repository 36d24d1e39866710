import { expect, test } from 'vitest'
import { OwnPromotion } from '../../../src/server/cluster/own-promotion.ts'
import { deferred } from '../../support/deferred.ts'
import { ManualClock, turns } from '../support/doubles.ts'

test('a learner retries its promotion after a pause until it is a voter, one request at a time', async () => {
  const clock = new ManualClock()
  let isLearner = true
  let asked = 0
  let answer = deferred<void>()
  const promotion = new OwnPromotion({
    clock,
    isLearner: () => isLearner,
    requestPromotion: () => {
      asked++
      return answer.promise
    },
  })
  const tick = async (ms: number): Promise<number> => {
    clock.advance(ms)
    promotion.tick()
    await turns()
    return asked
  }
  expect(await tick(0)).toBe(1)
  expect(await tick(60_000)).toBe(1)
  answer.resolve()
  answer = deferred<void>()
  await turns()
  expect(await tick(100)).toBe(1)
  expect(await tick(2000)).toBe(2)
  isLearner = false
  answer.resolve()
  await turns()
  expect(await tick(60_000)).toBe(2)
})
