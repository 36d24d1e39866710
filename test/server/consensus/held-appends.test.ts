import { expect, test } from 'vitest'

import type { MsgApp } from '../../../src/raft/types.ts'
import { HeldAppends } from '../../../src/server/consensus/held-appends.ts'

/** A message of about 1,000 bytes. */
function append(index: number, term = 1): MsgApp {
  const entry = { index: index + 1, term, type: 'EntryNormal', data: new Uint8Array(928) } as const
  return {
    type: 'MsgApp',
    from: 'a',
    to: 'b',
    term,
    index,
    logTerm: 1,
    commit: 0,
    entries: [entry],
  }
}

function heldOf(bytesMax: number, messages: readonly MsgApp[]): HeldAppends {
  const held = new HeldAppends(bytesMax)
  for (const message of messages) held.add(message)
  return held
}

function take(held: HeldAppends, room = Infinity): number[] {
  return held.take(room).map(({ index }) => index)
}

test('hands out messages in order until they fill the room', () => {
  const held = heldOf(Infinity, [append(1), append(2), append(3)])
  expect([take(held, 0), take(held, 1001), take(held, 1)]).toEqual([[], [1, 2], [3]])
})

test('drops messages at its bound, and accepts them again once there is room', () => {
  const held = heldOf(2000, [append(1), append(2), append(3)])
  expect(take(held)).toEqual([1, 2])
  held.add(append(3))
  expect(take(held)).toEqual([3])
})

test('replaces the messages that the leader sends again', () => {
  expect(take(heldOf(3000, [append(1), append(2), append(3), append(2), append(2)]))).toEqual([
    1, 2,
  ])
})

test('keeps only the latest term', () => {
  expect(take(heldOf(Infinity, [append(1), append(5, 2), append(2)]))).toEqual([5])
})
