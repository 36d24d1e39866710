/** A real member with every kind of listener, each with and without TLS, and some data to serve. */

import type { CertificateFolder } from '../../support/certificates.ts'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import type { Child } from '../../support/processes/child-process.ts'
import { hexId } from '../../support/processes/cluster-member.ts'
import { freePort } from '../../support/processes/free-port.ts'
import type { TestBed } from '../../support/processes/test-bed.ts'

export type Listener = 'client' | 'metrics' | 'peer' | 'dns-tcp' | 'dns-udp'

export interface MemberIds {
  readonly clusterId: string
  readonly memberId: string
}

/**
 * `busy` changes all the time. `large` exceeds a flow-control window, and a socket's first buffer.
 */
export const KEYS = {
  busy: Buffer.from('busy'),
  large: Buffer.from('large'),
  other: Buffer.from('other'),
}
export const LEASE_ID = 7

type Ports = Record<'client' | 'metrics' | 'peer' | 'dns', readonly [plain: number, secure: number]>

export class FuzzedMember {
  readonly child: Child
  readonly authority: string | Buffer
  readonly #ports: Ports
  readonly #client: GrpcClient

  private constructor(child: Child, ports: Ports, authority: string | Buffer) {
    this.child = child
    this.authority = authority
    this.#ports = ports
    this.#client = new GrpcClient(`127.0.0.1:${ports.client[0]}`)
  }

  static async start(
    bed: TestBed,
    certificates: CertificateFolder,
    engine: string,
  ): Promise<FuzzedMember> {
    const pair = async () => [await freePort(), await freePort()] as const
    const ports = {
      client: await pair(),
      metrics: await pair(),
      peer: await pair(),
      dns: await pair(),
    }
    const urls = ([plain, secure]: Ports['client']) =>
      `http://127.0.0.1:${plain},https://127.0.0.1:${secure}`
    const { certFile, keyFile } = certificates
    const args = [
      `--grpc-engine=${engine}`,
      `--listen-client-urls=${urls(ports.client)}`,
      `--listen-metrics-urls=${urls(ports.metrics)}`,
      `--listen-peer-urls=${urls(ports.peer)}`,
      `--listen-dns-urls=dns://127.0.0.1:${ports.dns[0]}`,
      `--cert-file=${certFile}`,
      `--key-file=${keyFile}`,
      `--peer-cert-file=${certFile}`,
      `--peer-key-file=${keyFile}`,
      '--auto-compaction-mode=revision',
      '--auto-compaction-retention=1000',
    ]
    const { child } = await bed.startQuorate({ args })
    const member = new FuzzedMember(child, ports, certificates.authority.cert)
    await member.#fill()
    return member
  }

  portOf(listener: Listener, isSecure: boolean): number {
    const name = listener === 'dns-tcp' || listener === 'dns-udp' ? 'dns' : listener
    return this.#ports[name][isSecure ? 1 : 0]
  }

  async ids(): Promise<MemberIds> {
    const { header } = await this.#client.ok('Maintenance.Status', {})
    return { clusterId: hexId(header.cluster_id), memberId: hexId(header.member_id) }
  }

  /**
   * Gives watchers an event. The round trip also lets the member read what a client has just sent.
   */
  async write(): Promise<void> {
    await this.#client.ok('KV.Put', { key: KEYS.busy, value: Buffer.alloc(100) })
  }

  /** Reads the metrics port, whose connections are not charged to the clients. */
  async metric(name: string): Promise<number> {
    const answer = await fetch(`http://127.0.0.1:${this.#ports.metrics[0]}/metrics`)
    return Number(new RegExp(`^${name} (\\S+)`, 'm').exec(await answer.text())?.[1])
  }

  disconnect(): void {
    this.#client.close()
  }

  async #fill(): Promise<void> {
    await this.#client.ok('KV.Put', { key: KEYS.large, value: Buffer.alloc(400_000, 'x') })
    await this.#client.ok('Lease.LeaseGrant', { ID: LEASE_ID, TTL: 100_000 })
    // Their answer exceeds a datagram without EDNS.
    for (let at = 0; at < 40; at++) {
      const value = Buffer.from(JSON.stringify({ host: `10.0.0.${at}`, port: 80, text: 'a text' }))
      await this.#client.ok('KV.Put', { key: Buffer.from(`/skydns/local/skydns/web/${at}`), value })
    }
  }
}
