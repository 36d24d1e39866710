/** A release of the chart in a namespace of its own, and an operator's commands for it. */

import { expect, type TestContext } from 'vitest'
import { PATIENCE_MS, PATIENT_FLAGS } from '../../support/patience.ts'
import { untilEventually } from '../../support/until.ts'
import { CHART, type Secrets } from '../manifests.ts'
import type { ControlPlane } from './control-plane.ts'
import type { Kubelet } from './kubelet.ts'
import type { Listed, Pod, StatefulSet } from './objects.ts'
import type { PodWorker } from './pod-worker.ts'
import { outputOf } from './sandbox.ts'

export const ROLLOUT_MS = 4 * PATIENCE_MS
export const IMAGE = { image: { repository: 'quorate', tag: 'new' } }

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
    test.onTestFinished(async () => void (await this.kubectl('delete', 'statefulset,job', '--all')))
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

  /** Stands in for `kubectl exec`. */
  exec(pod: string, ...command: string[]): Promise<string> {
    return outputOf(this.pod(pod).sandbox.start(command))
  }

  quorate(pod: string, ...args: string[]): Promise<string> {
    return this.exec(pod, 'quorate', ...this.login, ...PATIENT_FLAGS, ...args)
  }

  /** Runs `act`, and waits until these pods have been replaced. */
  async replacing(pods: readonly string[], act: () => Promise<unknown>): Promise<void> {
    const old = pods.map((name) => this.pod(name))
    await act()
    await untilEventually('new pods', () => pods.every((name) => !old.includes(this.pod(name))))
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
    const path = `/api/v1/namespaces/${this.namespace}/pods?labelSelector=app=quorate`
    const pods = (await this.plane.api<Listed<Pod>>('GET', path)).items.map(
      ({ metadata }) => metadata.name,
    )
    const inEach = (ask: (pod: string) => string[]) =>
      Promise.all(pods.map((pod) => this.quorate(pod, ...ask(pod))))
    await inEach((pod) => ['put', 'last-writer', pod])
    const [first = '', ...others] = await inEach(() => ['get', '--prefix', ''])
    for (const other of others) expect(other).toBe(first)
    return first
  }
}
