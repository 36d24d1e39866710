/** Queries real servers' DNS with Node's resolver over UDP and TCP, and through a forwarder. */

import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { freePort } from '../../support/processes/free-port.ts'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import { serverArguments, TestBed } from '../../support/processes/test-bed.ts'

const bed = new TestBed()
afterAll(() => bed.cleanUp())

function resolverAt(port: number): Resolver {
  const resolver = new Resolver({ timeout: 5000, tries: 5 })
  resolver.setServers([`127.0.0.1:${port}`])
  return resolver
}

async function putEntry(client: GrpcClient, path: string, entry: object): Promise<void> {
  const value = Buffer.from(JSON.stringify(entry))
  await client.ok('KV.Put', { key: Buffer.from(`/skydns/${path}`), value })
}

test('answers reflect a put, and other names are forwarded', async () => {
  const [inner, outer] = [await freePort(), await freePort()]
  const first = await bed.startQuorate({
    args: [`--listen-dns-urls=dns://127.0.0.1:${inner}`, '--dns-zones=example.com'],
  })
  const second = await bed.startQuorate({
    args: [`--listen-dns-urls=dns://0.0.0.0:${outer}`, `--dns-forwarders=127.0.0.1:${inner}`],
  })
  const [away, own] = [new GrpcClient(first.endpoint), new GrpcClient(second.endpoint)]
  await putEntry(away, 'com/example/www', { host: '10.0.0.1' })
  await putEntry(own, 'local/skydns/away', { host: 'www.example.com' })
  const resolver = resolverAt(outer)
  expect(await resolver.resolve4('www.example.com')).toEqual(['10.0.0.1'])
  expect(await resolver.resolve4('away.skydns.local')).toEqual(['10.0.0.1'])
  await expect(resolver.resolve4('none.example.com')).rejects.toMatchObject({ code: 'ENOTFOUND' })
  await expect(resolverAt(inner).resolve4('a.b')).rejects.toMatchObject({ code: 'EREFUSED' })
  const metrics = await (await fetch(`${first.clientUrl}/metrics`)).text()
  expect(metrics).toMatch(/^quorate_dns_answers_total{code="NXDOMAIN"} [1-9]/m)
  expect(metrics).toMatch(/^quorate_dns_answers_total{code="REFUSED"} [1-9]/m)
  expect(metrics).toContain('quorate_connections_closed_total{limit="dns-idle"} 0')
  for (let i = 0; i < 100; i++) {
    await putEntry(own, `local/skydns/web/${i}`, { host: `10.0.1.${i}`, port: i })
    // From 30 records on, the answer exceeds a datagram, and the resolver retries over TCP.
    if (i % 33 === 0) expect(await resolver.resolve4('web.skydns.local')).toHaveLength(i + 1)
  }
  expect(await resolver.resolveSrv('7.web.skydns.local')).toMatchObject([
    { name: '7.web.skydns.local', port: 7, priority: 10, weight: 100 },
  ])
  away.close()
  own.close()
})

test('a forwarding loop is detected, and that forwarder is not used', async () => {
  const [first, second, third] = [await freePort(), await freePort(), await freePort()]
  const args = (port: number, ...forwarders: number[]): string[] => [
    `--listen-dns-urls=dns://127.0.0.1:${port}`,
    `--dns-forwarders=${forwarders.map((one) => `127.0.0.1:${one}`).join()}`,
  ]
  await bed.startQuorate({ args: [...args(third).slice(0, 1), '--dns-zones=example.com'] })
  await bed.startQuorate({ args: args(first, second) })
  // Its forwarders are itself and another server that forwards to it.
  const server = await bed.startQuorate({ args: args(second, second, first, third) })
  for (const port of [second, first]) {
    const found = `forwards back to this server;.*127.0.0.1:${port}`
    await server.child.waitForOutput(new RegExp(found))
  }
  await expect(resolverAt(second).resolve4('a.example.com')).rejects.toMatchObject({
    code: 'ENOTFOUND',
  })
})

test('a wildcard listener does not share its UDP port with another server', async () => {
  const port = await freePort()
  const other = createSocket({ type: 'udp4', reuseAddr: true }).bind(port, '127.0.0.1')
  onTestFinished(() => void other.close())
  await once(other, 'listening')
  const { args } = await serverArguments(bed.temporaryDirectory())
  const { child } = await bed.runQuorate([...args, `--listen-dns-urls=dns://0.0.0.0:${port}`])
  expect(child.output).toContain(`cannot listen on 0.0.0.0:${port}: address already in use`)
})

test('a member answers without a leader, but not before it has the data', async (test) => {
  const port = await freePort()
  const cluster = await bed.startCluster({
    test,
    commandOf: (name, command) =>
      name === 'm1'
        ? [...command, `--listen-dns-urls=dns://127.0.0.1:${port}`, '--rejoin-after-loss']
        : command,
  })
  const [left, ...others] = cluster.members
  await putEntry(left!.client, 'local/skydns/db', { host: '10.0.0.1' })
  for (let i = 0; i < 20; i++)
    await left!.ok('KV.Put', { key: Buffer.from('ballast'), value: Buffer.alloc(1_000_000) })
  await left!.kill9()
  rmSync(left!.dataDirectory, { recursive: true })
  left!.relaunch()
  const resolver = new Resolver({ timeout: 100, tries: 1 })
  resolver.setServers([`127.0.0.1:${port}`])
  const seen = new Set<unknown>()
  await expect
    .poll(async () =>
      seen.add(await resolver.resolve4('db.skydns.local').then(String, (error) => error.code)),
    )
    .toContain('10.0.0.1')
  expect(seen).not.toContain('ENOTFOUND')
  await left!.waitForOutput(/ready to serve client requests/)
  await Promise.all(others.map((member) => member.kill9()))
  expect(await resolverAt(port).resolve4('db.skydns.local')).toEqual(['10.0.0.1'])
})
