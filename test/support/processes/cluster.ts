/**
 * A cluster of real processes on free loopback ports, all running one program with etcd's flags.
 * Nothing here sleeps: it polls the members for the leader and for their progress.
 *
 *     const cluster = await bed.startCluster({ test })
 *     const leader = await cluster.leader()
 *     await leader.kill9()
 *
 * The cluster stops with its test. If the test fails, the tail of each member's log is printed and
 * the full log is saved to a file.
 */

import { deepStrictEqual } from 'node:assert'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'vitest'
import type { ClientCertificates, ServerCertificates } from '../certificates.ts'
import type { SpawnOptions } from './child-process.ts'
import { ClusterMember, decimalId, hexId, NOBODY } from './cluster-member.ts'
import type { MemberPlace } from './cluster-member.ts'
import { programUnderTest, type ClusterProgram } from './cluster-program.ts'
import { freePort } from './free-port.ts'
import type { Message } from '../clients/grpc-client.ts'
import { PATIENCE_MS } from '../patience.ts'
import type { TestBed } from './test-bed.ts'
import { until, untilEventually } from '../until.ts'

export interface ClusterOptions {
  /** The cluster stops with this test. Without one, as in a hook, the caller calls `killAll`. */
  readonly test?: TestContext
  /** Defaults to the server under test. */
  readonly program?: ClusterProgram
  /** Defaults to 3. */
  readonly size?: number
  /** Extra flags for every member. */
  readonly args?: readonly string[]
  readonly token?: string
  /** The ports of each member, to reuse the addresses of an earlier cluster. */
  readonly ports?: readonly Ports[]
  /** If set, clients and members use TLS and must present a certificate. */
  readonly certificates?: ServerCertificates
  /** Like `certificates`, but the caller passes the members' TLS flags in `args`. */
  readonly clientCertificates?: ClientCertificates
  /** Defaults to the launcher's settings and a temporary working directory. */
  readonly spawnOptions?: SpawnOptions
  /** Chooses the ports of other members. Defaults to free ports. */
  readonly portsOf?: (name: string) => Promise<Ports>
  /** Defaults to a temporary folder. */
  readonly dataDirectoryOf?: (name: string) => string
  /** Wraps or replaces the command that starts a member. */
  readonly commandOf?: (name: string, command: MemberCommand) => MemberCommand
}

type MemberCommand = ClusterProgram['command']

export interface Ports {
  readonly client: number
  readonly peer: number
  /** The port that peers dial, if it is not `peer`. */
  readonly advertisedPeer?: number
  readonly advertisedPeerHost?: string
}

/** The state of the key space on one member. */
export interface MemberHash {
  readonly hash: number
  readonly revision: number
  readonly compacted: number
}

const START_ATTEMPTS = 4
const NOT_NOW = /unhealthy cluster|in sync with leader|not enough started members/
const SHOWN_LOG_LINES = 25
/** Outside the run's temporary folder, which is deleted when the run ends. */
const KEPT = '/tmp'

export class ProcessCluster {
  readonly program: ClusterProgram
  readonly token: string
  test: TestContext | undefined
  readonly #bed: TestBed
  readonly #args: readonly string[]
  readonly #options: ClusterOptions
  readonly #members: ClusterMember[] = []
  readonly #everyone: ClusterMember[] = []
  #memberCount = 0

  /** Creates a cluster without members. Tests use `start`. */
  constructor(bed: TestBed, program: ClusterProgram, options: ClusterOptions) {
    this.#bed = bed
    this.program = program
    this.#args = [...tlsFlags(options.certificates), ...(options.args ?? [])]
    this.#options = options
    this.token = options.token ?? 'test-cluster'
  }

  /** Resolves when every member answers a linearizable read. */
  static async start(bed: TestBed, options: ClusterOptions): Promise<ProcessCluster> {
    const { program = programUnderTest() } = options
    for (let attempt = 1; ; attempt++) {
      const cluster = new ProcessCluster(bed, program, options)
      try {
        await cluster.#launchAll(options)
        await cluster.ready()
        cluster.#bindTo(options.test)
        return cluster
      } catch (error) {
        const isPortTaken = /already in use|EADDRINUSE/.test(cluster.log)
        await cluster.killAll()
        if (!isPortTaken || attempt === START_ATTEMPTS || options.ports !== undefined) {
          throw new Error(`no cluster of ${program.name}\n${cluster.shownLog}`, { cause: error })
        }
      }
    }
  }

  /** The current members, running or not. */
  get members(): readonly ClusterMember[] {
    return this.#members
  }

  /** All members, including removed ones. */
  get everyone(): readonly ClusterMember[] {
    return this.#everyone
  }

  get awake(): readonly ClusterMember[] {
    return this.#members.filter((member) => member.isAwake)
  }

  get ports(): Ports[] {
    return this.#members.map(({ clientUrl, peerUrl }) => ({
      client: Number(new URL(clientUrl).port),
      peer: Number(new URL(peerUrl).port),
    }))
  }

  get initialCluster(): string {
    return this.#members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',')
  }

  get log(): string {
    return this.#everyone.map((member) => member.log).join('\n')
  }

  get shownLog(): string {
    const ends = this.#everyone.map(({ log }) => log.trimEnd().split('\n').slice(-SHOWN_LOG_LINES))
    return ends.map((lines) => lines.join('\n')).join('\n\n')
  }

  member(index: number): ClusterMember {
    const member = this.#members[index]
    if (member === undefined) throw new Error(`no member ${index}`)
    return member
  }

  /** Resolves when every member that is awake answers a linearizable read. */
  async ready(timeoutMs = PATIENCE_MS): Promise<void> {
    await Promise.all(this.awake.map((member) => readyToServe(member, timeoutMs)))
  }

  /** Returns the leader, once all awake members agree on it. */
  async leader(timeoutMs = PATIENCE_MS): Promise<ClusterMember> {
    return await until(
      'one leader',
      async () => {
        const awake = this.awake
        const answers = await Promise.all(awake.map((member) => member.status()))
        const [first] = answers
        if (first === undefined || first.leader === NOBODY) return undefined
        if (answers.some(({ leader, term }) => leader !== first.leader || term !== first.term)) {
          throw new Error(`they disagree: ${JSON.stringify(answers)}`)
        }
        return awake[answers.findIndex(({ id }) => id === first.leader)]
      },
      timeoutMs,
    )
  }

  /** Returns the awake members other than the leader. */
  async followers(): Promise<ClusterMember[]> {
    const leader = await this.leader()
    return this.awake.filter((member) => member !== leader)
  }

  /** Any awake member that is not among `others`. */
  other(...others: readonly ClusterMember[]): ClusterMember {
    const found = this.awake.find((member) => !others.includes(member))
    if (found === undefined) throw new Error('no other member is awake')
    return found
  }

  /** Transfers the leadership, and resolves when all members agree on the new leader. */
  async moveLeaderTo(member: ClusterMember): Promise<void> {
    const { id } = await member.status()
    await until(`${member.name} leads`, async () => {
      const leader = await this.leader()
      if (leader === member) return leader
      await leader.call('Maintenance.MoveLeader', { targetID: decimalId(id) })
      return undefined
    })
  }

  /** Adds a member and starts it with the documented flags. */
  async add(options: { isLearner?: boolean; via?: ClusterMember } = {}): Promise<ClusterMember> {
    const member = await this.newcomer()
    await this.reconfigure('Cluster.MemberAdd', options.via ?? this.other(), {
      peerURLs: [member.peerUrl],
      isLearner: options.isLearner === true,
    })
    this.#members.push(member)
    this.launchJoining(member)
    return member
  }

  /** Makes a learner a voter, once it has caught up. */
  async promote(learner: ClusterMember, via = this.other(learner)): Promise<void> {
    const { id } = await learner.status()
    await this.reconfigure('Cluster.MemberPromote', via, { ID: decimalId(id) })
  }

  /** Removes a member. Its process, if running, has to find out by itself. */
  async remove(id: string, member: ClusterMember, via = this.other(member)): Promise<void> {
    await this.reconfigure('Cluster.MemberRemove', via, { ID: decimalId(id) })
    this.forget(member)
  }

  /**
   * Requests a membership change, and retries while it is too early: etcd requires members to have
   * been connected for 5 s, and a learner to have caught up.
   */
  async reconfigure(method: string, via: ClusterMember, request: Message): Promise<Message> {
    return await until(`${method} ${JSON.stringify(request)}`, async () => {
      const result = await via.call(method, request)
      if (result.ok) return result.response
      if (NOT_NOW.test(result.message)) throw new Error(result.message)
      return { refused: `${result.code} ${result.message}` }
    }).then((answer) => {
      if ('refused' in answer)
        throw new Error(`${via.name}: ${method}: ${String(answer['refused'])}`)
      return answer
    })
  }

  /** Starts an added member for the first time. */
  launchJoining(member: ClusterMember): void {
    this.#launch(member, 'existing')
  }

  /** Starts all members as a new cluster. Does not wait until they are ready. */
  launchFounders(): void {
    for (const member of this.#members) this.#launch(member, 'new')
  }

  #launch(member: ClusterMember, state: 'new' | 'existing'): void {
    member.launch([
      ...['--initial-cluster', this.initialCluster],
      ...['--initial-cluster-state', state],
      ...['--initial-cluster-token', this.token],
      ...this.#args,
    ])
  }

  /** Creates a member with an empty folder that is not in the member list. */
  outsider(ports: Ports): ClusterMember {
    return this.#newMember(this.#newName(), ports)
  }

  /** Like `outsider`, on new ports. */
  async newcomer(): Promise<ClusterMember> {
    const name = this.#newName()
    return this.#newMember(name, await (this.#options.portsOf ?? freePorts)(name))
  }

  /** Registers an outsider that the test has added to the cluster itself. */
  adopt(member: ClusterMember): void {
    this.#members.push(member)
  }

  forget(member: ClusterMember): void {
    this.#members.splice(this.#members.indexOf(member), 1)
  }

  /** Reads the member list through one member, linearizably. */
  async list(via = this.other()): Promise<Message[]> {
    const answer = await via.ok('Cluster.MemberList', { linearizable: true })
    return (answer['members'] as Message[]).map((member) => ({
      ...member,
      ID: hexId(member['ID']),
    }))
  }

  /** Resolves when all awake members have the same applied index. */
  async settled(timeoutMs = PATIENCE_MS): Promise<void> {
    await until(
      'one applied index on all members',
      async () => {
        const answers = await Promise.all(this.awake.map((member) => member.status()))
        const indexes = answers.map(({ applied }) => applied)
        if (new Set(indexes).size > 1) throw new Error(JSON.stringify(indexes))
        return true
      },
      timeoutMs,
    )
  }

  /** Returns each awake member's hash, once all are at the same revision. */
  async hashes(timeoutMs = PATIENCE_MS): Promise<MemberHash[]> {
    return await until(
      'one revision on all members',
      async () => {
        const found = await Promise.all(this.awake.map((member) => hashOf(member, timeoutMs)))
        const isOne = found.every(({ revision }) => revision === found[0]?.revision)
        if (!isOne) throw new Error(JSON.stringify(found))
        return found
      },
      timeoutMs,
    )
  }

  /** Throws unless all awake members have the same hash, revision and compacted revision. */
  async expectEqualHashes(timeoutMs = PATIENCE_MS): Promise<void> {
    const [first, ...others] = await this.hashes(timeoutMs)
    for (const other of others) deepStrictEqual(other, first)
  }

  async killAll(): Promise<void> {
    await Promise.all(this.#everyone.map((member) => member.kill9().catch(() => undefined)))
    for (const member of this.#everyone) member.client.close()
  }

  async #launchAll({ size = 3, ports }: ClusterOptions): Promise<void> {
    for (let n = 0; n < size; n++) {
      const given = ports?.[n]
      this.#members.push(given === undefined ? await this.newcomer() : this.outsider(given))
    }
    this.launchFounders()
  }

  #newName(): string {
    return `m${++this.#memberCount}`
  }

  #newMember(name: string, ports: Ports): ClusterMember {
    const { commandOf, dataDirectoryOf } = this.#options
    const place: MemberPlace = {
      name,
      clientPort: ports.client,
      peerPort: ports.peer,
      advertisedPeerPort: ports.advertisedPeer,
      advertisedPeerHost: ports.advertisedPeerHost,
      dataDirectory: dataDirectoryOf?.(name) ?? join(this.#bed.temporaryDirectory(), name),
      certificates: this.#options.certificates ?? this.#options.clientCertificates,
      spawnOptions: this.#options.spawnOptions,
    }
    const { command } = this.program
    const member = new ClusterMember(this.#bed, commandOf?.(name, command) ?? command, place)
    this.#everyone.push(member)
    return member
  }

  #bindTo(test: TestContext | undefined): void {
    this.test = test
    test?.onTestFinished(async () => await this.killAll())
    test?.onTestFailed(() => {
      const folder = mkdtempSync(join(KEPT, 'quorate-cluster-logs-'))
      for (const { name, log } of this.#everyone) writeFileSync(join(folder, `${name}.log`), log)
      console.error(`${this.shownLog}\n\nThe whole logs are in ${folder}`)
    })
  }
}

function tlsFlags(certificates: ServerCertificates | undefined): string[] {
  if (certificates === undefined) return []
  const { certFile, keyFile, caFile } = certificates
  return ['', 'peer-'].flatMap((whose) => [
    ...[`--${whose}cert-file`, certFile, `--${whose}key-file`, keyFile],
    ...[`--${whose}trusted-ca-file`, caFile, `--${whose}client-cert-auth`],
  ])
}

/** Resolves when the member answers a linearizable read. */
export async function readyToServe(member: ClusterMember, timeoutMs = PATIENCE_MS): Promise<void> {
  const answer = await untilEventually(
    `${member.name} answers`,
    async () => {
      if (!member.isRunning) return 'it has ended'
      return await member.ok('KV.Range', { key: Buffer.from('any') }, 10_000)
    },
    timeoutMs,
  )
  if (answer === 'it has ended') throw new Error(`${member.name} ended:\n${member.output}`)
}

async function hashOf(member: ClusterMember, timeoutMs: number): Promise<MemberHash> {
  const answer = await member.ok('Maintenance.HashKV', {}, timeoutMs)
  return {
    hash: Number(answer['hash']),
    revision: Number((answer['header'] as Message)['revision']),
    compacted: Number(answer['compact_revision']),
  }
}

export async function freePorts(): Promise<Ports> {
  return { client: await freePort(), peer: await freePort() }
}
