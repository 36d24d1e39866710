/**
 * A cluster with TLS and users. The harness is an administrator through the name in its
 * certificate, and all other clients log in. The trusted CAs and the certificates rotate step by
 * step, as in docs/tls.md:
 *
 *     authorities   office a | office a b | office a b | office b
 *     certificates      of a |       of a |       of b |     of b
 */

import { renameSync } from 'node:fs'
import {
  CertificateFolder,
  newAuthority,
  signedBy,
  type Certificate,
  type ClientCertificates,
  type ServerCertificates,
} from '../support/certificates.ts'
import type { ClusterMember } from '../support/processes/cluster-member.ts'
import { until } from '../support/until.ts'
import type { ClientIdentity, Login } from './client.ts'
import { HOSTS } from './edge/addresses.ts'

/** The user for the load. It may read and write every key, but is not an administrator. */
export const WORKER: Login = { name: 'worker', password: 'of the load' }
/** The number of `renew` calls that a full CA rotation takes. */
export const STEPS_TO_RENEW = 3
const OPERATOR = 'operator'
const EVERYTHING = { key: Buffer.from('\0'), range_end: Buffer.from('\0') }

interface Issue {
  readonly authority: Certificate
  readonly server: Certificate
  readonly client: Certificate
}

export class Security implements ServerCertificates {
  readonly #folder = new CertificateFolder()
  readonly #issues: readonly Issue[] = [newIssue(), newIssue()]
  readonly client = signedBy(this.#folder.authority, OPERATOR, HOSTS)
  /** The CAs that clients trust. */
  readonly authority = {
    cert: [this.#folder, ...this.#issues].map(({ authority }) => authority.cert).join(''),
  }
  readonly caFile = this.#folder.caFile
  /** Certificate and key share one file, so that no process can start between two updates. */
  readonly certFile = this.#folder.certFile
  readonly keyFile = this.#folder.certFile
  /** The administrator's files, for the subjects. */
  readonly operatorFiles = {
    ca: this.#folder.write('all-authorities.pem', this.authority.cert),
    cert: this.#folder.write('operator.pem', this.client.cert),
    key: this.#folder.write('operator-key.pem', this.client.key),
  }
  #current = 0
  #step = 0

  constructor() {
    this.#trust(0)
    this.#show(0)
  }

  readonly flags = ['--bcrypt-cost', '4', '--auth-token-ttl', '2']

  /** The identity for a new load client. */
  get worker(): ClientIdentity {
    return { certificates: this.certificates, login: WORKER }
  }

  /** The certificates that clients present now. Earlier ones may be refused soon. */
  get certificates(): ClientCertificates {
    return { authority: this.authority, client: this.#issues[this.#current]!.client }
  }

  /** Enables authentication, and resolves when anonymous requests are refused. */
  async enableAuth(member: ClusterMember): Promise<void> {
    // A busy machine may time a request out, whether or not it was applied.
    const ensure = (method: string, request: object): Promise<unknown> =>
      until(method, async () => {
        const result = await member.call(method, request)
        if (result.ok || result.message.includes('already exists')) return true
        throw new Error(result.message)
      })
    for (const name of ['root', OPERATOR]) {
      await ensure('Auth.UserAdd', { name, options: { no_password: true } })
      await ensure('Auth.UserGrantRole', { user: name, role: 'root' })
    }
    await ensure('Auth.UserAdd', WORKER)
    await ensure('Auth.RoleAdd', { name: 'work' })
    const perm = { permType: 'READWRITE', ...EVERYTHING }
    await ensure('Auth.RoleGrantPermission', { name: 'work', perm })
    await ensure('Auth.UserGrantRole', { user: WORKER.name, role: 'work' })
    await ensure('Auth.AuthEnable', {})
  }

  /** Takes the next step of the CA rotation, and returns its description. */
  renew(): string {
    const next = 1 - this.#current
    switch (this.#step++ % STEPS_TO_RENEW) {
      case 0:
        this.#trust(this.#current, next)
        return `authority ${next} is trusted, too`
      case 1:
        this.#show(next)
        this.#current = next
        return `certificates are issued by authority ${next}`
      default:
        this.#trust(this.#current)
        return `authority ${next} is no longer trusted`
    }
  }

  remove(): void {
    this.#folder.remove()
  }

  #trust(...issues: readonly number[]): void {
    const trusted = [this.#folder, ...issues.map((n) => this.#issues[n]!)]
    this.#replace(this.caFile, trusted.map(({ authority }) => authority.cert).join(''))
  }

  #show(issue: number): void {
    const { cert, key } = this.#issues[issue]!.server
    this.#replace(this.certFile, cert + key)
  }

  /** Replaces the file atomically, so that a starting process reads one version or the other. */
  #replace(path: string, content: string): void {
    renameSync(this.#folder.write('new.pem', content), path)
  }
}

function newIssue(): Issue {
  const authority = newAuthority()
  return {
    authority,
    server: signedBy(authority, 'server', HOSTS),
    client: signedBy(authority, 'client'),
  }
}
