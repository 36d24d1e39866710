/** Members find each other, whatever has moved while one of them was away. */

import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect, createServer, type AddressInfo } from 'node:net'
import { afterAll, describe, expect, it, type TestContext } from 'vitest'
import {
  freePorts,
  readyToServe,
  type Ports,
  type ProcessCluster,
} from '../../support/processes/cluster.ts'
import { decimalId, type ClusterMember } from '../../support/processes/cluster-member.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { until } from '../../support/until.ts'

const bed = new TestBed()
afterAll(() => bed.cleanUp())

const PUT = { key: Buffer.from('key'), value: Buffer.from('value') }

/** Gives the cluster a new URL for the running member, and restarts it there. */
async function move(cluster: ProcessCluster, member: ClusterMember): Promise<void> {
  const { id } = await member.status()
  const peerURLs = [await member.moveToAnotherPeerPort()]
  await cluster.reconfigure('Cluster.MemberUpdate', member, { ID: decimalId(id), peerURLs })
  await member.terminate()
  member.relaunch()
  await readyToServe(member)
}

describe.concurrent('a member', () => {
  it('catches up with a leader that has moved while it was down', async (test) => {
    const cluster = await bed.startCluster({ test })
    const [away, moved, third] = [cluster.member(0), cluster.member(1), cluster.member(2)]
    await away.terminate()
    await move(cluster, moved)
    await cluster.moveLeaderTo(moved)
    away.relaunch()
    await readyToServe(away)
    await third.terminate()
    expect(await away.call('KV.Put', PUT)).toMatchObject({ ok: true })
  })

  it('finds the others after both have moved while it was down', async (test) => {
    const cluster = await bed.startCluster({ test })
    const away = cluster.member(0)
    await away.terminate()
    await move(cluster, cluster.member(1))
    await move(cluster, cluster.member(2))
    away.relaunch()
    await readyToServe(away)
    expect(await away.call('KV.Put', PUT)).toMatchObject({ ok: true })
  })

  it('restarts halfway through a log that begins with an old URL of its leader', async (test) => {
    const [peer, limit] = [await freePort(), { bytes: 4_000_000, isReached: false }]
    const advertisedPeer = await limitedRelay(test, peer, limit)
    const portsOf = async (name: string): Promise<Ports> =>
      name === 'm1' ? freePorts() : { client: await freePort(), peer, advertisedPeer }
    const cluster = await bed.startCluster({ test, size: 1, portsOf })
    const first = cluster.member(0)
    const value = randomBytes(1_000_000)
    for (let i = 0; i < 8; i++) await first.ok('KV.Put', { ...PUT, value })
    await move(cluster, first)
    const second = await cluster.add()
    // A leader sends this much only once the first entries, which name its old URL, are stored.
    await until('the limit is reached', async () => limit.isReached || undefined)
    await second.kill9()
    limit.bytes = Infinity
    second.relaunch()
    await readyToServe(second)
    expect(await first.call('KV.Put', PUT)).toMatchObject({ ok: true })
  })
})

/** Returns the port of a relay that passes at most `limit.bytes` of each connection to `port`. */
async function limitedRelay(
  test: TestContext,
  port: number,
  limit: { bytes: number; isReached: boolean },
): Promise<number> {
  const server = createServer((near) => {
    const far = connect(port, '127.0.0.1')
    near.on('data', (chunk) => {
      if (near.bytesRead <= limit.bytes) far.write(chunk)
      else limit.isReached = true
    })
    near.on('error', () => undefined).on('close', () => far.destroy())
    far.on('error', () => undefined).on('close', () => near.destroy())
    far.pipe(near)
  })
  test.onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}
