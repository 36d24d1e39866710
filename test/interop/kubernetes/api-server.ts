/**
 * A kube-apiserver on loopback that uses the server under test as its etcd, and a client for it
 * with requests and resumable watches.
 */

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { Agent, request as send } from 'node:https'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { CertificateFolder } from '../../support/certificates.ts'
import { Child } from '../../support/processes/child-process.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { until } from '../../support/until.ts'

export interface KubeObject {
  readonly apiVersion?: string
  readonly kind?: string
  readonly metadata: {
    readonly name: string
    readonly namespace?: string
    readonly resourceVersion?: string
    readonly labels?: Readonly<Record<string, string>>
  }
  readonly [field: string]: unknown
}

export interface KubeList {
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string }
  readonly items: readonly KubeObject[]
}

export interface Answer {
  /** 0 if there was no response. */
  readonly status: number
  readonly body: unknown
}

const TOKEN = 'a-secret-of-the-test'
/** Longer than the API server's own timeout for etcd. */
const ANSWER_MS = 70_000

export class ApiServer {
  readonly url: string
  readonly certificates: CertificateFolder
  readonly #program: string
  readonly #flags: readonly string[]
  readonly #agent: Agent
  #child: Child

  private constructor(
    program: string,
    port: number,
    certificates: CertificateFolder,
    flags: readonly string[],
  ) {
    this.url = `https://127.0.0.1:${port}`
    this.certificates = certificates
    this.#program = program
    this.#flags = flags
    this.#agent = new Agent({ keepAlive: true, ca: certificates.authority.cert })
    this.#child = this.#launch()
  }

  /** Resolves when the server is ready and has created its default objects. */
  static async start(
    program: string,
    etcdUrls: readonly string[],
    flags: readonly string[] = [],
  ): Promise<ApiServer> {
    const server = await ApiServer.spawn(program, etcdUrls, flags)
    await server.ready()
    return server
  }

  /** Like `start`, but does not wait until the server is ready. */
  static async spawn(
    program: string,
    etcdUrls: readonly string[],
    flags: readonly string[],
  ): Promise<ApiServer> {
    const certificates = new CertificateFolder()
    const { certFile, keyFile, path } = certificates
    const port = await freePort()
    const tokens = join(path, 'tokens.csv')
    writeFileSync(tokens, `${TOKEN},admin,1,"system:masters"\n`)
    return new ApiServer(program, port, certificates, [
      `--etcd-servers=${etcdUrls.join(',')}`,
      ...['--bind-address=127.0.0.1', '--advertise-address=127.0.0.1', `--secure-port=${port}`],
      ...[`--tls-cert-file=${certFile}`, `--tls-private-key-file=${keyFile}`, `--cert-dir=${path}`],
      ...[`--service-account-key-file=${keyFile}`, `--service-account-signing-key-file=${keyFile}`],
      ...['--service-account-issuer=https://kubernetes.default.svc', `--token-auth-file=${tokens}`],
      ...['--authorization-mode=RBAC', '--service-cluster-ip-range=10.0.0.0/24'],
      // A loopback address cannot be advertised to other machines.
      '--endpoint-reconciler-type=none',
      ...flags,
    ])
  }

  get pid(): number {
    return this.#child.pid
  }

  get log(): string {
    return this.#child.output
  }

  async ready(): Promise<void> {
    const answer = await until('the API server is ready', async () => {
      if (!this.#child.running) return 'it has ended'
      return (await this.request('GET', '/readyz')).status === 200
    })
    if (answer !== true) throw new Error(this.#child.tail())
  }

  async restart(): Promise<void> {
    await this.#child.stop()
    this.#child = this.#launch()
    await this.ready()
  }

  async stop(): Promise<void> {
    this.#agent.destroy()
    await this.#child.kill9()
    this.certificates.remove()
  }

  /** Like `stop`, for an 'exit' handler, which cannot wait. */
  abandon(): void {
    this.#agent.destroy()
    this.#child.signal('SIGKILL')
    this.certificates.remove()
  }

  /** Returns a kubeconfig file for its clients. */
  kubeconfig(): string {
    const cluster = { server: this.url, 'certificate-authority': this.certificates.caFile }
    return this.certificates.write(
      'kubeconfig',
      JSON.stringify({
        apiVersion: 'v1',
        kind: 'Config',
        clusters: [{ name: 'test', cluster }],
        users: [{ name: 'admin', user: { token: TOKEN } }],
        contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
        'current-context': 'test',
      }),
    )
  }

  async request(method: string, path: string, body?: object): Promise<Answer> {
    try {
      const response = await this.#send(method, path, body)
      const chunks: Buffer[] = []
      for await (const chunk of response) chunks.push(chunk as Buffer)
      const text = Buffer.concat(chunks).toString()
      const isJson = /json/.test(response.headers['content-type'] ?? '')
      return { status: response.statusCode ?? 0, body: isJson ? JSON.parse(text) : text }
    } catch (error) {
      return { status: 0, body: String(error) }
    }
  }

  /** Lists a whole collection at one revision, page by page. */
  async list(path: string, pageSize = 500): Promise<KubeList> {
    const items: KubeObject[] = []
    let next = ''
    for (;;) {
      const query = `limit=${pageSize}&continue=${encodeURIComponent(next)}`
      const { status, body } = await this.request('GET', `${path}?${query}`)
      if (status !== 200) throw new Error(`${path}: ${status} ${JSON.stringify(body)}`)
      const page = body as KubeList
      items.push(...page.items)
      next = page.metadata.continue ?? ''
      if (next === '') return { metadata: page.metadata, items }
    }
  }

  /** Yields the lines of a watch until it ends or `signal` aborts. */
  async *lines(path: string, signal: AbortSignal): AsyncGenerator<unknown, void> {
    try {
      const response = await this.#send('GET', path, undefined, signal)
      for await (const line of createInterface({ input: response })) yield JSON.parse(line)
    } catch {
      // The watch broke, and the caller opens a new one.
    }
  }

  #launch(): Child {
    return new Child(this.#program, this.#flags)
  }

  async #send(
    method: string,
    path: string,
    body?: object,
    signal?: AbortSignal,
  ): Promise<IncomingMessage> {
    const isPatch = method === 'PATCH'
    const bytes = Buffer.from(body === undefined ? '' : JSON.stringify(body))
    const request = send(`${this.url}${path}`, {
      method,
      agent: this.#agent,
      headers: {
        authorization: `Bearer ${TOKEN}`,
        'content-length': bytes.length,
        'content-type': isPatch ? 'application/merge-patch+json' : 'application/json',
      },
      ...(signal === undefined ? { timeout: ANSWER_MS } : { signal }),
    })
    request.on('timeout', () => request.destroy(new Error('no answer in time')))
    request.end(bytes)
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    return response
  }
}
