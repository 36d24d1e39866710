/**
 * Runs a real Kubernetes API server on three members. Thousands of objects are written and watched
 * while a member is killed and restarted, and history is compacted. Every acknowledged write must
 * survive, and each watch must see every change once and in order. Then controllers run on it.
 */

import { afterAll, describe, expect, test } from 'vitest'
import type { TestContext } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import type { ProcessCluster } from '../support/processes/cluster.ts'
import { freePort } from '../support/processes/free-port.ts'
import { findProgram, isMissing, programOf, suiteName } from '../support/programs/programs.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { until } from '../support/until.ts'
import { ApiServer, type KubeObject } from './kubernetes/api-server.ts'
import { ObjectWatch, revisionsOf } from './kubernetes/object-watch.ts'

const CONFIG_MAPS = 2000
const PODS = 500
const EVENTS = 300
const WIDGETS = 200
const WRITERS = 16
const LIMIT_MS = 15 * 60_000

const NAMESPACE = '/api/v1/namespaces/default'
const GROUP = '/apis/quorate.test/v1/namespaces/default'
const COLLECTIONS = {
  configmaps: `${NAMESPACE}/configmaps`,
  pods: `${NAMESPACE}/pods`,
  events: `${NAMESPACE}/events`,
  widgets: `${GROUP}/widgets`,
} as const
type Collection = keyof typeof COLLECTIONS

const apiServer = findProgram('kube-apiserver')
const controllerManager = findProgram('kube-controller-manager')
const needs = [apiServer, controllerManager]

describe.skipIf(isMissing(...needs))(suiteName('a Kubernetes API server', ...needs), () => {
  const bed = new TestBed()
  afterAll(() => bed.cleanUp())

  async function start(
    context: TestContext,
    flags: readonly string[],
  ): Promise<{ cluster: ProcessCluster; server: ApiServer }> {
    const cluster = await bed.startCluster({ test: context })
    const urls = cluster.members.map(({ clientUrl }) => clientUrl)
    const server = await ApiServer.start(programOf(apiServer).path, urls, flags)
    context.onTestFinished(() => server.stop())
    context.onTestFailed(() => console.error(server.log.split('\n').slice(-30).join('\n')))
    return { cluster, server }
  }

  test('loses nothing when a member is killed', { timeout: LIMIT_MS }, async (context) => {
    const { cluster, server } = await start(context, [
      '--disable-admission-plugins=ServiceAccount',
      '--etcd-compaction-interval=10s',
    ])
    await defineWidgets(server)
    const collections = Object.entries(COLLECTIONS) as [Collection, string][]
    const watches = await Promise.all(
      [...collections, ...collections].map(async ([name, path]) => ({
        name,
        watch: new ObjectWatch(server, path, await server.list(path)),
      })),
    )
    const writing = new Writing(server)
    const done = writing.run(objects())
    const all = CONFIG_MAPS + PODS + EVENTS + WIDGETS
    await until('a third is written', () => writing.acknowledged.length > all / 3)
    const victim = await cluster.leader()
    await victim.kill9()
    await until('two thirds are written', () => writing.acknowledged.length > (2 * all) / 3)
    victim.relaunch()
    await done

    for (const [name, path] of collections) {
      const { metadata, items } = await server.list(path)
      const own = watches.filter((one) => one.name === name).map(({ watch }) => watch)
      const acknowledged = writing.acknowledged.filter((one) => one.collection === name)
      const newest = Math.max(...acknowledged.map(({ revision }) => revision))
      await until(`all changes of ${name} are seen`, () => {
        if (own.some(({ faults }) => faults.length > 0)) return true
        const behind = own.filter(({ revision }) => revision < newest)
        if (behind.length === 0) return true
        throw new Error(`${behind.map(({ revision }) => revision).join()} of ${newest}`)
      })
      await Promise.all(own.map((watch) => watch.stop()))
      expect(Number(metadata.resourceVersion)).toBeGreaterThanOrEqual(newest)
      for (const { faults, changes, objects } of own) {
        expect(faults).toEqual([])
        expect(changes).toEqual(own[0]?.changes)
        expect(objects).toEqual(revisionsOf(items))
        const seen = new Set(changes)
        expect(acknowledged.filter(({ change }) => !seen.has(change))).toEqual([])
      }
    }
    expect(writing.refusals).toEqual([])
    // The first compaction comes after two intervals, and the writes may be done before that.
    const hashes = await until('the API server has compacted', async () => {
      const found = await cluster.hashes()
      return found.every(({ compacted }) => compacted > 1) ? found : undefined
    })
    expect(new Set(hashes.map(({ hash }) => hash)).size).toBe(1)

    const before = await server.list(COLLECTIONS.configmaps)
    await server.restart()
    expect((await server.list(COLLECTIONS.configmaps)).items).toEqual(before.items)
  })

  test('lets controllers work', { timeout: LIMIT_MS }, async (context) => {
    const { cluster, server } = await start(context, [])
    const key = server.certificates.keyFile
    const manager = new Child(programOf(controllerManager).path, [
      ...[`--kubeconfig=${server.kubeconfig()}`, `--secure-port=${await freePort()}`],
      ...[
        '--bind-address=127.0.0.1',
        '--leader-elect=true',
        `--cert-dir=${bed.temporaryDirectory()}`,
      ],
      ...[`--service-account-private-key-file=${key}`],
      ...[`--root-ca-file=${server.certificates.caFile}`],
    ])
    context.onTestFinished(async () => void (await manager.kill9()))
    context.onTestFailed(() => console.error(manager.tail()))

    const create = async (path: string, body: object): Promise<void> => {
      await until(`${path} is created`, async () => {
        const { status, body: answer } = await server.request('POST', path, body)
        if (status === 201) return true
        throw new Error(`${status} ${JSON.stringify(answer)}`)
      })
    }
    const apps = '/apis/apps/v1/namespaces/work/deployments'
    const pods = '/api/v1/namespaces/work/pods'
    const count = async (path: string): Promise<number> => (await server.list(path)).items.length
    await create('/api/v1/namespaces', { metadata: { name: 'work' } })
    await create(apps, deployment('web', 5))
    await until('five pods', async () => (await count(pods)) === 5)
    await (await cluster.leader()).kill9()
    // A write that was on its way to the killed leader fails.
    await until('the deployment is scaled', async () => {
      const { status } = await server.request('PATCH', `${apps}/web`, { spec: { replicas: 8 } })
      return status === 200
    })
    await until('eight pods', async () => (await count(pods)) === 8)
    const { items } = await server.list(pods)
    await server.request('DELETE', `${pods}/${items[0]?.metadata.name}`)
    await until('a replacement', async () => {
      const now = (await server.list(pods)).items.map(({ metadata }) => metadata.name)
      return now.length === 8 && !now.includes(items[0]!.metadata.name)
    })
    await server.request('DELETE', `${apps}/web`)
    await until('the pods without an owner are gone', async () => (await count(pods)) === 0)
    await server.request('DELETE', '/api/v1/namespaces/work')
    await until('no namespace', async () => {
      return (await server.request('GET', '/api/v1/namespaces/work')).status === 404
    })
  })
})

interface NewObject {
  readonly collection: Collection
  readonly object: KubeObject
}

interface Acknowledged {
  readonly collection: Collection
  readonly change: string
  readonly revision: number
}

/** Writes objects: creates each, then updates every third and deletes every tenth. */
class Writing {
  readonly acknowledged: Acknowledged[] = []
  /** Responses that a correct store never causes. */
  readonly refusals: string[] = []
  readonly #server: ApiServer

  constructor(server: ApiServer) {
    this.#server = server
  }

  async run(objects: readonly NewObject[]): Promise<void> {
    const write = async (first: number): Promise<void> => {
      for (let i = first; i < objects.length; i += WRITERS) await this.#write(objects[i]!, i)
    }
    await Promise.all(Array.from({ length: WRITERS }, (_, writer) => write(writer)))
  }

  async #write({ collection, object }: NewObject, number: number): Promise<void> {
    const path = COLLECTIONS[collection]
    const own = `${path}/${object.metadata.name}`
    await this.#ask(collection, 'POST', path, object, [409])
    const labels = { metadata: { labels: { changed: 'yes' } } }
    if (number % 3 === 0) await this.#ask(collection, 'PATCH', own, labels, [])
    // An unscheduled pod is deleted at once, and the response contains its last state.
    if (number % 10 === 0)
      await this.#ask(collection, 'DELETE', `${own}?gracePeriodSeconds=0`, {}, [404])
  }

  /**
   * Retries until there is a response. `repeated` is the status if an earlier attempt took effect.
   */
  async #ask(
    collection: Collection,
    method: string,
    path: string,
    body: object,
    repeated: readonly number[],
  ): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const { status, body: answer } = await this.#server.request(method, path, body)
      if (status === 0 || status === 429 || status >= 500) continue
      if (attempt > 1 && repeated.includes(status)) return
      if (status >= 300)
        this.refusals.push(`${method} ${path}: ${status} ${JSON.stringify(answer)}`)
      if (status >= 300 || method === 'DELETE') return
      const { name, resourceVersion = '' } = (answer as KubeObject).metadata
      const change = `${name}@${resourceVersion}`
      this.acknowledged.push({ collection, change, revision: Number(resourceVersion) })
      return
    }
  }
}

/** Returns a mix of all kinds, each in its own proportion. */
function objects(): NewObject[] {
  const of = (collection: Collection, count: number, fields: object): [number, NewObject][] =>
    Array.from({ length: count }, (_, i) => {
      const metadata = { name: `${collection}-${i}` }
      return [i / count, { collection, object: { metadata, ...fields } }]
    })
  const container = { name: 'main', image: 'none' }
  const involvedObject = { kind: 'Pod', name: 'pods-1', namespace: 'default' }
  return [
    ...of('configmaps', CONFIG_MAPS, { data: { text: 'x'.repeat(1000) } }),
    ...of('pods', PODS, { spec: { containers: [container] } }),
    ...of('events', EVENTS, { involvedObject, reason: 'Tested', type: 'Normal' }),
    ...of('widgets', WIDGETS, { apiVersion: 'quorate.test/v1', kind: 'Widget', size: 1 }),
  ]
    .toSorted(([left], [right]) => left - right)
    .map(([, object]) => object)
}

/** Defines a custom resource. */
async function defineWidgets(server: ApiServer): Promise<void> {
  const schema = {
    openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  }
  const definition = {
    metadata: { name: 'widgets.quorate.test' },
    spec: {
      group: 'quorate.test',
      scope: 'Namespaced',
      names: { plural: 'widgets', singular: 'widget', kind: 'Widget' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  }
  const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
  expect(await server.request('POST', path, definition)).toMatchObject({ status: 201 })
  await until('widgets are served', async () => {
    return (await server.request('GET', COLLECTIONS.widgets)).status === 200
  })
}

function deployment(name: string, replicas: number): object {
  const labels = { app: name }
  const spec = { containers: [{ name: 'main', image: 'none' }] }
  return {
    metadata: { name },
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  }
}
