/** Commands whose endpoint sends each new connection to the next member. */

import { once } from 'node:events'
import { connect, createServer, type AddressInfo } from 'node:net'
import { pipeline } from 'node:stream'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { clientOptions } from '../../src/cli/client-options.ts'
import { gatherFacts } from '../../src/cli/doctor/gather.ts'
import { PATIENCE_MS, PATIENT_FLAGS } from '../support/patience.ts'
import type { ProcessCluster } from '../support/processes/cluster.ts'
import type { ClusterMember } from '../support/processes/cluster-member.ts'
import { freePort } from '../support/processes/free-port.ts'
import { TestBed } from '../support/processes/test-bed.ts'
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

async function balancerOf(members: readonly ClusterMember[]): Promise<string> {
  let turn = 0
  const server = createServer((socket) => {
    const { port, hostname } = new URL(members[turn++ % members.length]!.clientUrl)
    pipeline(socket, connect(Number(port), hostname), socket, () => undefined)
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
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
