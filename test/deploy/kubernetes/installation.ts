/** A release of the chart in a namespace of its own, and an operator's commands for it. */

import { expect, type TestContext } from 'vitest'
import { PATIENCE_MS, PATIENT_FLAGS } from '../../support/patience.ts'
import type { Child } from '../../support/processes/child-process.ts'
import { untilEventually } from '../../support/until.ts'
import { CHART, issueCertificates, render, type Secrets } from '../manifests.ts'
import type { ControlPlane } from './control-plane.ts'
import type { Kubelet } from './kubelet.ts'
import type { Pod, StatefulSet } from './objects.ts'
import type { PodWorker } from './pod-worker.ts'
import { outputOf } from './sandbox.ts'

export const ROLLOUT_MS = 4 * PATIENCE_MS
export const IMAGE = { image: { repository: 'quorate', tag: 'new' } }
export const PODS = ['quorate-0', 'quorate-1', 'quorate-2']
/** The key and value that `install` writes. */
export const BLUE = 'color\nblue\n'

let count = 0

export class Installation {
  readonly namespace = `shop${++count}`
  readonly plane: ControlPlane
  /** The flags with which `quorate` connects inside a pod. */
  login: readonly string[] = []
  readonly #kubelet: Kubelet

  constructor(plane: ControlPlane, kubelet: Kubelet) {
    this.plane = plane
    this.#kubelet = kubelet
  }

  /** Creates the namespace. Its pods end with the test. */
  async open(test: TestContext): Promise<this> {
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
    await this.plane.api('POST', '/api/v1/namespaces', {
      metadata: { name: this.namespace, labels },
    })
    test.onTestFinished(
      async () => void (await this.kubectl('delete', 'statefulset,deployment,job', '--all')),
    )
    test.onTestFailed(() => {
      for (const { pod, log } of this.workers.slice(-5))
        console.error(pod.metadata.name, log.slice(-3000))
    })
    return this
  }

  get workers(): PodWorker[] {
    return this.#kubelet.workers.filter(({ pod }) => pod.metadata.namespace === this.namespace)
  }

  /** Returns the latest pod with this name. */
  pod(name: string): PodWorker {
    const found = this.workers.findLast(({ pod }) => pod.metadata.name === name)
    if (found === undefined) throw new Error(`no pod named ${name}`)
    return found
  }

  /** Returns the latest process of a pod's container. */
  container(pod: string): Child {
    return this.pod(pod).runs.at(-1)!
  }

  /** Returns the names of the members' pods. */
  async members(): Promise<string[]> {
    const { replicas } = (await this.statefulSet()).spec
    return Array.from({ length: replicas }, (_, index) => `quorate-${index}`)
  }

  kubectl(...args: string[]): Promise<string> {
    return this.run(['kubectl', ...args])
  }

  /** Runs kubectl or helm. */
  run(command: readonly string[], stdin?: string): Promise<string> {
    return this.plane.sandbox.run([...command, `--namespace=${this.namespace}`], stdin)
  }

  helm(
    verb: string,
    values: object,
    flags: readonly string[] = [],
    chart = CHART,
  ): Promise<string> {
    return this.run(
      ['helm', verb, 'quorate', chart, '--values=-', ...flags],
      JSON.stringify({ ...IMAGE, ...values }),
    )
  }

  async install(values: object = {}, chart = CHART): Promise<void> {
    await this.helm('install', values, [], chart)
    await this.rolledOut()
    await this.quorate('quorate-0', 'put', 'color', 'blue')
  }

  upgrade(values: object, ...flags: string[]): Promise<string> {
    return this.helm('upgrade', values, ['--reuse-values', ...flags])
  }

  create(resource: string, name: string, fields: object): Promise<object> {
    return this.plane.api('POST', `/api/v1/namespaces/${this.namespace}/${resource}`, {
      metadata: { name },
      ...fields,
    })
  }

  async createSecrets(secrets: Secrets): Promise<void> {
    for (const [name, stringData] of Object.entries(secrets))
      await this.create('secrets', name, { stringData })
  }

  /** Stands in for cert-manager. */
  async issueCertificates(values: object): Promise<Secrets> {
    const secrets = issueCertificates(render(values, { namespace: this.namespace }))
    await this.createSecrets(secrets)
    return secrets
  }

  async createSharedClaim(name: string): Promise<void> {
    const spec = { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } }
    await this.create('persistentvolumeclaims', name, { spec })
  }

  /** Stands in for `kubectl exec`. */
  exec(pod: string, ...command: string[]): Promise<string> {
    return outputOf(this.pod(pod).sandbox.start(command))
  }

  quorate(pod: string, ...args: string[]): Promise<string> {
    return this.exec(pod, 'quorate', ...this.login, ...PATIENT_FLAGS, ...args)
  }

  /** Waits until DNS has the pod's address. It may still have that of the pod that was replaced. */
  async resolved(pod: string): Promise<void> {
    const name = `${pod}.quorate-members.${this.namespace}.svc`
    const lookUp = `dns.promises.lookup('${name}').then(({ address }) => console.log(address))`
    await untilEventually(`the address of ${name}`, async () => {
      const address = await this.exec(pod, 'node', '--eval', lookUp)
      return address.trim() === this.pod(pod).sandbox.address
    })
  }

  /** Runs `act`, and waits until these pods have been replaced. */
  async replacing(pods: readonly string[], act: () => Promise<unknown>): Promise<void> {
    const old = pods.map((name) => this.pod(name))
    await act()
    for (const name of pods) {
      await untilEventually(`a new ${name}`, async () => {
        const path = `/api/v1/namespaces/${this.namespace}/pods/${name}`
        const { uid, deletionTimestamp } = (await this.plane.api<Pod>('GET', path)).metadata
        const worker = this.pod(name)
        return !old.includes(worker) && worker.pod.metadata.uid === uid && !deletionTimestamp
      })
    }
  }

  deletePods(pods: readonly string[]): Promise<void> {
    // A rollout may be replacing one of them already.
    const flags = ['--wait=false', '--ignore-not-found']
    return this.replacing(pods, () => this.kubectl('delete', 'pod', ...flags, ...pods))
  }

  async loseVolumes(pods: readonly string[]): Promise<void> {
    await this.kubectl('delete', 'pvc', '--wait=false', ...pods.map((pod) => `data-${pod}`))
    await this.deletePods(pods)
  }

  statefulSet(): Promise<StatefulSet> {
    return this.plane.api('GET', `/apis/apps/v1/namespaces/${this.namespace}/statefulsets/quorate`)
  }

  async rolledOut(): Promise<void> {
    await untilEventually(
      'the rollout',
      async () => {
        const {
          metadata,
          spec: { replicas },
          status,
        } = await this.statefulSet()
        expect(status).toMatchObject({
          observedGeneration: metadata.generation,
          replicas,
          readyReplicas: replicas,
          updatedReplicas: replicas,
        })
        return true
      },
      ROLLOUT_MS,
    )
  }

  /** Writes through every pod, and returns the keys and values that all of them then have. */
  async commonData(): Promise<string> {
    await this.rolledOut()
    const pods = await this.members()
    // A busy machine may cause an election. A put that times out and is applied late changes no
    // value.
    const inEach = (ask: (pod: string) => string[]) =>
      Promise.all(
        pods.map((pod) =>
          untilEventually(`a response of ${pod}`, () => this.quorate(pod, ...ask(pod))),
        ),
      )
    const now = new Date().toISOString()
    await inEach((pod) => ['put', `written-by-${pod}`, now])
    const [first = '', ...others] = await inEach(() => ['get', '--prefix', ''])
    for (const other of others) expect(other).toBe(first)
    return first
  }
}
