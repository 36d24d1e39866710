import { expect, test } from 'vitest'

import { SERVER } from '../../../src/server/caller.ts'
import { ReadQueue } from '../../../src/server/reads/read-queue.ts'
import { nextTurn } from '../../../src/server/turn.ts'
import { ManualClock } from '../support/doubles.ts'

test('each turn has its own time for reads, so a steady load never waits', async () => {
  const queue = new ReadQueue(new ManualClock())
  for (let turn = 0; turn < 5; turn++) {
    queue.charge(1.5)
    expect(queue.hasTime).toBe(true)
    await nextTurn()
  }
  queue.charge(2)
  expect(queue.hasTime).toBe(false)
})

test('new reads pass a backlog while the turn has time, and the backlog still ends', async () => {
  const queue = new ReadQueue(new ManualClock())
  const backlog = Array.from({ length: 1000 }, () => queue.wait(SERVER))
  await nextTurn()
  expect(queue.size).toBeGreaterThan(0)
  expect(queue.hasTime).toBe(true)
  for (let turn = 0; turn < 4; turn++) {
    queue.charge(2)
    await nextTurn()
  }
  expect(queue.size).toBe(0)
  await Promise.all(backlog)
})
