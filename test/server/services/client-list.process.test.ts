/** `quorate clients` and doctor's check of clients, on three built members. */

import { once } from 'node:events'
import { request } from 'node:http'
import { connect, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { Cluster } from '../../../src/embed.ts'
import { runInProcess } from '../../cli/in-process.ts'
import { builtEmbed } from '../../console/built-embed.ts'
import { JsonClient } from '../../console/json-client.ts'
import { PATIENT_TIMEOUTS } from '../../support/patience.ts'

const MAX_CONNECTIONS = 40

let cluster: Cluster
beforeAll(async () => {
  cluster = await builtEmbed().startCluster(3, { bcryptCost: 4, maxConnections: MAX_CONNECTIONS })
})
afterAll(() => cluster.stop())

async function quorate(line: string) {
  const env = { ...PATIENT_TIMEOUTS, ETCDCTL_ENDPOINTS: cluster.endpoints[0]! }
  const { code, stdout, stderr } = await runInProcess(line.split(' '), '', env)
  return { code, stdout: stdout.toString(), stderr }
}

async function rowOf(address: string): Promise<unknown> {
  const { clients } = JSON.parse((await quorate('clients -w json')).stdout)
  return clients.find((client: { address: string }) => client.address === address)
}

/** Makes a JSON call on a connection of its own. */
async function post(localAddress: string, member: number, path: string, body: object) {
  const options = { method: 'POST', localAddress, agent: false }
  const call = request(`${cluster.endpoints[member]}/v3/${path}`, options)
  const [response] = await once(call.end(JSON.stringify(body)), 'response')
  return response.on('error', () => undefined)
}

test("adds up a client's watches on all members, until they end", async () => {
  const body = { create_request: { key: btoa('k') } }
  const watches = await Promise.all(
    [0, 1, 2].map((member) => post('127.0.0.2', member, 'watch', body)),
  )
  await expect.poll(() => rowOf('127.0.0.2')).toMatchObject({ connections: 3, watches: 3 })
  for (const watch of watches.slice(1)) watch.socket.resetAndDestroy()
  await expect.poll(() => rowOf('127.0.0.2')).toMatchObject({ connections: 1, watches: 1 })
  watches[0].destroy()
})

test('counts a lease once, after its client has left and until it is revoked', async () => {
  for (const ID of [1, 2]) await text(await post('127.0.0.3', ID, 'lease/grant', { ID, TTL: 3600 }))
  await text(await post('127.0.0.3', 2, 'lease/keepalive', { ID: 1 }))
  await expect.poll(() => rowOf('127.0.0.3')).toMatchObject({ connections: 0, leases: 2 })
  await quorate('lease revoke 2')
  await expect.poll(() => rowOf('127.0.0.3')).toMatchObject({ leases: 1 })
})

test('doctor gets through to a member whose connections have all leaked, and names the client', async () => {
  const finding = /near its limit of connections, and the client at 127\.0\.0\.4 has/
  expect((await quorate('doctor')).stdout).not.toMatch(/near its limit/)
  const port = Number(new URL(cluster.endpoints[0]!).port)
  const sockets: Socket[] = []
  onTestFinished(() => sockets.forEach((socket) => socket.destroy()))
  for (let i = 0; i <= MAX_CONNECTIONS; i++) {
    const socket = connect({ port, host: '127.0.0.1', localAddress: '127.0.0.4' })
    socket.write('GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n')
    sockets.push(socket.on('error', () => undefined).resume())
  }
  await expect.poll(() => sockets.some(({ closed }) => closed)).toBe(true)
  await expect.poll(async () => (await quorate('doctor')).stdout).toMatch(finding)
})

test('names the members that do not respond, and needs no leader', async () => {
  cluster.partition([cluster.members[0]!])
  onTestFinished(() => cluster.heal())
  const { stdout, stderr } = await quorate('clients')
  expect(stdout).toContain('127.0.0.1')
  expect(stderr).toContain('Not listed: 1 lease whose client is unknown.')
  for (const { name } of cluster.members.slice(1))
    expect(stderr).toContain(`${name} is unreachable`)
})

test('a serializable du needs no leader either', async () => {
  cluster.partition([cluster.members[0]!])
  onTestFinished(() => cluster.heal())
  // This watch ends once the member refuses streams that need a leader.
  const watch = await fetch(`${cluster.endpoints[0]}/v3/watch`, {
    method: 'POST',
    headers: { 'grpc-metadata-hasleader': 'true' },
    body: JSON.stringify({ create_request: { key: btoa('k') } }),
  })
  expect(await watch.text()).toContain('no leader')
  expect((await quorate('du --consistency s')).stdout).toContain('(in total)')
})

test("prints the control characters of a user's name as text", async () => {
  await expect.poll(async () => (await quorate('put k v')).code).toBe(0)
  const name = 'a\u001b[2J\nb'
  await new JsonClient(cluster.endpoints[0]!).enableAuth('/open/', '/open0')
  await quorate(`user add ${name}:secret --user root:root`)
  await quorate(`lease grant 3600 --user ${name}:secret`)
  expect((await quorate('clients --user root:root')).stdout).toContain('a<U+001B>[2J<U+000A>b')
})
