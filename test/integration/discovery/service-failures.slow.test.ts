/**
 * Services hang, die or lose their network while the cluster's leader dies. DNS must drop them, not
 * too early, and keep all others.
 */

import { spawnSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { createServer, connect } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Child } from '../../support/processes/child-process.ts'
import type { ProcessCluster } from '../../support/processes/cluster.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { freePort } from '../../support/processes/free-port.ts'
import type { Message } from '../../support/clients/grpc-client.ts'
import { serverCommand } from '../../support/programs/programs.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { until } from '../../support/until.ts'

/** A web server that reports its process ID. */
const PROGRAM = `
  require('node:http').createServer((_, response) => response.end())
    .listen(process.argv[1], '127.0.0.1', () => console.log('pid', process.pid))`

/**
 * Forwards connections from the port to a Unix socket, which other network namespaces can reach.
 */
const GATE = `
  const net = require('node:net')
  net.createServer((socket) => {
    const out = net.connect(process.argv[2])
    for (const one of [socket, out]) one.on('error', () => undefined)
    socket.pipe(out).pipe(socket)
  }).listen(process.argv[1], '127.0.0.1', () => console.log('the gate is open'))`

/** A separate network namespace, whose processes exit with the first one. */
const OWN_NETWORK = ['--net', '--map-root-user', '--pid', '--fork', '--kill-child']
const tried = spawnSync('unshare', [...OWN_NETWORK, 'ip', 'link', 'set', 'lo', 'up'])
const hasNetworks = tried.status === 0
if (!hasNetworks) console.warn('skipped: a service that loses its network: no network namespaces')

const bed = new TestBed()
const dns: Record<string, number> = {}
let cluster: ProcessCluster

beforeAll(async () => {
  for (const name of ['m1', 'm2', 'm3']) dns[name] = await freePort()
  cluster = await bed.startCluster({
    commandOf: (name, command) => [...command, `--listen-dns-urls=dns://127.0.0.1:${dns[name]}`],
  })
})
afterAll(async () => {
  await cluster.killAll()
  await bed.cleanUp()
})

function service(...words: string[]): Child {
  const endpoints = cluster.members.map(({ endpoint }) => endpoint).join(',')
  return bed.spawnQuorate(['service', '--endpoints', endpoints, ...words])
}

/** Returns the ports of a service's instances according to the member's DNS. */
function portsAt(member: ClusterMember, name: string): () => Promise<number[]> {
  const resolver = new Resolver({ timeout: 5000 })
  resolver.setServers([`127.0.0.1:${dns[member.name]}`])
  return async () => {
    const found = await resolver.resolveSrv(`${name}.skydns.local`).catch((error: unknown) => {
      if ((error as NodeJS.ErrnoException).code === 'ENOTFOUND') return []
      throw error
    })
    return found.map(({ port }) => port).toSorted((a, b) => a - b)
  }
}

/** Returns the time at which an instance's lease expires unless it is renewed. */
async function endOfLease(member: ClusterMember, path: string): Promise<number> {
  const key = Buffer.from(`/skydns/local/skydns/${path}`)
  const { kvs } = await member.ok('KV.Range', { key })
  const askedAtMs = performance.now()
  const ID = (kvs as Message[])[0]?.['lease']
  const { TTL } = await member.ok('Lease.LeaseTimeToLive', { ID })
  // The TTL is rounded down to whole seconds.
  return askedAtMs + Number(TTL) * 1000
}

test('instances that hang or die are removed, and healthy ones stay', async () => {
  const leader = await cluster.leader()
  const member = cluster.other(leader)
  const ports = portsAt(member, 'job')
  const register = (port: number): Child =>
    service('register', '--name=job', `--port=${port}`, `--id=${port}`, '--ttl=3s')
  const [, dying, hanging] = [register(1), register(2), register(3)]
  const port = await freePort()
  const runner = service(
    ...['run', '--name=job', `--port=${port}`, `--check=http://127.0.0.1:${port}/`, '--ttl=3s'],
    ...['--interval=100ms', '--timeout=1s', '--', process.execPath, '-e', PROGRAM, String(port)],
  )
  await until('all are listed', async () => String(await ports()) === String([1, 2, 3, port]))
  const pid = Number(/^pid (\d+)$/m.exec(runner.output)?.[1])
  try {
    process.kill(pid, 'SIGSTOP')
    hanging.signal('SIGSTOP')
    await dying.kill9()
    const ends = [await endOfLease(member, 'job/2'), await endOfLease(member, 'job/3')]
    await leader.kill9()
    const goneAtMs = new Map<number, number>()
    let isWellAlwaysThere = true
    await until('the unhealthy instances are gone', async () => {
      const listed = await ports()
      isWellAlwaysThere &&= listed.includes(1)
      for (const one of [2, 3]) {
        if (!listed.includes(one) && !goneAtMs.has(one)) goneAtMs.set(one, performance.now())
      }
      return listed.length === 1
    })
    expect(isWellAlwaysThere).toBe(true)
    expect(goneAtMs.get(2)).toBeGreaterThan(ends[0]!)
    expect(goneAtMs.get(3)).toBeGreaterThan(ends[1]!)
    expect(runner.stderr).toContain('fails its check: no answer after 1000 ms')
    process.kill(pid, 'SIGCONT')
    await until('the resumed instance is back', async () => (await ports()).includes(port))
  } finally {
    process.kill(pid, 'SIGKILL')
    leader.relaunch()
  }
})

test.skipIf(!hasNetworks)('an instance that loses its network is removed', async () => {
  await cluster.ready()
  const leader = await cluster.leader()
  const member = cluster.other(leader)
  const ports = portsAt(member, 'far')
  const path = join(bed.temporaryDirectory(), 'gate')
  const gate = createServer((socket) => {
    const out = connect(Number(new URL(member.clientUrl).port), '127.0.0.1')
    for (const one of [socket, out]) one.on('error', () => undefined)
    socket.pipe(out).pipe(socket)
  })
  gate.listen(path)
  const [program, ...first] = serverCommand()
  const words = ['service', 'register', '--endpoints=127.0.0.1:2379', '--name=far', '--port=1']
  const script = `
    ip link set lo up
    "$0" -e "$1" 2379 "$2" & shift 2
    "$@" & read line; ip link set lo down; wait`
  const far = bed.track(
    new Child(
      'unshare',
      [
        ...[...OWN_NETWORK, 'sh', '-c', script, process.execPath, GATE, path],
        ...[program, ...first, ...words, '--id=one', '--ttl=3s'],
      ],
      { stdin: '', holdsStdin: true },
    ),
  )
  try {
    await until('it is listed', async () => (await ports()).length === 1)
    far.write('take the link down\n')
    const end = await endOfLease(member, 'far/one')
    await leader.kill9()
    await until('it has gone', async () => (await ports()).length === 0)
    expect(performance.now()).toBeGreaterThan(end)
  } finally {
    await far.kill9()
    gate.close()
  }
})
