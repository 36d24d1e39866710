/**
 * Runs the pods of rendered manifests as local processes. Commands, variables and host names stay as
 * rendered. Each pod gets its own loopback address, ports become free ones, and volumes become folders.
 */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Child } from '../support/child-process.ts'
import { freePort } from '../support/free-port.ts'
import { READY } from '../support/test-bed.ts'
import { ROOT } from './files.ts'
import { expand, NAMESPACE, only, variablesOf, type Manifest, type Secrets } from './manifests.ts'

const PORTS = /:(2379|2380|2381)\b/g
/** Stands in for the image's entry point. */
const PROGRAM = `#!/bin/sh
exec "$NODE" --import "$ROOT/test/deploy/cluster-dns.mjs" "$ROOT/dist/server/index.js" "$@"
`

export class LocalKubernetes {
  readonly #folder = mkdtempSync(join(tmpdir(), 'quorate-pods-'))
  readonly #members: Manifest
  readonly #secrets: Secrets
  readonly #ports = new Map<string, number>()
  readonly #pods: string[]
  readonly #hosts: Record<string, string> = {}
  readonly #children: Child[] = []

  constructor(manifests: readonly Manifest[], secrets: Secrets = {}) {
    this.#secrets = secrets
    this.#members = only(manifests, 'StatefulSet')
    const { metadata, spec } = this.#members
    this.#pods = Array.from({ length: spec.replicas }, (_, i) => `${metadata.name}-${i}`)
    const names = this.#pods.map((pod): [string, string] => [`${pod}.${spec.serviceName}`, pod])
    const services = manifests.filter(({ kind }) => kind === 'Service')
    for (const { metadata: service } of services) names.push([service.name, this.#pods[0]!])
    for (const [name, pod] of names) {
      for (const suffix of ['', `.${NAMESPACE}.svc`])
        this.#hosts[name + suffix] = this.#addressOf(pod)
    }
    writeFileSync(join(this.#folder, 'quorate'), PROGRAM, { mode: 0o755 })
  }

  /** Resolves when all members serve clients. */
  async startMembers(): Promise<Child[]> {
    for (const port of ['2379', '2380', '2381']) this.#ports.set(port, await freePort())
    const members = this.#pods.map((pod) => this.start(this.#members, pod))
    await Promise.all(members.map((member) => member.waitForOutput(READY)))
    return members
  }

  /** Starts a pod of `workload`. */
  start(workload: Manifest, pod: string): Child {
    const { spec } = workload.spec.template
    const [container] = spec.containers
    const mounts = container.volumeMounts ?? []
    for (const { name, mountPath } of mounts) {
      const volume = spec.volumes?.find((one) => one.name === name)
      const isClaimed = workload.spec.volumeClaimTemplates?.some((t) => t.metadata.name === name)
      if (volume === undefined && isClaimed !== true) throw new Error(`no volume named ${name}`)
      this.#mount(this.pathOf(pod, mountPath), volume?.secret?.secretName)
    }
    const localize = (text: string): string =>
      mounts.some(({ mountPath }) => `${text}/`.startsWith(`${mountPath}/`))
        ? this.pathOf(pod, text)
        : this.urlOf(pod, text)
    const variables = variablesOf(container, pod, this.#secrets)
    const command = [...(container.command ?? ['quorate']), ...(container.args ?? [])]
    return this.run(
      command.map((word) => localize(expand(word, variables))),
      Object.fromEntries(Object.entries(variables).map(([name, text]) => [name, localize(text)])),
    )
  }

  /** Runs a command that can resolve the cluster's names. */
  run([program = '', ...args]: readonly string[], variables = {}): Child {
    const env = {
      ...variables,
      CLUSTER_HOSTS: JSON.stringify(this.#hosts),
      NODE: process.execPath,
      ROOT,
      PATH: `${this.#folder}:/usr/bin:/bin`,
      // A pod's root file system is read-only.
      TMPDIR: '/nonexistent',
    }
    const child = new Child(program, args, { env, cwd: '/' })
    this.#children.push(child)
    return child
  }

  /** Translates a path inside `pod`. */
  pathOf(pod: string, path: string): string {
    return join(this.#folder, 'pods', pod, path)
  }

  /** Translates the ports in `text`, and 0.0.0.0 to the address of `pod`. */
  urlOf(pod: string, text: string): string {
    return text
      .replace(PORTS, (_, port: string) => `:${this.#ports.get(port)}`)
      .replace('0.0.0.0', this.#addressOf(pod))
  }

  async remove(): Promise<void> {
    await Promise.all(this.#children.map((child) => child.kill9()))
    rmSync(this.#folder, { recursive: true })
  }

  /** Pods other than members share 127.0.0.1. */
  #addressOf(pod: string): string {
    return `127.0.0.${this.#pods.indexOf(pod) + 2}`
  }

  #mount(folder: string, secretName: string | undefined): void {
    mkdirSync(folder, { recursive: true })
    if (secretName === undefined) return
    const secret = this.#secrets[secretName]
    if (secret === undefined) throw new Error(`no secret named ${secretName}`)
    for (const [key, value] of Object.entries(secret)) writeFileSync(join(folder, key), value)
  }
}
