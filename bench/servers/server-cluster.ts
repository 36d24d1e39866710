/**
 * The tests' `ProcessCluster` under measurement. Members get etcd's default settings, the user's
 * environment, and fresh data directories on a real disk.
 */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts, ProcessCluster } from '../../test/support/processes/cluster.ts'
import type { ClusterOptions, Ports } from '../../test/support/processes/cluster.ts'
import type { SlowLink } from '../../test/support/processes/slow-link.ts'
import { TcpRelay } from '../../test/support/processes/tcp-relay.ts'
import { TestBed } from '../../test/support/processes/test-bed.ts'
import type { Cleanup } from '../storm/cleanup.ts'
import { environment, ServerProcess } from './server-process.ts'
import type { Endpoint, Server, Target, Usage } from './server-process.ts'

const leaderTimeoutMs = 30_000

type Command = [string, ...string[]]

export interface Layout {
  readonly nodes: number
  /** The parent of the members' folders. */
  readonly dataDir: string
  readonly dataDirOf?: (index: number) => string | undefined
  /** Replaces the target's command. */
  readonly commandOf?: (index: number) => readonly string[]
  /** Returns the link through which the others reach a new member. */
  readonly newLink?: () => SlowLink | undefined
  readonly token?: string
  /** Kills the members before it releases their disks and control groups. */
  readonly cleanup?: Cleanup
}

export class ServerCluster implements Server {
  readonly members: ServerProcess[] = []
  readonly #bed = new TestBed()
  readonly #cluster: ProcessCluster
  readonly #relays: TcpRelay[] = []
  #endpoints: readonly Endpoint[] = []
  readonly #removeData = (): void => {
    for (const { dataDir } of this.members) rmSync(dataDir, { recursive: true, force: true })
  }

  private constructor(target: Target, layout: Layout) {
    const { label: name, kind, command } = target
    const program = { name, isEtcd: kind === 'etcd', minor: 6, command: command as Command }
    this.#cluster = new ProcessCluster(this.#bed, program, {
      ...settingsOf(target),
      token: layout.token ?? 'etcd-cluster',
      spawnOptions: { env: environment, keptReads: 100 },
      portsOf: () => this.#newPorts(layout.newLink?.()),
      commandOf: () => (layout.commandOf?.(this.members.length) ?? command) as Command,
      dataDirectoryOf: () => {
        const parent = layout.dataDirOf?.(this.members.length) ?? layout.dataDir
        return join(mkdtempSync(join(parent, 'quorate-bench-')), 'data')
      },
    })
    process.on('exit', this.#removeData)
  }

  /** Resolves when all members are ready and agree on a leader. */
  static async start(target: Target, layout: Layout): Promise<ServerCluster> {
    const cluster = await ServerCluster.prepare(target, layout)
    try {
      await cluster.launch()
      const leader = await cluster.leader()
      const others = cluster.members.filter((member) => member !== leader)
      cluster.#endpoints = [leader, ...others].flatMap((member) => member.endpoints)
    } catch (error) {
      await cluster.stop()
      throw error
    }
    return cluster
  }

  /** Chooses ports and folders but starts nothing, so that the caller can time `launch`. */
  static async prepare(target: Target, layout: Layout): Promise<ServerCluster> {
    const cluster = new ServerCluster(target, layout)
    while (cluster.members.length < layout.nodes) {
      const member = await cluster.#cluster.newcomer()
      cluster.#cluster.adopt(member)
      cluster.members.push(new ServerProcess(member))
    }
    layout.cleanup?.add(() => cluster.#release())
    return cluster
  }

  async launch(): Promise<void> {
    this.#cluster.launchFounders()
    await Promise.all(this.members.map((member) => member.ready()))
  }

  /** The initial leader comes first. */
  get endpoints(): readonly Endpoint[] {
    return this.#endpoints
  }

  /** Returns the total CPU time of all members, and the memory of the largest. */
  usage(): Usage {
    const usages = this.members.map((member) => member.usage())
    return {
      cpuSeconds: usages.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0),
      rssBytes: Math.max(...usages.map(({ rssBytes }) => rssBytes)),
    }
  }

  /** Stops the members and removes their data. */
  async stop(): Promise<void> {
    // Stop them all at once, because a leader would wait for members that have already exited.
    await Promise.all(this.members.map((member) => member.end('SIGTERM')))
    this.#release()
    this.#removeData()
  }

  /** Resolves with the leader once all members agree on it. */
  async leader(): Promise<ServerProcess> {
    const leader = await this.#cluster.leader(leaderTimeoutMs)
    // An open connection would be part of the next measurement.
    for (const member of this.#cluster.members) member.disconnect()
    return this.members[this.#cluster.members.indexOf(leader)]!
  }

  /** Does not wait until the learner is ready. */
  async addLearner(leader: ServerProcess): Promise<ServerProcess> {
    const via = this.#cluster.member(this.members.indexOf(leader))
    const learner = new ServerProcess(await this.#cluster.add({ isLearner: true, via }))
    via.disconnect()
    this.members.push(learner)
    return learner
  }

  async #newPorts(link: SlowLink | undefined): Promise<Ports> {
    const ports = await freePorts()
    if (link === undefined) return ports
    const relay = await TcpRelay.through(link, ports.peer)
    this.#relays.push(relay)
    return { ...ports, advertisedPeer: relay.listensAt.port }
  }

  /** Kills the members without waiting, and leaves their data. */
  #release(): void {
    process.off('exit', this.#removeData)
    void this.#bed.cleanUp()
    for (const relay of this.#relays.splice(0)) relay.close()
  }
}

/** The quota fits the benchmarks' data. Unlike in the tests, clients need no certificate. */
function settingsOf({ certificate, quotaBytes = 2 ** 35 }: Target): ClusterOptions {
  const args = [`--quota-backend-bytes=${quotaBytes}`]
  if (certificate === undefined) return { args }
  const { certFile, keyFile, text: cert } = certificate
  for (const side of ['', 'peer-'])
    args.push(`--${side}cert-file=${certFile}`, `--${side}key-file=${keyFile}`)
  args.push(`--peer-trusted-ca-file=${certFile}`)
  const client = { cert, key: readFileSync(keyFile, 'utf8') }
  return { args, clientCertificates: { authority: client, client } }
}
