import { expect, test } from 'vitest'
import { turns } from '../support/doubles.ts'
import { NodeHarness, OTHERS, VOTER } from '../support/raft-node.ts'

const ENTRY_BYTES = 1000

/** Returns a follower that applies one entry in each turn, and has a limit of five. */
function slowFollower(): Promise<NodeHarness> {
  const voters = [VOTER, ...OTHERS]
  return NodeHarness.start({ voters, maxBytes: ENTRY_BYTES, backlogBytes: 5 * ENTRY_BYTES })
}

function send({ node }: NodeHarness, index: number, commit: number): void {
  node.step({
    type: 'MsgApp',
    from: OTHERS[0],
    to: VOTER,
    term: 1,
    index: index - 1,
    logTerm: index === 1 ? 0 : 1,
    entries: [{ type: 'EntryNormal', index, term: 1, data: Buffer.alloc(ENTRY_BYTES) }],
    commit,
  })
}

test('a follower takes further entries only as it applies the earlier ones', async () => {
  const follower = await slowFollower()
  for (let index = 1; index <= 11; index++) send(follower, index, 0)
  await follower.settle()
  for (let index = 12; index <= 15; index++) send(follower, index, index)
  expect(follower.node.lastIndex).toBe(12)
  await turns(20)
  await follower.settle()
  await turns(20)
  expect(follower.committed).toHaveLength(15)
})

test('a follower takes any number of entries that are not committed', async () => {
  const follower = await slowFollower()
  for (let index = 1; index <= 30; index++) send(follower, index, 0)
  expect(follower.node.lastIndex).toBe(30)
  await follower.settle()
})
