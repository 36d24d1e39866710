/** Commands whose endpoint sends each new connection to the next member. */

import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { clientOptions } from '../../src/cli/connection/client-options.ts'
import { gatherFacts } from '../../src/cli/cluster/doctor/gather.ts'
import { PATIENCE_MS, PATIENT_FLAGS } from '../support/patience.ts'
import type { ProcessCluster } from '../support/processes/cluster.ts'
import { NOBODY, type ClusterMember } from '../support/processes/cluster-member.ts'
import { freePort } from '../support/processes/free-port.ts'
import { TcpRelay } from '../support/processes/tcp-relay.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { until } from '../support/until.ts'
import { runInProcess } from './in-process.ts'

const bed = new TestBed()
let cluster: ProcessCluster

beforeAll(async () => {
  // As from outside Kubernetes, the members' own URLs lead nowhere.
  const nowhere = `--advertise-client-urls=http://127.0.0.1:${await freePort()}`
  cluster = await bed.startCluster({ args: [nowhere, '--election-timeout=5000'] })
})
afterAll(async () => {
  await cluster.killAll()
  await bed.cleanUp()
})

/** Appends a member's endpoint to `scraped` each time that its metrics are requested. */
async function balancerOf(
  members: readonly ClusterMember[],
  scraped: string[] = [],
): Promise<string> {
  const current = (): ClusterMember => members[(relay.connections - 1) % members.length]!
  const relay = await TcpRelay.start(() => Number(new URL(current().clientUrl).port))
  onTestFinished(() => relay.close())
  relay.server.on('connection', (socket) => {
    const { endpoint } = current()
    socket.once('data', (request) => request.includes('GET /metrics') && scraped.push(endpoint))
  })
  return relay.address
}

async function serversBehind(members: readonly ClusterMember[]) {
  const endpoints = [await balancerOf(members)]
  const times = { dialTimeout: PATIENCE_MS, commandTimeout: PATIENCE_MS }
  return (await gatherFacts(await clientOptions({ endpoints, ...times }))).servers
}

const run = async (members: readonly ClusterMember[], ...args: string[]) =>
  runInProcess([...args, '--endpoints', await balancerOf(members), ...PATIENT_FLAGS])

test("doctor finds every member, and gives none of them another's status or metrics", async () => {
  const servers = await serversBehind(cluster.members)
  expect(servers).toHaveLength(3)
  for (const server of servers) {
    const own = { value: { memberId: server.memberId } }
    expect(server).toMatchObject({ status: own, metrics: own })
    expect(server.movedTo).toBeUndefined()
  }
})

test('doctor reports a member that it cannot reach through the balancer either', async () => {
  const servers = await serversBehind(cluster.members.slice(1))
  const { id } = await cluster.member(0).status()
  expect(servers.filter(({ responds }) => !responds)).toMatchObject([{ memberId: id }])
})

test('move-leader finds the leader, and sends its request there', async () => {
  const followers = await cluster.followers()
  const { id } = await followers[0]!.status()
  const { stdout, stderr } = await run([...followers, await cluster.leader()], 'move-leader', id)
  expect(String(stdout), stderr).toContain('Leadership transferred')
  expect(await cluster.leader()).toBe(followers[0])
})

test('move-leader fails if the leader is not behind the balancer', async () => {
  const followers = await cluster.followers()
  const { stderr } = await run(followers, 'move-leader', (await followers[0]!.status()).id)
  expect(stderr).toContain('the leader must be among --endpoints')
})

test('health names the peers that the leaderless member misses, although the next member has a leader', async (context) => {
  // A survivor of another cluster stands in for a member that is cut off.
  const pair = await bed.startCluster({ test: context, size: 2 })
  await pair.member(1).kill9()
  const survivor = pair.member(0)
  await until('no leader', async () => (await survivor.status()).leader === NOBODY)
  const { stdout, stderr } = await run([survivor, await cluster.leader()], 'health')
  expect(String(stdout)).toContain('is unhealthy: RAFT NO LEADER')
  expect(stderr).toContain('There is no connection to m2.')
})

test('check datascale reads the memory of the same member before and after its load', async (context) => {
  // Clusters of one have the least work with the 10,000 puts, and no elections.
  const lone = async () => (await bed.startCluster({ test: context, size: 1 })).member(0)
  const scraped: string[] = []
  const endpoint = await balancerOf(await Promise.all([lone(), lone()]), scraped)
  const { stdout, stderr } = await runInProcess([
    'check',
    'datascale',
    '--endpoints',
    endpoint,
    ...PATIENT_FLAGS,
  ])
  expect(String(stdout), stderr).toContain('PASS: Approximate system memory used')
  // The balancer offers the other member first.
  expect(scraped).toEqual([scraped[0], expect.not.stringMatching(scraped[0]!), scraped[0]])
})
