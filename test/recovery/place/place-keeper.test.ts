import { expect, test } from 'vitest'
import { PlaceKeeper, type KeeperParts } from '../../../src/recovery/place/place-keeper.ts'
import { MemoryStore } from '../../backup/memory-store.ts'

const FOLLOWER = {
  clusterId: '00000000000000c1',
  memberId: '00000000000000aa',
  name: 'a',
  members: ['a', 'b'],
  isWriter: false,
}

test('a follower gives a leader without a backup report time to start its jobs', async () => {
  let nowMs = 0
  const store = new MemoryStore()
  const keeper = new PlaceKeeper({
    place: { location: 'place' },
    store,
    clock: { nowMs: () => nowMs },
    memory: { read: async () => undefined },
    member: {
      facts: async () => FOLLOWER,
      peers: async () => [{ name: 'b', isLeader: true, responds: true }],
    },
  } as unknown as KeeperParts)
  expect((await keeper.check()).state.kind).toBe('pending')
  expect(store.files.size).toBe(0)
  nowMs += 3000
  expect((await keeper.check()).state.kind).toBe('unrecorded')
  expect(store.files.size).toBe(1)
})
