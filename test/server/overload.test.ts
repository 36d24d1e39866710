/** Whole clusters under pauses, backlogs, slow disks and a network that loses large messages. */

import { describe, expect, test } from 'vitest'

import { grant, keepAlive, leaseIds } from './support/client.ts'
import { fakeTimers, TestCluster, type TestMember } from './support/test-cluster.ts'

fakeTimers()

interface Roles {
  readonly cluster: TestCluster
  readonly leader: TestMember
  readonly near: TestMember
  readonly far: TestMember
}

async function start(options: TestMember['options'] = {}): Promise<Roles> {
  const cluster = await TestCluster.start({ options })
  const leader = await cluster.leader()
  const [near, far] = await cluster.followers()
  if (near === undefined || far === undefined) throw new Error('there are two followers')
  return { cluster, leader, near, far }
}

describe('leases', () => {
  test('survive a pause of all members if their keep-alives wait in the sockets', async () => {
    const { cluster, leader, near } = await start()
    for (const id of [1, 2, 3]) await cluster.run(grant(leader, id, 4))
    cluster.clock.advance(8000)
    await cluster.advance(300)
    expect(await cluster.run(Promise.all([keepAlive(leader, 1), keepAlive(near, 2)]))).toEqual([
      4, 4,
    ])
    await cluster.advance(1000)
    expect((await leaseIds(leader)).sort()).toEqual(['1', '2'])
  })

  test('survive a stall of the log of a single member', async () => {
    const cluster = await TestCluster.start({ size: 1 })
    const member = cluster.member(1)
    await cluster.run(grant(member, 1, 2))
    member.logDisk.hold()
    const granted = grant(member, 2, 60)
    await cluster.advance(1200)
    const renewed = keepAlive(member, 1)
    await cluster.advance(4000)
    member.logDisk.release()
    expect(await cluster.run(renewed)).toBe(2)
    await granted
  })

  test('that expire together are all gone within a tick', async () => {
    const { cluster, leader } = await start()
    await cluster.run(Promise.all(Array.from({ length: 2000 }, (_, i) => grant(leader, i + 1, 2))))
    await cluster.advance(2120)
    expect(await leaseIds(leader)).toHaveLength(0)
  })
})
