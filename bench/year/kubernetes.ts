/** A kube-apiserver on the cluster, and a steady churn of its objects. */

import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { ApiServer, type KubeObject } from '../../test/interop/kubernetes/api-server.ts'
import { ObjectWatch, revisionsOf } from '../../test/interop/kubernetes/object-watch.ts'
import { untilEventually } from '../../test/support/until.ts'
import { count } from '../report/table.ts'
import type { Cleanup } from '../storm/cleanup.ts'
import { Ledger } from './ledger.ts'
import { Loops } from './loops.ts'
import type { Production } from './production.ts'
import { attempted, judged, type Check } from './verdict.ts'

const MAPS = '/api/v1/namespaces/default/configmaps'
const EVENTS = '/api/v1/namespaces/default/events'
const WRITERS = 10
const OBJECTS_PER_WRITER = 49
const WRITE_EVERY_MS = 250
const DELETE_EVERY = 5
const PADDING_BYTES = 2000

export class Kubernetes {
  readonly ledger = new Ledger()
  readonly #server: ApiServer
  readonly #watch: ObjectWatch
  readonly #loops = new Loops()

  private constructor(server: ApiServer, watch: ObjectWatch) {
    this.#server = server
    this.#watch = watch
    for (let writer = 0; writer < WRITERS; writer++) {
      this.#loops.every(WRITE_EVERY_MS, (round) => this.#change(writer, round))
    }
    this.#loops.every(500, (round) => this.#createEvent(round))
    this.#loops.every(5000, async () => void (await server.list(MAPS, 100)))
  }

  /** Events, which are stored with leases, live as long as the time between two compactions. */
  static async start(
    program: string,
    { site, clientUrls }: Production,
    compactSeconds: number,
    cleanup: Cleanup,
  ): Promise<Kubernetes> {
    const server = await ApiServer.spawn(program, clientUrls, [
      `--etcd-cafile=${join(site.home, 'ca.pem')}`,
      `--etcd-certfile=${join(site.home, 'kubernetes.pem')}`,
      `--etcd-keyfile=${join(site.home, 'kubernetes-key.pem')}`,
      `--etcd-compaction-interval=${compactSeconds}s`,
      `--event-ttl=${compactSeconds}s`,
    ])
    cleanup.add(() => {
      server.abandon()
      site.log('kube-apiserver', server.log)
    })
    await server.ready()
    const watch = new ObjectWatch(server, MAPS, await server.list(MAPS))
    const kubernetes = new Kubernetes(server, watch)
    cleanup.add(() => void Promise.all([kubernetes.#loops.stop(), watch.stop()]))
    return kubernetes
  }

  /** Stops the churn, and judges it. */
  async finish(): Promise<Check[]> {
    await this.#loops.stop()
    return [
      await attempted('no write is lost: Kubernetes', async (name) => {
        for (const key of this.ledger.keys) await this.#read(key)
        return this.ledger.judge(name)
      }),
      await attempted('a watch follows: Kubernetes', (name) => this.#judgeWatch(name)),
    ]
  }

  async #judgeWatch(name: string): Promise<Check> {
    const { objects, changes, faults } = this.#watch
    const stored = revisionsOf((await this.#server.list(MAPS)).items)
    const isEqual = (): boolean => isDeepStrictEqual(objects, stored)
    await untilEventually('the watch has the stored objects', isEqual, 15_000).catch(
      (error: Error) => faults.push(error.message),
    )
    const missed = this.ledger.latencies.length - changes.length
    if (missed > 0) faults.push(`${count(missed)} changes are missing`)
    return judged(name, faults, changes.length, `${count(changes.length)} changes, in order`)
  }

  /** Creates, updates or deletes one object, on the condition that it is as it was read. */
  async #change(writer: number, round: number): Promise<void> {
    const name = `map-${writer}-${round % OBJECTS_PER_WRITER}`
    const current = await this.#read(name)
    const path = `${MAPS}/${name}`
    if (current !== undefined && round % DELETE_EVERY === 0) {
      const preconditions = { resourceVersion: current.metadata.resourceVersion }
      await this.ledger.write(name, undefined, () => this.#send('DELETE', path, { preconditions }))
      return
    }
    const data = { round: String(round), padding: randomBytes(PADDING_BYTES / 2).toString('hex') }
    const object = { metadata: current?.metadata ?? { name }, data }
    await this.ledger.write(name, data.round, () =>
      current === undefined ? this.#send('POST', MAPS, object) : this.#send('PUT', path, object),
    )
  }

  async #read(name: string): Promise<KubeObject | undefined> {
    const { status, body } = await this.#server.request('GET', `${MAPS}/${name}`)
    if (status !== 200 && status !== 404) throw new Error(`reading ${name} gave status ${status}`)
    const object = status === 200 ? (body as KubeObject & { data: { round: string } }) : undefined
    this.ledger.read(name, object?.data.round)
    return object
  }

  #createEvent(round: number): Promise<void> {
    const involvedObject = { kind: 'ConfigMap', namespace: 'default', name: 'map-0-0' }
    return this.#send('POST', EVENTS, { metadata: { name: `event-${round}` }, involvedObject })
  }

  async #send(method: string, path: string, body: object): Promise<void> {
    const { status } = await this.#server.request(method, path, body)
    if (status !== 200 && status !== 201) throw new Error(`${method} ${path}: ${status}`)
  }
}
