/** The cluster of one run: its members and subjects, their proxies, names and disks. */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as elapse } from 'node:timers/promises'
import type { ProcessCluster } from '../support/processes/cluster.ts'
import type { ClusterMember } from '../support/processes/cluster-member.ts'
import { freePort } from '../support/processes/free-port.ts'
import type { Request } from '../sim/check/history.ts'
import type { TestBed } from '../support/processes/test-bed.ts'
import { PeerNetwork } from './network.ts'
import { ChaosClient, type ClientIdentity } from './client.ts'
import { CLIENT_NAME, PEER_NAME, PROXY_ADDRESS, RELAY_ADDRESSES } from './edge/addresses.ts'
import { TcpRelay } from '../support/processes/tcp-relay.ts'
import { NameServer } from './edge/name-server.ts'
import type { Command, DataVolume, Rig, Site } from './ports.ts'
import type { Recorder } from './recorder.ts'
import { Security } from './security.ts'
import { Subjects } from './subjects/subjects.ts'

const TOKEN = 'chaos'
const CALL_TIMEOUT_MS = 1000

export interface SiteOptions {
  readonly bed: TestBed
  readonly nodes: number
  readonly rigs: readonly Rig[]
  readonly flags: readonly string[]
  readonly recorder: Recorder
  readonly watchedRevision: () => number
  readonly note: (text: string) => void
}

export class ChaosSite implements Site {
  readonly network: PeerNetwork
  readonly relays = new Map<ClusterMember, TcpRelay>()
  readonly #security: Security | undefined
  readonly #volumes = new Map<string, DataVolume>()
  readonly #options: SiteOptions
  #cluster: ProcessCluster | undefined
  #names: NameServer | undefined
  #subjects: Subjects | undefined
  /** Aborts every wait. */
  readonly #over = new AbortController()

  private constructor(options: SiteOptions) {
    this.#options = options
    this.#security = this.#wants('isSecured') ? new Security() : undefined
    const peerName = this.#wants('hasNames') ? PEER_NAME : undefined
    this.network = new PeerNetwork(TOKEN, this.#security, peerName)
  }

  /** Resolves when every member answers a linearizable read. */
  static async start(options: SiteOptions): Promise<ChaosSite> {
    const site = new ChaosSite(options)
    try {
      await site.#start()
      return site
    } catch (error) {
      await site.end()
      throw error
    }
  }

  get cluster(): ProcessCluster {
    if (this.#cluster === undefined) throw new Error('the cluster has not been started')
    return this.#cluster
  }

  volumeOf(member: string): DataVolume {
    const volume = this.#volumes.get(member)
    if (volume === undefined) throw new Error(`${member} has no volume`)
    return volume
  }

  get security(): Security {
    if (this.#security === undefined) throw new Error('no rig has asked for users and TLS')
    return this.#security
  }

  get names(): NameServer {
    if (this.#names === undefined) throw new Error('no rig has asked for names')
    return this.#names
  }

  get subjects(): Subjects {
    if (this.#subjects === undefined) throw new Error('the cluster has not been started')
    return this.#subjects
  }

  get recorder(): Recorder {
    return this.#options.recorder
  }

  /** The identity for a new load client. */
  get worker(): ClientIdentity {
    return this.#security?.worker ?? {}
  }

  get watchedRevision(): number {
    return Math.min(this.#options.watchedRevision(), this.subjects.compactable)
  }

  async perform(request: Request, timeoutMs = CALL_TIMEOUT_MS): Promise<boolean> {
    const member = this.cluster.awake[0]
    if (member === undefined) return false
    const client = new ChaosClient(member.endpoint, member)
    const outcome = await this.recorder.perform('site', member.name, client, request, timeoutMs)
    client.close()
    return outcome.type === 'ok'
  }

  note(text: string): void {
    this.#options.note(text)
  }

  async elapse(ms: number): Promise<void> {
    await elapse(ms, undefined, { signal: this.#over.signal }).catch(() => undefined)
  }

  /** Removes all leftovers of faults, and restarts stopped members. */
  async repair(): Promise<void> {
    this.network.heal()
    for (const member of this.cluster.members) {
      if (member.isRunning) member.resume()
      else this.restart(member)
    }
  }

  /** Restarts the member if it is down and still wanted. */
  restart(member: ClusterMember): void {
    if (!this.cluster.members.includes(member) || member.isRunning) return
    this.note(`start ${member.name}`)
    member.relaunch()
  }

  async end(): Promise<void> {
    this.#over.abort()
    await this.#cluster?.killAll()
    this.#subjects?.close()
    for (const relay of this.relays.values()) relay.close()
    this.#names?.close()
    await this.network.close()
    for (const volume of this.#volumes.values()) await volume.dispose()
    this.#security?.remove()
  }

  #wants(feature: 'isSecured' | 'hasNames'): boolean {
    return this.#options.rigs.some((rig) => rig[feature] === true)
  }

  #withNames(command: Command): Command {
    return this.#names?.wrap(command) ?? command
  }

  async #start(): Promise<void> {
    if (this.#wants('hasNames')) await this.#startNames()
    await this.#startCluster()
    await this.#startRelays()
  }

  async #startNames(): Promise<void> {
    const { bed, nodes } = this.#options
    this.#names = await NameServer.start(bed.temporaryDirectory())
    this.#names.records.set(PEER_NAME, [PROXY_ADDRESS])
    this.#names.records.set(CLIENT_NAME, RELAY_ADDRESSES.slice(0, nodes))
  }

  async #startRelays(): Promise<void> {
    const port = await freePort()
    const hosts = RELAY_ADDRESSES.slice(0, this.#options.nodes)
    for (const [n, host] of hosts.entries()) {
      const { client } = this.cluster.ports[n]!
      const relay = await TcpRelay.start(() => client, { host, port })
      this.relays.set(this.cluster.member(n), relay)
    }
    const scheme = this.#security === undefined ? 'http' : 'https'
    const known = this.#names === undefined ? hosts : [CLIENT_NAME]
    this.#subjects = new Subjects({
      bed: this.#options.bed,
      endpoints: known.map((host) => `${scheme}://${host}:${port}`).join(),
      tlsFiles: this.#security?.operatorFiles,
      wrap: (command) => this.#withNames(command),
    })
  }

  async #startCluster(): Promise<void> {
    const { bed, nodes, rigs, flags } = this.#options
    const volume = rigs.find((rig) => rig.volume !== undefined)?.volume
    for (let n = 1; n <= nodes && volume !== undefined; n++) {
      this.#volumes.set(`m${n}`, await volume(`m${n}`))
    }
    const folder = bed.temporaryDirectory()
    this.#cluster = await bed.startCluster({
      size: nodes,
      token: TOKEN,
      ...(this.#security !== undefined && { certificates: this.#security }),
      args: [...flags, ...rigs.flatMap((rig) => rig.flags ?? []), ...(this.#security?.flags ?? [])],
      portsOf: async (name) => {
        const peer = await freePort()
        const advertisedPeer = await this.network.before(name, peer)
        return {
          client: await freePort(),
          peer,
          advertisedPeer,
          advertisedPeerHost: this.network.host,
        }
      },
      dataDirectoryOf: (name) => {
        const directory = join(this.#volumes.get(name)?.path ?? folder, name)
        rmSync(directory, { recursive: true, force: true }) // left by a start that found its port taken
        return directory
      },
      commandOf: (name, command) =>
        this.#withNames(
          rigs.reduce((wrapped, rig) => rig.wrap?.(name, wrapped) ?? wrapped, command),
        ),
    })
    await this.#security?.enableAuth(this.#cluster.member(0))
  }
}
