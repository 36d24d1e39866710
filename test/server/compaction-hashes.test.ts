/** HashKV around compactions, in the situations that etcd's common tests check. */

import { expect, test } from 'vitest'
import { hashKv, remove } from './support/client.ts'
import { putOp, txnRequest } from './support/requests.ts'
import { fakeTimers, TestCluster } from './support/test-cluster.ts'

fakeTimers()

const LAST_REVISION = 41

/** Revisions 11, 21, 31 and 41 delete the first key. All others put every key. */
async function filledCluster(size: number, keys: readonly string[]): Promise<TestCluster> {
  const cluster = await TestCluster.start({ size })
  const leader = await cluster.leader()
  const puts = txnRequest({ success: keys.map((key) => putOp(key)) })
  for (let revision = 2; revision <= LAST_REVISION; revision++) {
    if (revision % 10 === 1) await cluster.run(remove(leader, keys[0]!))
    else await cluster.run(leader.test.call('KV.Txn', puts))
  }
  await cluster.converge()
  return cluster
}

async function compactPhysically(cluster: TestCluster, revision: number): Promise<void> {
  const leader = await cluster.leader()
  await cluster.run(leader.test.call('KV.Compact', { revision, physical: true }))
  await cluster.converge()
}

async function hashes(cluster: TestCluster, revision: number): Promise<unknown[]> {
  const asked = Promise.all(cluster.running.map((member) => hashKv(member, revision)))
  return (await cluster.run(asked)).map(({ hash }) => hash)
}

test.each([1, 3])(
  'a compaction and a defragmentation keep the hash of %i members',
  async (size) => {
    const cluster = await filledCluster(size, ['a'])
    const before = await hashes(cluster, 11)
    await compactPhysically(cluster, 11)
    for (const member of cluster.running) {
      await cluster.run(member.test.call('Maintenance.Defragment', {}))
    }
    expect(before).toHaveLength(size)
    expect(await hashes(cluster, 11)).toEqual(before)
  },
)

test.each([{ keys: ['a'] }, { keys: ['a', 'b'] }])(
  'members agree on each later hash after compactions at and between deletions, with keys $keys',
  async ({ keys }) => {
    const cluster = await filledCluster(3, keys)
    for (const compacted of [11, 21, 26, LAST_REVISION]) {
      await compactPhysically(cluster, compacted)
      for (let revision = compacted; revision <= LAST_REVISION; revision++) {
        const [first, ...others] = await hashes(cluster, revision)
        expect(others).toEqual([first, first])
      }
    }
  },
)
