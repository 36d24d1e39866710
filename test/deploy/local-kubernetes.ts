/**
 * Runs the pods of one namespace as local processes. Commands, variables and host names stay as
 * rendered. Each pod gets its own loopback address, ports become free ones, and volumes become folders.
 */

import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { onTestFinished } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { freePort } from '../support/processes/free-port.ts'
import { untilEventually } from '../support/until.ts'
import { ROOT } from './files.ts'
import { expand, NAMESPACE, only, variablesOf, type Manifest, type Secrets } from './manifests.ts'

export interface NamespaceOptions {
  readonly namespace?: string
  /** The third number of the pods' addresses. */
  readonly subnet?: number
  readonly secrets?: Secrets
  /** The built checkout behind each image. Any other image runs this checkout. */
  readonly images?: Readonly<Record<string, string>>
}

/** All namespaces use the same ports, so their peer URLs are equal, as in Kubernetes. */
const PORTS = new Map<string, number>()
for (const port of ['2379', '2380', '2381']) PORTS.set(port, await freePort())

/** The programs of the image. */
const PROGRAMS = {
  node: `exec "${process.execPath}" --import "${ROOT}/test/deploy/cluster-dns.mjs" "$@"`,
  quorate: 'exec node "$IMAGE/dist/server/index.js" "$@"',
}

export class LocalKubernetes {
  readonly #folder = mkdtempSync(join(tmpdir(), 'quorate-pods-'))
  readonly #options: Required<NamespaceOptions>
  readonly #hosts: Record<string, string> = {}
  readonly #children: Child[] = []
  /** Each member's latest process, and the StatefulSet that it was started from. */
  readonly #members = new Map<string, { readonly child: Child; readonly set: Manifest }>()
  #set: Manifest | undefined

  constructor(options: NamespaceOptions = {}) {
    this.#options = { namespace: NAMESPACE, subnet: 0, secrets: {}, images: {}, ...options }
    for (const [name, script] of Object.entries(PROGRAMS)) {
      writeFileSync(join(this.#folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    }
  }

  /** Creates a namespace that is removed when the test ends. */
  static forTest(options: NamespaceOptions = {}): LocalKubernetes {
    const cluster = new LocalKubernetes(options)
    onTestFinished(() => cluster.remove())
    return cluster
  }

  /**
   * Installs or upgrades as Helm and the StatefulSet controller do, and resolves when the new pods
   * are ready.
   */
  async apply(manifests: readonly Manifest[]): Promise<void> {
    const pods = this.#accept(manifests)
    const { template } = this.#set!.spec
    for (const pod of pods) if (!this.#members.has(pod)) await this.restart(pod)
    // The controller does not look at the pods below the one that it replaces.
    for (const pod of pods.toReversed()) {
      const isCurrent = isDeepStrictEqual(this.#members.get(pod)?.set.spec.template, template)
      if (!isCurrent) await this.restart(pod)
      await this.ready(pod)
    }
  }

  /** Installs or upgrades, and replaces all pods at once, as after `kubectl delete pod`. */
  async recreate(manifests: readonly Manifest[]): Promise<void> {
    const pods = this.#accept(manifests)
    await Promise.all(pods.map((pod) => this.restart(pod)))
  }

  /** Returns the names of the wanted pods. */
  #accept(manifests: readonly Manifest[]): string[] {
    const set = (this.#set = only(manifests, 'StatefulSet'))
    const { metadata, spec } = set
    const pods = Array.from({ length: spec.replicas }, (_, i) => `${metadata.name}-${i}`)
    for (const pod of pods) this.setAddress(`${pod}.${spec.serviceName}`, this.addressOf(pod))
    this.setAddress(metadata.name, this.addressOf(pods[0]!))
    return pods
  }

  member(pod: string): Child {
    const member = this.#members.get(pod)
    if (member === undefined) throw new Error(`no pod named ${pod}`)
    return member.child
  }

  /** Replaces a member's pod. The new one has the same volume. */
  async restart(pod: string): Promise<Child> {
    await this.#members.get(pod)?.child.stop()
    const child = this.start(this.#set!, pod)
    this.#members.set(pod, { child, set: this.#set! })
    return child
  }

  /** Resolves when the member passes its readiness probe, and throws if it exits. */
  async ready(pod: string): Promise<void> {
    const child = this.member(pod)
    const { path } = this.#set!.spec.template.spec.containers[0].readinessProbe.httpGet
    const url = this.urlOf(pod, `http://0.0.0.0:2381${path}`)
    const isOver = async () => !child.running || (await fetch(url)).ok
    const isReady = await untilEventually(pod, isOver).catch(() => false)
    if (!isReady || !child.running) throw new Error(`${pod} is not ready\n${child.tail()}`)
  }

  /** Starts a pod of `workload`, with its own command or with `given`. */
  start(workload: Manifest, pod: string, given?: readonly string[]): Child {
    const { namespace, secrets, images } = this.#options
    const [container] = workload.spec.template.spec.containers
    const mounts = (container.volumeMounts ?? []).map(({ name, mountPath }) => ({
      mountPath,
      folder: this.#mount(workload, pod, name, mountPath),
    }))
    const localize = (text: string): string => {
      const mount = mounts.find(({ mountPath }) => `${text}/`.startsWith(`${mountPath}/`))
      return mount ? mount.folder + text.slice(mount.mountPath.length) : this.urlOf(pod, text)
    }
    const variables = variablesOf(container, pod, secrets, namespace)
    const command = given ?? [...(container.command ?? ['quorate']), ...(container.args ?? [])]
    const localized = Object.entries(variables).map(([name, text]) => [name, localize(text)])
    return this.run(
      command.map((word) => localize(expand(word, variables))),
      {
        ...Object.fromEntries(localized),
        ...(mounts.some(({ mountPath }) => mountPath === '/tmp') && { TMP: localize('/tmp') }),
        IMAGE: images[container.image] ?? ROOT,
      },
    )
  }

  /** Runs a command that can resolve the namespace's names. */
  run([program = '', ...args]: readonly string[], variables = {}): Child {
    const env = {
      IMAGE: ROOT,
      // A pod's root file system is read-only. Unlike TMPDIR, this moves only Node's default.
      TMP: '/nonexistent',
      ...variables,
      CLUSTER_HOSTS: join(this.#folder, 'hosts.json'),
      PATH: `${this.#folder}:/usr/bin:/bin`,
    }
    const child = new Child(program, args, { env, cwd: '/' })
    this.#children.push(child)
    return child
  }

  /** Runs `quorate` against a member, as `kubectl exec` would. Returns its output, or throws. */
  exec(pod: string, ...args: string[]): Promise<string> {
    const endpoint = this.urlOf(pod, '0.0.0.0:2379')
    const variables = { ETCDCTL_ENDPOINTS: endpoint, ETCDCTL_DIAL_TIMEOUT: '30s' }
    return succeeds(this.run(['quorate', ...args], variables))
  }

  /** Runs a script with a member's variables and volumes. Returns its output, or throws. */
  shell(pod: string, script: string): Promise<string> {
    return succeeds(this.start(this.#set!, pod, ['sh', '-c', script]))
  }

  /** Changes a DNS record, also for the pods that are running. */
  setAddress(name: string, address: string): void {
    for (const suffix of ['', `.${this.#options.namespace}.svc`])
      this.#hosts[name + suffix] = address
    writeFileSync(join(this.#folder, 'hosts.new'), JSON.stringify(this.#hosts))
    renameSync(join(this.#folder, 'hosts.new'), join(this.#folder, 'hosts.json'))
  }

  /** Pods other than members share one address. */
  addressOf(pod: string): string {
    const ordinal = /-(\d+)$/.exec(pod)?.[1] ?? -1
    return `127.0.${this.#options.subnet}.${Number(ordinal) + 2}`
  }

  /** Translates a path inside `pod`. */
  pathOf(pod: string, path: string): string {
    return join(this.#folder, 'pods', pod, path)
  }

  /** Translates the ports in `text`, and 0.0.0.0 to the address of `pod`. */
  urlOf(pod: string, text: string): string {
    return text
      .replace(/:(2379|2380|2381)\b/g, (_, port: string) => `:${PORTS.get(port)}`)
      .replace('0.0.0.0', this.addressOf(pod))
  }

  async remove(): Promise<void> {
    await Promise.all(this.#children.map((child) => child.kill9()))
    rmSync(this.#folder, { recursive: true })
  }

  /** Returns the volume's folder. Pods that name the same claim share it. */
  #mount({ spec }: Manifest, pod: string, name: string, mountPath: string): string {
    const volume = spec.template.spec.volumes?.find((one) => one.name === name)
    const isOwnClaim = spec.volumeClaimTemplates?.some(({ metadata }) => metadata.name === name)
    if (volume === undefined && isOwnClaim !== true) throw new Error(`no volume named ${name}`)
    const folder = this.pathOf(volume?.persistentVolumeClaim?.claimName ?? pod, mountPath)
    mkdirSync(folder, { recursive: true })
    if (volume?.secret === undefined) return folder
    const secret = this.#options.secrets[volume.secret.secretName]
    if (secret === undefined) throw new Error(`no secret named ${volume.secret.secretName}`)
    for (const [key, value] of Object.entries(secret)) writeFileSync(join(folder, key), value)
    return folder
  }
}

/** Returns the standard output, or throws with all output. */
export async function succeeds(child: Child): Promise<string> {
  const { code } = await child.waitForExit()
  if (code !== 0) throw new Error(`exit code ${code}\n${child.output}`)
  return child.stdout.toString()
}
