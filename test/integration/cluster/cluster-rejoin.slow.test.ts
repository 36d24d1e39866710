/** Members lose their data directories and restart with the same command. */

import { rmSync } from 'node:fs'
import { afterAll, expect, it } from 'vitest'
import { CheckedLoad } from '../../chaos/checked-load.ts'
import { readyToServe } from '../../support/processes/cluster.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { programUnderTest } from '../../support/processes/cluster-program.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { until } from '../../support/until.ts'

const OPTIONS = { args: ['--rejoin-after-loss'] } as const

const bed = new TestBed()
afterAll(() => bed.cleanUp())

const isEtcd = programUnderTest().isEtcd

async function restartWithoutData(...members: readonly ClusterMember[]): Promise<void> {
  await Promise.all(members.map((member) => member.kill9()))
  for (const { dataDirectory } of members) rmSync(dataDirectory, { recursive: true })
  for (const member of members) member.relaunch()
}

it.skipIf(isEtcd)('a leader that lost its data rejoins as a new voter', async (test) => {
  const cluster = await bed.startCluster({ test, ...OPTIONS })
  const load = await CheckedLoad.start(cluster)
  const lost = await cluster.leader()
  const { id } = await lost.status()
  await restartWithoutData(lost)
  await until('it votes', async () => ((await lost.status()).isLearner ? undefined : true))
  await readyToServe(lost)
  const members = await cluster.list()
  expect(new Set(members.map(({ name }) => name))).toEqual(new Set(['m1', 'm2', 'm3']))
  expect(members.map((member) => member['ID'])).not.toContain(id)
  await load.more()
  await load.check()
})

it.skipIf(isEtcd)('two of three members that lost their data are not readmitted', async (test) => {
  const cluster = await bed.startCluster({ test, ...OPTIONS })
  const [one, other, left] = cluster.members as [ClusterMember, ClusterMember, ClusterMember]
  await left.ok('KV.Put', { key: Buffer.from('a'), value: Buffer.from('1') })
  await restartWithoutData(one, other)
  for (const member of [one, other]) {
    await member.waitForOutput(/the cluster has not replaced it yet/)
  }
  const listed = await left.ok('Cluster.MemberList', { linearizable: false })
  expect(listed['members']).toHaveLength(3)
  const read = await left.ok('KV.Range', { key: Buffer.from('a'), serializable: true })
  expect(read['count']).toBe('1')
})
