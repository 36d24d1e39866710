import { expect, onTestFinished, test } from 'vitest'
import { EtcdClient } from '../../src/client/etcd-client.ts'
import { LeaseRenewals } from '../../src/client/leases/lease-renewals.ts'
import { watchOnce } from '../../src/client/watches/watch.ts'
import { keyFromText } from '../../src/base/key.ts'
import { startServer } from '../../src/embed.ts'
import { clientOptions } from '../support/clients/client-options.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { TcpRelay } from '../support/processes/tcp-relay.ts'

async function newClient(): Promise<EtcdClient> {
  const server = await startServer()
  const client = new EtcdClient(clientOptions(server.endpoints))
  onTestFinished(async () => {
    await client.close()
    await server.stop()
  })
  return client
}

async function grant(client: EtcdClient, ttl: number): Promise<bigint> {
  const request = { ttl }
  return (await client.lease.leaseGrant(request)).id
}

test('closes a session in a later turn than the one that reads a response', async () => {
  const client = await newClient()
  await grant(client, 60)
  let isLater = false
  setImmediate(() => (isLater = true))
  await client.close()
  expect(isLater).toBe(true)
})

test('renews leases over one stream, and opens another when it is lost', async () => {
  const client = await newClient()
  const renewals = new LeaseRenewals(client, PATIENCE_MS)
  const ids = [await grant(client, 60), await grant(client, 70), await grant(client, 80)]
  const [, revoked = 0n] = ids
  await client.lease.leaseRevoke({ id: revoked })
  const renewAll = (): Promise<number[]> => Promise.all(ids.map((id) => renewals.renew(id)))
  expect(await renewAll()).toEqual([60, 0, 80])
  const unanswered = renewals.renew(1n)
  const rejected = expect(unanswered).rejects.toThrow('the connection was lost')
  await client.close()
  await rejected
  expect(await renewAll()).toEqual([60, 0, 80])
})

test('a stream that only listens notices that the other side has gone silent', async () => {
  const server = await startServer({ grpcKeepaliveMinTime: '1ms' })
  using relay = await TcpRelay.start(server.endpoints[0] ?? '')
  const client = new EtcdClient({
    ...clientOptions([relay.address]),
    keepalive: { intervalMs: 20, timeoutMs: 500 },
  })
  onTestFinished(async () => {
    await client.close()
    await server.stop()
  })
  const answers = watchOnce(client, [{ key: keyFromText('key') }])
  await answers.next()
  relay.freeze()
  await expect(answers.next()).rejects.toThrow('no answer for 0.5 s')
})
