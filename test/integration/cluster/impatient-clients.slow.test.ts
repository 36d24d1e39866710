/** Clients that time out, disconnect and repeat their calls, while members hang or are cut off. */

import { once } from 'node:events'
import { Agent, request as httpsRequest } from 'node:https'
import { connect, type Socket } from 'node:net'
import { json, text } from 'node:stream/consumers'
import { afterAll, describe, expect, it } from 'vitest'
import { PeerNetwork } from '../../chaos/network.ts'
import { CertificateFolder } from '../../support/certificates.ts'
import type { Message } from '../../support/clients/grpc-client.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { freePorts } from '../../support/processes/cluster.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import { TEST_SEED } from '../../support/test-seed.ts'
import { until } from '../../support/until.ts'

const bed = new TestBed()
afterAll(() => bed.cleanUp())

const LOCK = '/v3lockpb.Lock/Lock'
const UNLOCK = '/v3lockpb.Lock/Unlock'
const JSON_PATHS: Record<string, string> = {
  [LOCK]: '/v3/lock/lock',
  [UNLOCK]: '/v3/lock/unlock',
  'KV.Put': '/v3/kv/put',
  'KV.Range': '/v3/kv/range',
}

async function keysOf(member: ClusterMember): Promise<string[]> {
  const { kvs } = await member.ok('KV.Range', { key: btoa('\0'), range_end: btoa('\0') })
  return kvs.map(({ key }: Message) => String(key))
}

/** Resolves once the member has accepted the connection. */
async function dial(member: ClusterMember): Promise<Socket> {
  const socket = connect(Number(new URL(member.clientUrl).port), '127.0.0.1')
  await once(socket, 'connect')
  await member.status()
  return socket
}

/** Our own parser serves HTTP/1.1, and node:http serves HTTP/1.0. */
describe.each(['HTTP/1.1', 'HTTP/1.0'])('a client of %s', (version) => {
  function post(method: string, request: object): string {
    const body = JSON.stringify(request)
    return `POST ${JSON_PATHS[method]} ${version}\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`
  }

  it('stops waiting for a lock when its connection ends, but gets its response to a put', async (test) => {
    const member = (await bed.startCluster({ test, size: 1 })).member(0)
    for (const ID of [1, 2]) await member.ok('Lease.LeaseGrant', { ID, TTL: 600 })
    await member.ok(LOCK, { name: btoa('l'), lease: 1 })
    const waiter = await dial(member)
    waiter.write(post(LOCK, { name: btoa('l'), lease: 2 }))
    await until('it waits', async () => (await keysOf(member)).length === 2)
    expect(await text(waiter.end())).toContain('context canceled')
    expect(await keysOf(member)).toEqual(['l/1'])
    const writer = await dial(member)
    expect(await text(writer.end(post('KV.Put', { key: btoa('k') })))).toContain('200 OK')
  })

  it('leaves no write behind at a hanging leader', async (test) => {
    const cluster = await bed.startCluster({ test })
    const leader = await cluster.leader()
    const socket = await dial(leader)
    leader.pause()
    await cluster.leader()
    await once(socket.end(post('KV.Put', { key: btoa('abandoned') })), 'finish')
    leader.resume()
    expect(await text(socket)).not.toContain('200 OK')
    await until('it writes again', () => leader.ok('KV.Put', { key: btoa('k') }))
    expect(await keysOf(leader)).toEqual(['k'])
  })
})

it(
  'three members grant 1,000 contended locks over gRPC and JSON, each to one holder',
  { timeout: 600_000 },
  async (test) => {
    const certificates = new CertificateFolder()
    const agent = new Agent({
      ...certificates.client,
      ca: certificates.authority.cert,
      keepAlive: true,
    })
    const network = new PeerNetwork('locks', certificates)
    let isOver = false
    test.onTestFinished(async () => {
      isOver = true
      agent.destroy()
      await network.close()
      certificates.remove()
    })
    const cluster = await bed.startCluster({
      test,
      certificates,
      token: 'locks',
      portsOf: async (name) => {
        const ports = await freePorts()
        return { ...ports, advertisedPeer: await network.before(name, ports.peer) }
      },
    })
    const draws = new SeededRandom(TEST_SEED)
    const holders = new Map<string, number>()
    const problems: string[] = []
    let acquisitions = 0
    let repeats = 0

    /**
     * Odd leases use JSON. Repeats the call until it succeeds, at another member after a failure.
     */
    function callerFor(lease: number): (method: string, request: Message) => Promise<Message> {
      let member = cluster.member(lease % 3)
      return async (method, request) => {
        for (;;) {
          const timeoutMs = draws.pick([10, 100, 500])
          try {
            if (lease % 2 === 0) return await member.ok(method, request, timeoutMs)
            return await postJson(agent, member.clientUrl + JSON_PATHS[method]!, request, timeoutMs)
          } catch (error) {
            if (isOver) throw error
            repeats++
            member = draws.pick(cluster.members)
          }
        }
      }
    }

    const isDone = (): boolean => acquisitions >= 1000 || problems.length > 0

    async function contend(lease: number): Promise<void> {
      const call = callerFor(lease)
      const name = `lock-${Math.ceil(lease / 4)}`
      while (!isDone()) {
        const { key } = await call(LOCK, { name: btoa(name), lease })
        if (holders.has(name)) problems.push(`${holders.get(name)} and ${lease} both hold ${name}`)
        holders.set(name, lease)
        acquisitions++
        const { count } = await call('KV.Range', { key })
        if (count !== '1') problems.push(`${lease} has lost the key of ${name}`)
        holders.delete(name)
        await call(UNLOCK, { key })
      }
      // An abandoned call may have been granted the lock.
      await until('the lease is revoked', async () => {
        const result = await draws
          .pick(cluster.awake)
          .call('Lease.LeaseRevoke', { ID: lease }, 1000)
        return result.ok || result.message.includes('lease not found')
      })
    }

    function progress(more: number): Promise<unknown> {
      const goal = acquisitions + more
      return until(`${goal} acquisitions`, () => acquisitions >= goal || isDone())
    }

    async function disturb(): Promise<void> {
      for (let round = 0; !isDone(); round++) {
        const leader = await cluster.leader()
        const victim = round % 3 === 2 ? cluster.other(leader) : leader
        if (round % 2 === 0) victim.pause()
        else
          for (const { name } of cluster.members)
            network.setBetween(victim.name, name, { type: 'hold' })
        await progress(40)
        victim.resume()
        network.heal()
        await progress(60)
      }
    }

    const leases = Array.from({ length: 12 }, (_, i) => i + 1)
    for (const ID of leases) await cluster.other().ok('Lease.LeaseGrant', { ID, TTL: 3600 })
    await Promise.all([disturb(), ...leases.map(contend)])
    expect(problems).toEqual([])
    expect(repeats).toBeGreaterThan(50)
  },
)

function postJson(agent: Agent, url: string, body: Message, timeoutMs: number): Promise<Message> {
  return new Promise((resolve, reject) => {
    const options = { agent, method: 'POST', signal: AbortSignal.timeout(timeoutMs) }
    const request = httpsRequest(url, options, (response) => {
      if (response.statusCode !== 200) reject(new Error(`status ${response.statusCode}`))
      json(response).then((message) => resolve(message as Message), reject)
    })
    request.on('error', reject).end(JSON.stringify(body))
  })
}
