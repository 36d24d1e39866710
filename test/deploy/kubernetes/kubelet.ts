/**
 * A stand-in for the kubelet, which also provides a volume for each claim. It enforces no resource
 * limits, and runs no probes but those for readiness.
 */

import { setTimeout as pause } from 'node:timers/promises'
import { NODE, type ControlPlane } from './control-plane.ts'
import type { Image } from './image.ts'
import type { Claim, Listed, Pod } from './objects.ts'
import { createPodSandbox } from './pod-sandbox.ts'
import { PodWorker } from './pod-worker.ts'

const POLL_MS = 500

export class Kubelet {
  /** Oldest first, including those of deleted pods. */
  readonly workers: PodWorker[] = []
  readonly #plane: ControlPlane
  readonly #images: Readonly<Record<string, Image>>
  readonly #seen = new Set<string>()
  readonly #runs: Promise<void>[] = []
  readonly #polling: Promise<void>
  #isStopped = false

  constructor(plane: ControlPlane, images: Readonly<Record<string, Image>>) {
    this.#plane = plane
    this.#images = images
    this.#polling = this.#poll()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#polling.finally(() => this.workers.forEach((worker) => worker.delete()))
    await Promise.all(this.#runs)
  }

  async #poll(): Promise<void> {
    while (!this.#isStopped) {
      const claims = await this.#plane.api<Listed<Claim>>('GET', '/api/v1/persistentvolumeclaims')
      await Promise.all(this.#unseen(claims).map((claim) => this.#provide(claim)))
      const pods = await this.#plane.api<Listed<Pod>>(
        'GET',
        `/api/v1/pods?fieldSelector=spec.nodeName=${NODE}`,
      )
      const wanted = pods.items.flatMap(({ metadata }) =>
        metadata.deletionTimestamp ? [] : metadata.uid,
      )
      for (const worker of this.workers)
        if (!wanted.includes(worker.pod.metadata.uid)) worker.delete()
      await Promise.all(this.#unseen(pods).map((pod) => this.#admit(pod)))
      await pause(POLL_MS)
    }
  }

  #unseen<Item extends Pod | Claim>({ items }: Listed<Item>): Item[] {
    const found = items.filter(({ metadata }) => !this.#seen.has(metadata.uid))
    for (const { metadata } of found) this.#seen.add(metadata.uid)
    return found
  }

  #provide({ metadata: { name, namespace, uid }, spec }: Claim): Promise<object> {
    return this.#plane.api('POST', '/api/v1/persistentvolumes', {
      metadata: { name: uid },
      spec: {
        claimRef: { name, namespace, uid },
        accessModes: spec.accessModes,
        capacity: spec.resources.requests,
        hostPath: { path: `${this.#plane.folder}/${uid}` },
      },
    })
  }

  async #admit(pod: Pod): Promise<void> {
    const [{ image: name }] = pod.spec.containers
    const image = this.#images[name]
    if (image === undefined) throw new Error(`no image named ${name}`)
    const worker = new PodWorker(this.#plane, pod, await createPodSandbox(this.#plane, pod, image))
    this.workers.push(worker)
    this.#runs.push(worker.run())
  }
}
