/** Three members with TLS and logins, whose consoles nginx serves under another path. */

import { CertificateFolder } from '../support/certificates.ts'
import type { CallResult, Message } from '../support/clients/grpc-client.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import type { ClusterMember } from '../support/processes/cluster-member.ts'
import type { ProcessCluster } from '../support/processes/cluster.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { startNginx } from '../support/programs/nginx.ts'

export type TokenKind = 'simple' | 'jwt'

/** It has the users root and ann, who may read `/shop/`. Each password is the user's name. */
export class ProxiedCluster {
  /** The member behind `url`. It starts as a follower, so that its restart needs no election. */
  member!: ClusterMember
  /** The member that takes the test's own calls. */
  other!: ClusterMember
  url = ''
  cluster!: ProcessCluster
  readonly certificates = new CertificateFolder()
  readonly #bed = new TestBed()
  #rootToken: string | undefined

  async start(kind: TokenKind): Promise<void> {
    const { certificates } = this
    const { certFile, keyFile, caFile } = certificates
    const secret = certificates.write('secret', 'the secret of all members')
    const args = [
      ...[`--cert-file=${certFile}`, `--key-file=${keyFile}`, '--bcrypt-cost=4'],
      ...[`--peer-cert-file=${certFile}`, `--peer-key-file=${keyFile}`],
      ...[`--peer-trusted-ca-file=${caFile}`, '--peer-client-cert-auth'],
      `--auth-token=${kind === 'jwt' ? `jwt,sign-method=HS256,priv-key=${secret},ttl=1h` : kind}`,
    ]
    this.cluster = await this.#bed.startCluster({ args, clientCertificates: certificates })
    this.other = await this.cluster.leader()
    this.member = this.cluster.other(this.other)
    this.url = await startNginx(this.#bed, this.member.clientUrl, certificates)
    const perm = { permType: 'READ', key: Buffer.from('/shop/'), range_end: Buffer.from('/shop0') }
    await this.call('Auth.RoleAdd', { name: 'reader' })
    await this.call('Auth.RoleGrantPermission', { name: 'reader', perm })
    await this.addUser('root', 'root')
    await this.addUser('ann', 'reader')
    await this.call('Auth.AuthEnable', {})
    const { token } = await this.call('Auth.Authenticate', { name: 'root', password: 'root' })
    this.#rootToken = token as string
  }

  async stop(): Promise<void> {
    await this.cluster.killAll()
    await this.#bed.cleanUp()
    this.certificates.remove()
  }

  /** Calls as root, and throws on an error. */
  async call(method: string, request: Message): Promise<Message> {
    const result = await callWith(this.other, method, request, this.#rootToken)
    if (!result.ok) throw new Error(`${method}: ${result.message}`)
    return result.response
  }

  async addUser(name: string, role: string): Promise<void> {
    await this.call('Auth.UserAdd', { name, password: name })
    await this.call('Auth.UserGrantRole', { user: name, role })
  }

  async put(key: string, value: string): Promise<void> {
    await this.call('KV.Put', { key: Buffer.from(key), value: Buffer.from(value) })
  }

  async get(key: string): Promise<string | undefined> {
    const { kvs = [] } = await this.call('KV.Range', { key: Buffer.from(key) })
    return kvs[0] && String(kvs[0].value)
  }

  /** Returns the number of members that accept the token. */
  async countAccepting(token: string): Promise<number> {
    const request = { key: Buffer.from('/shop/') }
    const reads = this.cluster.awake.map((one) => callWith(one, 'KV.Range', request, token))
    return (await Promise.all(reads)).filter(({ ok }) => ok).length
  }
}

function callWith(
  { client }: ClusterMember,
  method: string,
  request: Message,
  token: string | undefined,
): Promise<CallResult> {
  return client.call(method, request, { deadlineMs: PATIENCE_MS, metadata: token ? { token } : {} })
}
