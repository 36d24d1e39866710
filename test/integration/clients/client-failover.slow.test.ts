/** The commands and the service functions fail over when their member is lost. */

import { describe, test, type TestContext } from 'vitest'
import { keyFromText } from '../../../src/base/key.ts'
import { EtcdClient } from '../../../src/client/etcd-client.ts'
import { watchOnce } from '../../../src/client/watches/watch.ts'
import {
  registerService,
  startCluster,
  startServer,
  watchService,
  type Cluster,
  type Member,
} from '../../../src/embed.ts'
import { Child } from '../../support/processes/child-process.ts'
import { clientOptions } from '../../support/clients/client-options.ts'
import { PATIENCE_MS } from '../../support/patience.ts'
import { serverCommand } from '../../support/programs/programs.ts'
import { TcpRelay } from '../../support/processes/tcp-relay.ts'
import { until } from '../../support/until.ts'

const TTL = 9

type Fault = (cluster: Cluster, member: Member, relay: TcpRelay) => Promise<void> | void

const FAULTS: Record<string, Fault> = {
  frozen: (_cluster, member, relay) => {
    member.pause()
    // A paused member still answers pings; a stopped process does not.
    relay.freeze()
  },
  'cut off': (cluster, member) => cluster.partition([member]),
  gone: (_cluster, member) => member.kill(),
}

function clientOf(endpoints: readonly string[], { onTestFinished }: TestContext): EtcdClient {
  const client = new EtcdClient(clientOptions(endpoints))
  onTestFinished(() => client.close())
  return client
}

async function put(client: EtcdClient, key: string, lease = 0n): Promise<void> {
  const request = { key: keyFromText(key), value: Buffer.from('v'), lease }
  await client.kv.put(request)
}

async function has(client: EtcdClient, key: string): Promise<boolean> {
  return (await client.kv.range({ key: keyFromText(key) })).count === 1
}

/** Resolves when a lease that was last renewed before the call would have expired. */
async function outliveLease(client: EtcdClient): Promise<void> {
  const request = { ttl: TTL + 1 }
  const { id } = await client.lease.leaseGrant(request)
  await put(client, 'witness', id)
  const key = keyFromText('witness')
  for await (const { response } of watchOnce(client, [{ key }])) {
    if (response.events.length > 0) return
  }
}

describe.concurrent('when the first endpoint is', () => {
  test.for(Object.entries(FAULTS))(
    '%s, services stay listed, and watches and imports continue',
    async ([, fault], context) => {
      const { expect, onTestFinished } = context
      const cluster = await startCluster(3, { heartbeatInterval: 100, electionTimeout: 500 })
      onTestFinished(() => cluster.stop())
      const copy = await startServer({ heartbeatInterval: 100 })
      onTestFinished(() => copy.stop())
      // A leader change would renew every lease.
      const leader = await cluster.leader()
      const [lost, other] = cluster.members.filter((one) => one !== leader) as [Member, Member]
      using relay = await TcpRelay.start(lost.endpoints[0] ?? '')
      const endpoints = [relay.address, ...other.endpoints, ...leader.endpoints]
      const [client, copied] = [
        clientOf(leader.endpoints, context),
        clientOf(copy.endpoints, context),
      ]
      const run = (...words: string[]): Child => {
        const [node, ...script] = serverCommand()
        // A command exits if its first dial times out. The command timeout drives the failover.
        const child = new Child(node, [...script, ...words, `--dial-timeout=${PATIENCE_MS}ms`])
        onTestFinished(async () => void (await child.kill9()))
        return child
      }

      await put(client, 'key/before')
      const at = `--endpoints=${endpoints.join()}`
      const watch = run('watch', 'key/', '--prefix', '--rev=1', at)
      const serviceWatch = run('service', 'watch', 'web', at)
      run(
        'import',
        '--prefix=key/',
        `--from=${endpoints.join()}`,
        `--endpoints=${copy.endpoints.join()}`,
      )
      run('service', 'register', '--name=web', '--port=1', `--ttl=${TTL}s`, at)
      await using _two = await registerService({ endpoints, name: 'web', port: 2, ttl: TTL })
      const lists = watchService({ endpoints, name: 'web' })
      onTestFinished(() => void lists.return())
      const nextPorts = async (): Promise<number[]> =>
        ((await lists.next()).value ?? []).map(({ port }) => port).toSorted((a, b) => a - b)
      while ((await nextPorts()).length < 2) continue
      await watch.waitForOutput(/key\/before/)
      await serviceWatch.waitForOutput(/:1$/m)
      await until('the first copy', () => has(copied, 'key/before'))
      const ports = nextPorts()

      await fault(cluster, lost, relay)
      await put(client, 'key/after')
      await outliveLease(client)
      // Its first endpoint is the lost member.
      await using _three = await registerService({ endpoints, name: 'web', port: 3, ttl: TTL })

      await serviceWatch.waitForOutput(/:3$/m)
      expect(serviceWatch.stdout.toString()).toMatch(/^(\+ .*\n){3}$/)
      expect(await ports).toEqual([1, 2, 3])
      await watch.waitForOutput(/key\/after\nv/)
      expect(watch.stdout.toString()).toBe('PUT\nkey/before\nv\nPUT\nkey/after\nv\n')
      expect(watch.stderr).toMatch(/^(quorate: the watch was interrupted \(.+\); reconnecting\n)+$/)
      await until('the second copy', () => has(copied, 'key/after'))
    },
  )
})
