/**
 * One member of a cluster of processes. Its name, addresses and folder stay the same across
 * restarts, and the output of all its processes is kept.
 */

import type { ClientCertificates } from '../certificates.ts'
import { Child } from './child-process.ts'
import type { ExitResult, SpawnOptions } from './child-process.ts'
import { freePort } from './free-port.ts'
import { LAUNCHER_SETTINGS } from './launcher-settings.ts'
import { memberFlags } from './member-flags.ts'
import type { CallResult, Message } from '../clients/grpc-client.ts'
import { GrpcClient } from '../clients/grpc-client.ts'
import { PATIENCE_MS } from '../patience.ts'
import type { TestBed } from './test-bed.ts'

export interface MemberPlace {
  readonly name: string
  readonly clientPort: number
  /** The port on which it listens for peers. */
  readonly peerPort: number
  /** The port that peers dial, if a relay is in between. */
  readonly advertisedPeerPort?: number | undefined
  /** The host that peers dial at that port. Defaults to 127.0.0.1. */
  readonly advertisedPeerHost?: string | undefined
  readonly dataDirectory: string
  /** If set, the URLs use https and the client presents these certificates. */
  readonly certificates?: ClientCertificates | undefined
  /** Defaults to the launcher's settings and a temporary working directory. */
  readonly spawnOptions?: SpawnOptions | undefined
}

export interface MemberStatus {
  readonly id: string
  readonly clusterId: string
  /** '0000000000000000' if no leader is known. */
  readonly leader: string
  readonly term: number
  readonly revision: number
  readonly applied: number
  readonly isLearner: boolean
}

export const NOBODY = '0000000000000000'

const STATUS_TIMEOUT_MS = 5000

export class ClusterMember {
  readonly name: string
  readonly dataDirectory: string
  /** host:port of the client listener. */
  readonly endpoint: string
  readonly clientUrl: string
  #peerUrl: string
  #listenPeerUrl: string | undefined
  #client: GrpcClient
  /** The client's certificates, if the member uses TLS. */
  certificates: ClientCertificates | undefined
  readonly #bed: TestBed
  readonly #command: readonly [string, ...string[]]
  readonly #spawnOptions: SpawnOptions | undefined
  readonly #logs: string[] = []
  #arguments: readonly string[] = []
  #child: Child | undefined
  #isPaused = false
  #isToEnd = false
  #hasPower = true

  constructor(bed: TestBed, command: readonly [string, ...string[]], place: MemberPlace) {
    this.#bed = bed
    this.#command = command
    this.#spawnOptions = place.spawnOptions
    this.name = place.name
    this.dataDirectory = place.dataDirectory
    this.endpoint = `127.0.0.1:${place.clientPort}`
    const { peerPort, advertisedPeerPort = peerPort, certificates } = place
    const scheme = certificates === undefined ? 'http' : 'https'
    this.clientUrl = `${scheme}://${this.endpoint}`
    this.#peerUrl = `${scheme}://${place.advertisedPeerHost ?? '127.0.0.1'}:${advertisedPeerPort}`
    if (advertisedPeerPort !== peerPort) this.#listenPeerUrl = `${scheme}://127.0.0.1:${peerPort}`
    this.certificates = certificates
    this.#client = new GrpcClient(this.endpoint, certificates)
  }

  /** Reconnects automatically after a restart. */
  get client(): GrpcClient {
    return this.#client
  }

  /** Uses other certificates for new calls. Calls in flight continue. */
  useCertificates(certificates: ClientCertificates): void {
    this.certificates = certificates
    this.disconnect()
  }

  /** Closes the client's connection. The next call opens a new one. */
  disconnect(): void {
    this.#client.close()
    this.#client = new GrpcClient(this.endpoint, this.certificates)
  }

  /** The URL that peers dial. */
  get peerUrl(): string {
    return this.#peerUrl
  }

  /** Changes the peer address for the next start, and returns it. */
  async moveToAnotherPeerPort(host = new URL(this.#peerUrl).hostname): Promise<string> {
    this.#peerUrl = `${new URL(this.#peerUrl).protocol}//${host}:${await freePort()}`
    return this.#peerUrl
  }

  /** Swaps the peer addresses of two members for their next start. */
  exchangePeerAddress(other: ClusterMember): void {
    const own = this.#peerUrl
    this.#peerUrl = other.#peerUrl
    other.#peerUrl = own
  }

  /** The last process's flags, without those for name, folder and addresses. */
  get arguments(): readonly string[] {
    return this.#arguments
  }

  /** The current or last process. */
  get child(): Child {
    if (this.#child === undefined) throw new Error(`${this.name} was never started`)
    return this.#child
  }

  get pid(): number | undefined {
    return this.#child?.running === true ? this.#child.pid : undefined
  }

  get isRunning(): boolean {
    return this.#child?.running === true
  }

  /** Whether it was started and the test has not stopped it since. */
  get endedByItself(): boolean {
    return this.#child !== undefined && !this.#child.running && !this.#isToEnd
  }

  /** Running and not stopped by SIGSTOP. */
  get isAwake(): boolean {
    return this.isRunning && !this.#isPaused
  }

  /** The output of all its processes, each under a line with its command. */
  get log(): string {
    return [...this.#logs, this.#currentLog()].join('\n')
  }

  /** The output of the current or last process. */
  get output(): string {
    return this.#child?.output ?? ''
  }

  /** Starts a process with `more` as extra flags. Does not wait until it is ready. */
  launch(more: readonly string[]): void {
    if (this.isRunning) throw new Error(`${this.name} already runs`)
    if (this.#child !== undefined) this.#logs.push(this.#currentLog())
    const placed = memberFlags(this, this.#listenPeerUrl)
    this.#arguments = more
    const [program, ...first] = this.#command
    const options = this.#spawnOptions ?? {
      env: LAUNCHER_SETTINGS,
      cwd: this.#bed.temporaryDirectory(),
    }
    const child = new Child(program, [...first, ...placed.flat(), ...more], options)
    this.#child = this.#bed.track(child)
    this.#isPaused = false
    this.#isToEnd = false
  }

  /** Starts a process with the flags of the last one, unless the power is off. */
  relaunch(): void {
    if (this.#hasPower) this.launch(this.#arguments)
  }

  /** While the power is off, `relaunch` does nothing. The caller must end a running process. */
  switchPower(isOn: boolean): void {
    this.#hasPower = isOn
  }

  async kill9(): Promise<void> {
    this.#isToEnd ||= this.isRunning
    await this.#child?.kill9()
  }

  /** Sends SIGTERM and waits for the exit. */
  async terminate(): Promise<ExitResult> {
    this.resume()
    this.#isToEnd ||= this.isRunning
    return await this.child.stop()
  }

  /** Waits for the process to exit by itself. */
  async exited(timeoutMs = PATIENCE_MS): Promise<ExitResult> {
    return await this.child.waitForExit(timeoutMs)
  }

  /** Calls the listener when the current process has exited. */
  onExit(listener: (result: ExitResult) => void): void {
    void this.#child?.exited.then(listener)
  }

  async waitForOutput(pattern: RegExp, timeoutMs = PATIENCE_MS): Promise<void> {
    await this.#child?.waitForOutput(pattern, timeoutMs)
  }

  /** Sends SIGSTOP: the member stops responding but keeps its state. */
  pause(): void {
    this.#child?.signal('SIGSTOP')
    this.#isPaused = true
  }

  resume(): void {
    this.#child?.signal('SIGCONT')
    this.#isPaused = false
  }

  /** Throws if the member does not respond. */
  async status(): Promise<MemberStatus> {
    const answer = await this.client.ok('Maintenance.Status', {}, { deadlineMs: STATUS_TIMEOUT_MS })
    const header = answer['header'] as Message
    return {
      id: hexId(header['member_id']),
      clusterId: hexId(header['cluster_id']),
      leader: hexId(answer['leader']),
      term: Number(header['raft_term']),
      revision: Number(header['revision']),
      applied: Number(answer['raftAppliedIndex']),
      isLearner: answer['isLearner'] === true,
    }
  }

  async call(method: string, request: Message, deadlineMs = PATIENCE_MS): Promise<CallResult> {
    return await this.client.call(method, request, { deadlineMs })
  }

  async ok(method: string, request: Message, deadlineMs = PATIENCE_MS): Promise<Message> {
    const result = await this.call(method, request, deadlineMs)
    if (result.ok) return result.response
    throw new Error(`${this.name}: ${method} failed with ${result.code}: ${result.message}`)
  }

  #currentLog(): string {
    const child = this.#child
    return child === undefined ? '' : `=== ${this.name}: ${child.command}\n${child.output}`
  }
}

/** Formats a member or cluster id from a response as hex with leading zeros. */
export function hexId(id: unknown): string {
  return BigInt(String(id)).toString(16).padStart(16, '0')
}

/** Converts an id to the decimal string that requests need. */
export function decimalId(hex: string): string {
  return BigInt(`0x${hex}`).toString()
}
