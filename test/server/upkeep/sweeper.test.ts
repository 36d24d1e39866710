import { expect, test } from 'vitest'

import { Sweeper } from '../../../src/server/upkeep/sweeper.ts'
import { nextTurn } from '../../../src/server/turn.ts'
import { requestEntry } from '../support/arbitrary-entries.ts'
import { turns } from '../support/doubles.ts'
import { Member } from '../support/member.ts'
import { deleteRequest, k, putRequest } from '../support/requests.ts'

const KEYS = 1000

/** Returns a member whose keys were all deleted, with or without a sweep. */
async function emptied(sweptKeysMin: number): Promise<Member> {
  const member = await Member.start(undefined, sweptKeysMin)
  for (let i = 0; i < KEYS; i++) {
    const value = putRequest({ key: k(`k${i}`) })
    member.apply(requestEntry({ case: 'put', value }, i + 1))
  }
  const value = deleteRequest({ key: k('k'), rangeEnd: k('l') })
  member.apply(requestEntry({ case: 'deleteRange', value }, KEYS + 1))
  return member
}

test('a sweep runs in slices and has the same result as an immediate deletion', async () => {
  const { applier, state } = await emptied(1)
  const other = await emptied(Infinity)
  const sweeper = new Sweeper(applier, state)
  expect([applier.store.keyCount, applier.isSweeping]).toEqual([0, true])
  const before = state.recordsInUse
  sweeper.schedule()
  const first = state.recordsInUse - before
  expect(first).toBeGreaterThan(0)
  expect(first).toBeLessThan(KEYS / 2)
  await sweeper.finished()
  expect(applier.isSweeping).toBe(false)
  expect(applier.stateHash.newest).toEqual(other.applier.stateHash.newest)
  expect(state.recordsInUse).toBe(other.state.recordsInUse)
})

test('the state hash catches up, however many entries arrive in each turn', async () => {
  const member = await emptied(1)
  const sweeper = new Sweeper(member.applier, member.state)
  const value = putRequest({ key: k('k') })
  for (let turn = 0; turn < 15; turn++) {
    for (let i = 0; i < 300; i++) {
      member.apply(requestEntry({ case: 'put', value }, member.applier.appliedIndex + 1))
    }
    sweeper.schedule()
    await nextTurn()
  }
  expect(member.applier.isSweeping).toBe(false)
})

test('the sweeper writes nothing while it is paused', async () => {
  const { applier, state } = await emptied(1)
  const sweeper = new Sweeper(applier, state)
  sweeper.schedule()
  await sweeper.pause()
  const written = state.recordsInUse
  sweeper.schedule()
  await turns()
  expect([state.recordsInUse, applier.isSweeping]).toEqual([written, true])
  sweeper.resume()
  await sweeper.finished()
  expect(applier.isSweeping).toBe(false)
})

test('the sweeper waits while the store has many buffered writes', async () => {
  const { applier, state } = await emptied(1)
  let onWritten = (): void => undefined
  const full = {
    pendingBytes: 1024 * 1024,
    flushBatch: () => new Promise<void>((resolve) => (onWritten = resolve)),
  }
  const sweeper = new Sweeper(applier, full)
  sweeper.schedule()
  const written = state.recordsInUse
  await turns()
  expect([state.recordsInUse, applier.isSweeping]).toEqual([written, true])
  full.pendingBytes = 0
  onWritten()
  await sweeper.finished()
  expect(applier.isSweeping).toBe(false)
})
