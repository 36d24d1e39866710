/**
 * Kubernetes's own API server, controllers, scheduler and kube-proxy, with etcd and CoreDNS, in a
 * sandbox.
 */

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { TestContext } from 'vitest'
import { newAuthority, signedBy } from '../../support/certificates.ts'
import { PATIENCE_MS } from '../../support/patience.ts'
import type { Child } from '../../support/processes/child-process.ts'
import { findEtcd, programOf } from '../../support/programs/programs.ts'
import { untilEventually } from '../../support/until.ts'
import { Sandbox } from './sandbox.ts'

export const NODE = 'only'
export const NODE_ADDRESS = '10.1.0.1'
const DNS_CACHE_SECONDS = 30
/**
 * Only a Unix socket reaches into the sandbox. `kubectl proxy` cuts off responses on a busy
 * machine.
 */
const RELAY = `net
  .createServer((near) => stream.pipeline(near, net.connect(process.argv[2], '127.0.0.1'), near, () => {}))
  .listen(process.argv[1], () => console.log('listening'))`
/** The API server accepts any object of these kinds. Their operators do not run. */
const CUSTOM_KINDS = {
  Certificate: 'cert-manager.io',
  PodMonitor: 'monitoring.coreos.com',
  PrometheusRule: 'monitoring.coreos.com',
}

export class ControlPlane {
  readonly folder: string
  readonly sandbox: Sandbox
  readonly #authority = newAuthority()
  readonly #daemons: Child[] = []

  private constructor(folder: string, sandbox: Sandbox) {
    this.folder = folder
    this.sandbox = sandbox
  }

  static async create(folder: string): Promise<ControlPlane> {
    const env = { HOME: folder, XDG_CACHE_HOME: folder, KUBECONFIG: join(folder, 'kubeconfig') }
    return new ControlPlane(folder, await Sandbox.create(env))
  }

  async start(): Promise<void> {
    // Packets for a pod that is gone vanish in this bridge without a response.
    await this.sandbox.ip(
      'link add void up type bridge',
      'link set void arp off',
      `address add ${NODE_ADDRESS}/32 dev void`,
      'route add default dev void',
    )
    await this.sandbox.run(['sh', '-c', 'echo 1 >/proc/sys/net/ipv4/ip_forward'])
    const kubeconfig = this.#startApiServer()
    await this.#until('the API server', () =>
      this.api('GET', '/api/v1/namespaces/default/services/kubernetes'),
    )
    for (const [kind, group] of Object.entries(CUSTOM_KINDS)) await this.#define(kind, group)
    await this.api('POST', '/api/v1/nodes', { metadata: { name: NODE } })
    const status = {
      addresses: [{ type: 'InternalIP', address: NODE_ADDRESS }],
      capacity: { cpu: '100', memory: '100Gi', pods: '100' },
      conditions: [{ type: 'Ready', status: 'True' }],
    }
    await this.api('PATCH', `/api/v1/nodes/${NODE}/status`, { status })
    this.#startControllers(kubeconfig)
    await this.#until('the controllers', () =>
      this.api('GET', '/api/v1/namespaces/default/serviceaccounts/default'),
    )
  }

  /** Throws unless the request succeeds. The caller knows the response's shape. */
  async api<Shape = object>(method: string, path: string, body?: object): Promise<Shape> {
    const type = method === 'PATCH' ? 'merge-patch+json' : 'json'
    const sent = request({
      method,
      path,
      socketPath: join(this.folder, 'api'),
      ca: this.#authority.cert,
      headers: {
        'content-type': `application/${type}`,
        authorization: 'Bearer test',
        'transfer-encoding': 'chunked',
      },
      signal: AbortSignal.timeout(PATIENCE_MS),
    }).end(body && JSON.stringify(body))
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    const answer = await text(response)
    if (response.statusCode! >= 300) throw new Error(`${method} ${path}: ${answer}`)
    return JSON.parse(answer)
  }

  /** Lets pods reach a test's own server on loopback, and returns its URL for them. */
  async expose(url: string, test: TestContext): Promise<string> {
    const { port } = new URL(url)
    const path = join(this.folder, port)
    const outside = createServer((near) =>
      pipeline(near, connect(Number(port), '127.0.0.1'), near, () => undefined),
    )
    test.onTestFinished(() => void outside.close())
    await once(outside.listen(path), 'listening')
    await this.sandbox
      .start([process.execPath, '--eval', RELAY, port, path])
      .waitForOutput(/^listening/)
    return `http://${NODE_ADDRESS}:${port}`
  }

  async #define(kind: string, group: string): Promise<void> {
    const plural = `${kind.toLowerCase()}s`
    const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
    const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }]
    await this.api('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: `${plural}.${group}` },
      spec: { group, scope: 'Namespaced', names: { kind, plural }, versions },
    })
    await this.#until(plural, () => this.api('GET', `/apis/${group}/v1/${plural}`))
  }

  /** Returns the path of the kubeconfig. */
  #startApiServer(): string {
    const authority = this.#authority
    const server = signedBy(authority, 'kubernetes')
    const key = this.#write('key.pem', server.key)
    const url = 'https://127.0.0.1:6443'
    const cluster = { server: url, 'certificate-authority': this.#write('ca.pem', authority.cert) }
    const kubeconfig = this.#write(
      'kubeconfig',
      JSON.stringify({
        clusters: [{ name: 'test', cluster }],
        users: [{ name: 'test', user: { token: 'test' } }],
        contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
        'current-context': 'test',
      }),
    )
    this.#daemon([programOf(findEtcd()).path], { 'data-dir': join(this.folder, 'etcd') })
    this.#daemon(['kube-apiserver'], {
      'etcd-servers': 'http://127.0.0.1:2379',
      'advertise-address': NODE_ADDRESS,
      'service-cluster-ip-range': '10.3.0.0/24',
      'tls-cert-file': this.#write('cert.pem', server.cert),
      'tls-private-key-file': key,
      'token-auth-file': this.#write('tokens', 'test,test,1,system:masters'),
      'service-account-issuer': url,
      'service-account-key-file': key,
      'service-account-signing-key-file': key,
    })
    this.#daemon([process.execPath, '--eval', RELAY, join(this.folder, 'api'), '6443'], {})
    return kubeconfig
  }

  #startControllers(kubeconfig: string): void {
    const alone = { kubeconfig, 'leader-elect': false, 'secure-port': 0 }
    this.#daemon(['kube-scheduler'], alone)
    this.#daemon(['kube-controller-manager'], {
      ...alone,
      'node-monitor-grace-period': '24h',
      'flex-volume-plugin-dir': join(this.folder, 'plugins'),
    })
    // With these zeros, it changes no setting of the machine.
    this.#daemon(['kube-proxy'], {
      kubeconfig,
      'hostname-override': NODE,
      'conntrack-max-per-core': 0,
      'oom-score-adj': 0,
    })
    const zones = [
      `cluster.local {\n kubernetes {\n kubeconfig ${kubeconfig}\n ttl ${DNS_CACHE_SECONDS}\n }\n cache ${DNS_CACHE_SECONDS}\n}`,
      '. {\n template IN ANY {\n rcode NXDOMAIN\n }\n}',
    ]
    this.#daemon(['coredns'], { conf: this.#write('Corefile', zones.join('\n')) })
  }

  #daemon(command: string[], flags: Record<string, string | number | boolean>): void {
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
    this.#daemons.push(this.sandbox.start([...command, ...args]))
  }

  async #until(what: string, ask: () => Promise<object>): Promise<void> {
    const exited = () => this.#daemons.find(({ running }) => !running)
    await untilEventually(what, () => exited() ?? ask(), 3 * PATIENCE_MS)
    if (exited() !== undefined) throw new Error(exited()?.tail())
  }

  #write(name: string, content: string): string {
    const path = join(this.folder, name)
    writeFileSync(path, content, { mode: 0o600 })
    return path
  }
}
