/** Runs, probes, restarts and stops the container of one pod, and reports its status. */

import { deferred } from '../../support/deferred.ts'
import { withTimeout, type Child } from '../../support/processes/child-process.ts'
import type { ControlPlane } from './control-plane.ts'
import type { LiveProbe, Pod } from './objects.ts'
import type { PodSandbox } from './pod-sandbox.ts'

const RESTART_MS = 3000

export class PodWorker {
  readonly pod: Pod
  readonly sandbox: PodSandbox
  /** The container's processes, oldest first. */
  readonly runs: Child[] = []
  readonly #plane: ControlPlane
  readonly #deletion = deferred<void>()
  #isDeleted = false

  constructor(plane: ControlPlane, pod: Pod, sandbox: PodSandbox) {
    this.#plane = plane
    this.pod = pod
    this.sandbox = sandbox
  }

  get log(): string {
    return this.runs.map(({ output }) => output).join('')
  }

  /** Resolves when the pod is gone. */
  async run(): Promise<void> {
    let code: number | null = null
    while (!this.#isDeleted) {
      const child = this.sandbox.start()
      this.runs.push(child)
      await this.#probe(child)
      code = (await child.exited).code
      if (this.pod.spec.restartPolicy === 'Never') break
      await this.#report('Running', false)
      await withTimeout(this.#deletion.promise, RESTART_MS)
    }
    await this.#report(code === 0 ? 'Succeeded' : 'Failed', false)
    await this.sandbox.close()
    await this.#deletion.promise
    await this.#send('DELETE', '', {
      gracePeriodSeconds: 0,
      preconditions: { uid: this.pod.metadata.uid },
    })
  }

  delete(): void {
    if (this.#isDeleted) return
    this.#isDeleted = true
    this.#deletion.resolve()
    this.runs
      .at(-1)
      ?.stop(1000 * this.pod.spec.terminationGracePeriodSeconds)
      .catch(() => undefined)
  }

  async #probe(child: Child): Promise<void> {
    const probe = this.pod.spec.containers[0].readinessProbe as LiveProbe | undefined
    let isReady = probe === undefined
    await this.#report('Running', isReady)
    if (probe === undefined) return
    let failures = Infinity
    while ((await withTimeout(child.exited, 1000 * probe.periodSeconds)) === 'timeout') {
      failures = (await this.passes('readinessProbe')) ? 0 : failures + 1
      if (isReady === failures < probe.failureThreshold) continue
      isReady = !isReady
      await this.#report('Running', isReady)
    }
  }

  /** Reads a page from the metrics port, whatever its status. */
  page(path: string): Promise<string> {
    return this.#plane.sandbox.run([
      'curl',
      '--max-time',
      '30',
      `http://${this.sandbox.address}:2381${path}`,
    ])
  }

  async passes(probe: `${'startup' | 'liveness' | 'readiness'}Probe`): Promise<boolean> {
    const { httpGet, timeoutSeconds } = this.pod.spec.containers[0][probe] as LiveProbe
    const port = this.pod.spec.containers[0].ports.find(({ name }) => name === httpGet.port)
    const url = `http://${this.sandbox.address}:${port?.containerPort}${httpGet.path}`
    const curl = this.#plane.sandbox.start([
      'curl',
      '--fail',
      '--max-time',
      `${timeoutSeconds}`,
      url,
    ])
    return (await curl.exited).code === 0
  }

  #report(phase: string, isReady: boolean): Promise<void> {
    const ip = this.sandbox.address
    const ready = {
      type: 'Ready',
      status: isReady ? 'True' : 'False',
      lastTransitionTime: new Date(),
    }
    const status = { phase, podIP: ip, podIPs: [{ ip }], conditions: [ready] }
    return this.#send('PATCH', '/status', { metadata: { uid: this.pod.metadata.uid }, status })
  }

  async #send(method: string, part: string, body: object): Promise<void> {
    const { namespace, name } = this.pod.metadata
    try {
      await this.#plane.api(method, `/api/v1/namespaces/${namespace}/pods/${name}${part}`, body)
    } catch (error) {
      // The pod is gone, or another one has its name.
      if (!/NotFound|Conflict|metadata\.uid/.test(String(error))) throw error
    }
  }
}
