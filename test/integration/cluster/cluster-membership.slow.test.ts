/**
 * Members join and leave while clients write, and removed members cannot come back.
 *
 * With QUORATE_TEST_FACTOR above 1, the cluster grows to five members instead of three.
 */

import { afterAll, describe, expect, it } from 'vitest'
import { CheckedLoad } from '../../chaos/checked-load.ts'
import { readyToServe, type ProcessCluster } from '../../support/processes/cluster.ts'
import { decimalId } from '../../support/processes/cluster-member.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { programUnderTest } from '../../support/processes/cluster-program.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { until } from '../../support/until.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'

const LARGEST = TEST_FACTOR > 1 ? 5 : 3

const bed = new TestBed()
afterAll(() => bed.cleanUp())

const key = (text: string): Buffer => Buffer.from(text)

/** A member that learns of its removal logs it and exits. */
async function expectExitAsRemoved(member: ClusterMember): Promise<void> {
  const { code, signal } = await member.exited()
  expect(member.output).toMatch(/removed/i)
  if (!programUnderTest().isEtcd) expect({ code, signal }).toEqual({ code: 0, signal: null })
}

/** A removed member that restarts is refused with one sentence. */
async function isRefusedAfterRemoval(member: ClusterMember): Promise<void> {
  member.relaunch()
  const { code } = await member.exited()
  expect(member.output).toMatch(/removed/i)
  if (!programUnderTest().isEtcd) expect(code).toBe(1)
}

describe.concurrent('under load', () => {
  it('a learner is added and promoted, then a follower and the leader are removed', async (test) => {
    const cluster = await bed.startCluster({ test })
    const load = await CheckedLoad.start(cluster)
    const learner = await cluster.add({ isLearner: true })
    await until('the learner runs', async () => await learner.status())
    expect((await learner.status()).isLearner).toBe(true)
    await load.more()
    await cluster.promote(learner)
    await readyToServe(learner)
    expect((await learner.status()).isLearner).toBe(false)
    await load.more()

    const [follower] = (await cluster.followers()).filter((member) => member !== learner)
    await removeWhileItRuns(cluster, follower!)
    await load.more()
    const leader = await cluster.leader()
    await removeWhileItRuns(cluster, leader)
    await load.more()
    expect(await cluster.list()).toHaveLength(2)
    await isRefusedAfterRemoval(leader)
    await load.check()
  })

  it('a lost member is replaced, and another moves to a new peer address', async (test) => {
    const cluster = await bed.startCluster({ test })
    const load = await CheckedLoad.start(cluster)
    const [lost] = (await cluster.followers()) as [ClusterMember]
    const { id } = await lost.status()
    await lost.kill9()
    await load.more()
    await cluster.remove(id, lost)
    const fresh = await cluster.add()
    await readyToServe(fresh)
    await load.more()

    // The lost member comes back with its data, learns of its removal, and exits.
    await isRefusedAfterRemoval(lost)
    expect(await cluster.list()).toHaveLength(3)

    const [moved] = (await cluster.followers()) as [ClusterMember]
    const { id: movedId } = await moved.status()
    await moved.terminate()
    const peerUrl = await moved.moveToAnotherPeerPort()
    const request = { ID: decimalId(movedId), peerURLs: [peerUrl] }
    await cluster.reconfigure('Cluster.MemberUpdate', cluster.other(moved), request)
    await load.more()
    moved.relaunch()
    await readyToServe(moved)
    const list = await cluster.list()
    expect(list.find((member) => member['ID'] === movedId)).toMatchObject({ peerURLs: [peerUrl] })
    await load.more()
    await load.check()
  })
})

async function removeWhileItRuns(cluster: ProcessCluster, member: ClusterMember): Promise<void> {
  const { id } = await member.status()
  await cluster.remove(id, member)
  await expectExitAsRemoved(member)
}

describe.concurrent('one by one', () => {
  it(`a cluster grows from one member to ${LARGEST}, and shrinks to one, which cannot be removed`, async (test) => {
    const cluster = await bed.startCluster({ test, size: 1 })
    const put = async (n: number): Promise<void> => {
      const member = cluster.members[n % cluster.members.length]!
      await member.ok('KV.Put', { key: key('size'), value: key(`${n}`) })
    }
    await put(1)
    for (let size = 2; size <= LARGEST; size++) {
      const added = await cluster.add()
      await readyToServe(added)
      await put(size)
      expect(await cluster.list()).toHaveLength(size)
    }
    await cluster.expectEqualHashes()
    expect(new Set((await cluster.list()).map(({ ID }) => ID as string)).size).toBe(LARGEST)

    for (let size = LARGEST - 1; size >= 1; size--) {
      // Removes the leader every other time, so that it must transfer leadership or step down.
      const leader = await cluster.leader()
      const removed = size % 2 === 0 ? leader : cluster.other(leader)
      const { id } = await removed.status()
      await cluster.remove(id, removed, cluster.other(removed))
      await expectExitAsRemoved(removed)
      await cluster.leader()
      await put(size)
      expect(await cluster.list()).toHaveLength(size)
    }
    const { kvs } = await cluster.member(0).ok('KV.Range', { key: key('size') })
    expect(kvs).toMatchObject([{ version: `${2 * LARGEST - 1}` }])

    const [last] = cluster.members
    const { id } = await last!.status()
    expect((await last!.call('Cluster.MemberRemove', { ID: decimalId(id) })).ok).toBe(false)
    await put(0)
  })

  it('changes that would lose the quorum are refused', async (test) => {
    const cluster = await bed.startCluster({ test })
    const leader = await cluster.leader()
    const [down, other] = (await cluster.followers()) as [ClusterMember, ClusterMember]
    const { id } = await other.status()
    await down.kill9()
    expect(await leader.call('Cluster.MemberRemove', { ID: decimalId(id) })).toMatchObject({
      ok: false,
      code: 14,
      message: 'etcdserver: unhealthy cluster',
    })
    expect(
      await leader.call('Cluster.MemberAdd', { peerURLs: ['http://127.0.0.1:9'] }),
    ).toMatchObject({ ok: false, code: 14, message: 'etcdserver: unhealthy cluster' })
    expect(await leader.call('Cluster.MemberRemove', { ID: '1' })).toMatchObject({
      ok: false,
      code: 5,
      message: 'etcdserver: member not found',
    })
    expect(await cluster.list()).toHaveLength(3)
    await leader.ok('KV.Put', { key: key('still'), value: key('here') })
  })
})
