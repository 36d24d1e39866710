/**
 * Moves a real Kubernetes API server from three members of etcd to three of Quorate, behind the
 * same addresses, while clients write and watch. It prints how long the writes paused.
 */

import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import type { Child } from '../support/processes/child-process.ts'
import { ClusterMember } from '../support/processes/cluster-member.ts'
import { etcdProgram } from '../support/processes/cluster-program.ts'
import { freePort } from '../support/processes/free-port.ts'
import {
  findEtcd,
  findProgram,
  isMissing,
  programOf,
  serverCommand,
  suiteName,
} from '../support/programs/programs.ts'
import { TcpRelay } from '../support/processes/tcp-relay.ts'
import { READY, TestBed } from '../support/processes/test-bed.ts'
import { until } from '../support/until.ts'
import { ApiServer, type KubeObject } from './kubernetes/api-server.ts'
import { ObjectWatch, revisionsOf } from './kubernetes/object-watch.ts'

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps'
const WRITERS = 8
const WRITES_PER_PHASE = 1000
const LIMIT_MS = 15 * 60_000

const apiServer = findProgram('kube-apiserver')
const etcd = findEtcd()
const bed = new TestBed()
afterAll(() => bed.cleanUp())

describe.skipIf(isMissing(apiServer, etcd))(
  suiteName('a Kubernetes API server', apiServer, etcd),
  () => {
    test('moves from etcd without noticing', { timeout: LIMIT_MS }, async (context) => {
      const program = programOf(apiServer).path
      const source = await bed.startCluster({
        test: context,
        program: etcdProgram(programOf(etcd)),
        args: ['--watch-progress-notify-interval=1s'],
      })
      const relays = await Promise.all(source.members.map((one) => TcpRelay.start(one.clientUrl)))
      context.onTestFinished(() => relays.forEach((relay) => relay[Symbol.dispose]()))
      const urls = relays.map(({ address }) => `http://${address}`)
      const server = await ApiServer.start(program, urls, ['--etcd-compaction-interval=10s'])
      context.onTestFinished(() => server.stop())
      context.onTestFailed(() => console.error(server.log.split('\n').slice(-30).join('\n')))

      const members = await startStandby(source.members.map(({ clientUrl }) => clientUrl))
      const endpoints = `--endpoints=${members.map(({ clientUrl }) => clientUrl).join()}`
      const first = await server.list(CONFIG_MAPS)
      const watches = [1, 2, 3].map(() => new ObjectWatch(server, CONFIG_MAPS, first))
      const writers = new Writers(server)
      await writers.write(WRITES_PER_PHASE)
      await until('the standby has compacted', async () => {
        return Number((await members[0]!.ok('Maintenance.HashKV', {}))['compact_revision']) > 1
      })
      const listsBefore = await cacheLists(server)

      const promoted = await finished(quorate('promote', endpoints))
      await source.killAll()
      for (const [i, relay] of relays.entries()) relay.redirect(members[i]!.clientUrl)
      await finished(quorate('promote', endpoints, '--release-leases'))
      await writers.write(WRITES_PER_PHASE)
      await writers.stop()

      const { items } = await server.list(CONFIG_MAPS)
      const stored = revisionsOf(items)
      expect([...writers.newest].filter(([name, known]) => stored.get(name) !== known)).toEqual([])
      const newest = Math.max(...[...writers.newest.values()].map(Number))
      for (const watch of watches) {
        await until(
          'every change is seen',
          () => watch.revision >= newest || watch.faults.length > 0,
        )
        await watch.stop()
        expect(watch.faults).toEqual([])
        expect(watch.objects).toEqual(stored)
        const seen = new Set(watch.changes)
        expect(writers.acknowledged.filter((change) => !seen.has(change))).toEqual([])
      }
      // The list above may come from the API server's cache, so check the store too.
      const prefix = '/registry/configmaps/default/'
      const range = { key: Buffer.from(prefix), range_end: Buffer.from(`${prefix}\x7f`) }
      const kvs: { key: Buffer; mod_revision: string }[] = (
        await members[0]!.ok('KV.Range', range)
      )['kvs']
      expect(
        new Map(kvs.map((kv) => [String(kv.key).slice(prefix.length), kv.mod_revision])),
      ).toEqual(stored)
      expect(await cacheLists(server)).toBe(listsBefore)
      const pauseMs = Math.round(writers.longestPauseMs)
      console.log(`${promoted}${writers.acknowledged.length} writes; longest pause: ${pauseMs} ms`)
    })
  },
)

function quorate(...words: string[]): Child {
  return bed.spawnQuorate(words)
}

async function finished(child: Child): Promise<string> {
  expect((await child.waitForExit()).code, child.output).toBe(0)
  return child.output
}

async function startStandby(source: readonly string[]): Promise<ClusterMember[]> {
  const members: ClusterMember[] = []
  for (const name of ['s1', 's2', 's3']) {
    const ports = { clientPort: await freePort(), peerPort: await freePort() }
    const dataDirectory = join(bed.temporaryDirectory(), name)
    members.push(new ClusterMember(bed, serverCommand(), { name, dataDirectory, ...ports }))
  }
  const cluster = `--initial-cluster=${members.map((one) => `${one.name}=${one.peerUrl}`).join()}`
  for (const member of members) member.launch([cluster, `--standby-of=${source.join()}`])
  await Promise.all(members.map((member) => member.waitForOutput(READY)))
  await until('all members vote', async () => {
    const listed: { isLearner: boolean }[] = (await members[0]!.ok('Cluster.MemberList', {}))[
      'members'
    ]
    return listed.every(({ isLearner }) => !isLearner)
  })
  return members
}

/** Counts how often the API server's caches, one for each resource, have listed the store. */
async function cacheLists(server: ApiServer): Promise<number> {
  const page = String((await server.request('GET', '/metrics')).body)
  const counts = [...page.matchAll(/^apiserver_watch_cache_initializations_total\{.*\} (\d+)$/gm)]
  expect(counts.length).toBeGreaterThan(20)
  return counts.reduce((sum, [, count]) => sum + Number(count), 0)
}

/** Each writer creates objects and updates them, and retries until it has a response. */
class Writers {
  /** As `name@revision`. */
  readonly acknowledged: string[] = []
  /** The last acknowledged revision of each object. */
  readonly newest = new Map<string, string>()
  /** The longest time that any writer needed for one write, including its retries. */
  longestPauseMs = 0
  readonly #server: ApiServer
  readonly #ended: Promise<unknown>
  #isStopped = false

  constructor(server: ApiServer) {
    this.#server = server
    this.#ended = Promise.all(Array.from({ length: WRITERS }, (_, writer) => this.#run(writer)))
  }

  /** Resolves after that many more writes. */
  async write(count: number): Promise<void> {
    const total = this.acknowledged.length + count
    await Promise.race([this.#ended, until('writes', () => this.acknowledged.length >= total)])
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#ended
  }

  async #run(writer: number): Promise<void> {
    for (let i = 0; !this.#isStopped; i++) {
      const name = `map-${writer}-${i}`
      await this.#ask('POST', CONFIG_MAPS, { metadata: { name }, data: { text: 'x'.repeat(1000) } })
      await this.#ask('PATCH', `${CONFIG_MAPS}/${name}`, { data: { changed: 'yes' } })
    }
  }

  async #ask(method: string, path: string, body: object): Promise<void> {
    const startMs = performance.now()
    for (let attempt = 1; ; attempt++) {
      const { status, body: response } = await this.#server.request(method, path, body)
      this.longestPauseMs = Math.max(this.longestPauseMs, performance.now() - startMs)
      if (status === 0 || status === 429 || status >= 500) continue
      // An earlier attempt has created the object.
      if (status === 409 && attempt > 1) return
      if (status >= 300) throw new Error(`${method} ${path}: ${JSON.stringify(response)}`)
      const { name, resourceVersion = '' } = (response as KubeObject).metadata
      this.acknowledged.push(`${name}@${resourceVersion}`)
      this.newest.set(name, resourceVersion)
      return
    }
  }
}
