/** A change of members leaves a working cluster, whatever happens at its response. */

import { describe, expect, test } from 'vitest'
import { put } from '../support/client.ts'
import { fakeTimers, TestCluster, type TestMember } from '../support/test-cluster.ts'

fakeTimers()

/** Members refuse changes until they have been connected for five seconds. */
async function settled(size: number): Promise<TestCluster> {
  const cluster = await TestCluster.start({ size })
  await cluster.advance(5200)
  return cluster
}

/**
 * Holds the member's log once it has stored the next entry, so that it cannot record the commit.
 */
function holdCommit(member: TestMember): void {
  member.logDisk.onStep = () => member.logDisk.hold()
}

async function expectWrite(cluster: TestCluster, member: TestMember): Promise<void> {
  await cluster.until(() => member.isStarted)
  await cluster.run(put(member, 'key'))
}

describe.each(['leader', 'follower'])('the removal of the %s of two voters', (role) => {
  /** Only the removed member has applied the removal. */
  async function halfRemoved() {
    const cluster = await settled(2)
    const [leader, [follower]] = [await cluster.leader(), await cluster.followers()]
    const [removed, other] = role === 'leader' ? [leader, follower!] : [follower!, leader]
    holdCommit(other)
    const call = { isAnswered: false }
    removed.test.call('Cluster.MemberRemove', { id: removed.id }).then(
      () => (call.isAnswered = true),
      () => undefined,
    )
    await cluster.until(() => removed.server.view.applier.membership.isRemoved(removed.id))
    return { cluster, removed, other, call }
  }

  test('gets its response only once the other has recorded it', async () => {
    const { cluster, removed, other, call } = await halfRemoved()
    await cluster.advance(500)
    expect(call.isAnswered).toBe(false)
    other.logDisk.onStep = () => undefined
    other.logDisk.release()
    await cluster.until(() => call.isAnswered)
    removed.crash()
    other.crash()
    await cluster.boot(other)
    await expectWrite(cluster, other)
  })

  test('keeps the removed member running until the other is back from a crash', async () => {
    const { cluster, removed, other } = await halfRemoved()
    other.crash()
    await cluster.advance(8000)
    expect(removed.removedCount).toBe(0)
    await cluster.boot(other)
    await expectWrite(cluster, other)
    await cluster.until(() => removed.removedCount === 1)
    await cluster.run(removed.stop())
    await expect(cluster.boot(removed)).rejects.toThrow('removed')
  })

  test('lets the removed member restart while the other needs it', async () => {
    const { cluster, removed, other } = await halfRemoved()
    other.crash()
    await cluster.run(removed.stop())
    await cluster.boot(removed)
    await cluster.boot(other)
    await expectWrite(cluster, other)
    await cluster.until(() => removed.removedCount === 1)
  })
})

test('a third voter is acknowledged only once the leader is no longer needed', async () => {
  const cluster = await settled(2)
  const [leader, [follower]] = [await cluster.leader(), await cluster.followers()]
  holdCommit(follower!)
  const add = { peerUrls: ['http://p:3'], isLearner: false }
  const refusal = await cluster.refusal(leader.test.call('Cluster.MemberAdd', add))
  expect(refusal).toBe('etcdserver: request timed out')
  expect(leader.server.view.applier.membership.voters).toHaveLength(3)
})
