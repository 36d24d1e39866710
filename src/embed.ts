/**
 * Quorate in a program: `import { startServer } from 'quorate'`.
 *
 *     await using etcd = await startServer()
 *     const client = new Etcd3({ hosts: etcd.endpoints })
 *
 * Several servers may run in one process. None of them ends it, or listens to its signals.
 */

import { join } from 'node:path'
import { EmbeddedMember, type MemberSettings } from './embed/member.ts'
import { Members } from './embed/members.ts'
import { parseOptions, type Defaults, type ServerOptions } from './embed/options.ts'
import { StartError } from './embed/start-error.ts'
import { World } from './embed/world.ts'

export { StartError, type StartErrorCode } from './embed/start-error.ts'
export type { FlagOptions, ServerOptions } from './embed/options.ts'
export { registerService, watchService } from './discovery/client/services.ts'
export type {
  RegisteredService,
  ServiceConnection,
  ServiceInstance,
  ServiceRegistration,
} from './discovery/client/services.ts'

/** A server in this process. */
export interface Server {
  /** What clients connect to: `new Etcd3({ hosts: server.endpoints })`. */
  readonly endpoints: string[]
  /**
   * Resolves with the reason when the server's disk has failed: nothing is served any more. What is
   * in memory does not fail.
   */
  readonly failed: Promise<Error>
  /**
   * Moves the server's clock. Resolves when what ends in this time has ended: leases with their
   * keys, and history that `autoCompactionRetention` does not keep. Calls and connections do not
   * notice.
   */
  advance(ms: number): Promise<void>
  /**
   * Begins anew at the same address, with no keys, leases, locks or users, and at revision 1. Calls
   * and watches that are open end.
   */
  clear(): Promise<void>
  /** Frees everything. Data in a folder is there for the next start. */
  stop(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

/** Some members in this process that replicate each other. */
export interface Cluster {
  readonly members: readonly Member[]
  /** The client URLs of all members, to hand to any client. */
  readonly endpoints: string[]
  /** Resolves with the member that leads a majority; waits for an election that is under way. */
  leader(): Promise<Member>
  /**
   * Cuts members off from each other: only those of one group still reach each other. Members that
   * are in no group make up one more, so `partition([leader])` isolates the leader. Clients reach
   * all of them.
   */
  partition(...groups: readonly (readonly Member[])[]): void
  /** Everybody reaches everybody again. */
  heal(): void
  /** Moves the clocks of all members together; see `Server.advance`. */
  advance(ms: number): Promise<void>
  /** All members begin anew, running and connected; see `Server.clear`. */
  clear(): Promise<void>
  stop(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

export interface Member {
  readonly name: string
  readonly endpoints: string[]
  /** As by SIGKILL: connections break, and the others have to notice. What it acknowledged stays. */
  kill(): Promise<void>
  /** Starts it again after `kill`. Resolves when it serves, for which it needs a majority. */
  restart(): Promise<void>
  /** As by SIGSTOP: connections stay open, and nothing is answered until `resume`. */
  pause(): void
  resume(): void
}

export type ClusterOptions = Omit<
  ServerOptions,
  | 'configFile'
  | 'forceNewCluster'
  | 'initialAdvertisePeerUrls'
  | 'initialCluster'
  | 'initialClusterState'
  | 'listenClientUrls'
  | 'advertiseClientUrls'
  | 'listenMetricsUrls'
  | 'listenPeerUrls'
  | 'name'
  | Extract<keyof ServerOptions, `discovery${string}`>
>

/** Options that say how a member finds others over TCP. */
const PEER_OPTIONS = [
  'configFile',
  'discoveryEndpoints',
  'discoverySrv',
  'initialAdvertisePeerUrls',
  'initialCluster',
  'initialClusterState',
  'listenPeerUrls',
] as const
const LOG_OPTIONS = ['configFile', 'logFormat', 'logLevel', 'logOutputs'] as const

/** Short heartbeats: what is due is seen at once. The election timeout is that of etcd. */
const SERVER_DEFAULTS: Defaults = {
  'listen-peer-urls': 'http://127.0.0.1:0',
  'heartbeat-interval': '10',
}
/** A member counts heartbeats, so that a process that was held up elects nobody. */
const CLUSTER_DEFAULTS: Defaults = { ...SERVER_DEFAULTS, 'election-timeout': '100' }

/**
 * Starts a server, and resolves when it serves; rejects with a `StartError` that has a `code`.
 * Without `dataDir` all is in memory, and the server does not keep the process alive. It takes any
 * free port of 127.0.0.1 and logs nothing, unless the options say otherwise.
 */
export async function startServer(options: ServerOptions = {}): Promise<Server> {
  const hasPeerPort = PEER_OPTIONS.some((name) => options[name] !== undefined)
  const parsed = parseOptions(options, hasPeerPort ? {} : SERVER_DEFAULTS)
  const { config } = parsed
  const isInMemory = options.dataDir === undefined && options.configFile === undefined
  if (isInMemory && config.selfSigned.length > 0) {
    throw new StartError('ERR_OPTION', 'autoTls keeps certificates in a folder: give a dataDir')
  }
  const world = new World()
  const settings = { ...parsed, isInMemory, hasPeerPort, isSilent: isSilent(options) }
  const member = new EmbeddedMember(settings, world)
  const members = new Members([member], world, config.autoCompaction)
  await holding(members.start(options.signal))
  const stop = (): Promise<void> => holding(members.stop())
  return {
    endpoints: member.endpoints,
    failed: member.failed,
    advance: (ms) => members.advance(ms),
    clear: () => holding(members.clear()),
    stop,
    [Symbol.asyncDispose]: stop,
  }
}

/**
 * Starts a cluster of so many members, and resolves when all of them serve. They are called n1, n2
 * and so on; with `dataDir` each has a folder of its name in there, and with `port` they take that
 * one and the next ones.
 */
export async function startCluster(size = 3, options: ClusterOptions = {}): Promise<Cluster> {
  if (!Number.isInteger(size) || size < 1) throw new RangeError(`no cluster has ${size} members`)
  const world = new World()
  const settings = Array.from({ length: size }, (_, i) => memberSettings(i, size, options))
  const embedded = settings.map((one) => new EmbeddedMember(one, world))
  const members = new Members(embedded, world, settings[0]?.config.autoCompaction)
  await holding(members.start(options.signal))
  const handles = new Map(embedded.map((member) => [handleOf(member), member]))
  const stop = (): Promise<void> => holding(members.stop())
  return {
    members: [...handles.keys()],
    endpoints: embedded.flatMap(({ endpoints }) => endpoints),
    leader: async () => {
      const leader = await members.leader()
      return [...handles].find(([, member]) => member === leader)?.[0] as Member
    },
    partition: (...groups) => {
      members.partition(groups.map((group) => group.flatMap((handle) => handles.get(handle) ?? [])))
    },
    heal: () => members.heal(),
    advance: (ms) => members.advance(ms),
    clear: () => holding(members.clear()),
    stop,
    [Symbol.asyncDispose]: stop,
  }
}

function memberSettings(index: number, size: number, options: ClusterOptions): MemberSettings {
  const nameOf = (i: number): string => `n${i + 1}`
  // Names for who they are: nobody listens there.
  const peerUrlOf = (i: number): string => `http://${nameOf(i)}:2380`
  const name = nameOf(index)
  const { dataDir, port } = options
  const own = {
    ...options,
    name,
    ...(dataDir === undefined ? {} : { dataDir: join(dataDir, name) }),
    ...(port === undefined || port === 0 ? {} : { port: port + index }),
  }
  const members = Array.from({ length: size }, (_, i) => `${nameOf(i)}=${peerUrlOf(i)}`)
  const parsed = parseOptions(own, {
    ...CLUSTER_DEFAULTS,
    'initial-advertise-peer-urls': peerUrlOf(index),
    'initial-cluster': members.join(','),
  })
  const isInMemory = dataDir === undefined
  return { ...parsed, isInMemory, hasPeerPort: false, isSilent: isSilent(options) }
}

function handleOf(member: EmbeddedMember): Member {
  return {
    name: member.name,
    endpoints: member.endpoints,
    kill: () => holding(member.kill()),
    restart: () => holding(member.start()),
    pause: () => member.pause(),
    resume: () => member.resume(),
  }
}

function isSilent(options: ServerOptions): boolean {
  return LOG_OPTIONS.every((name) => options[name] === undefined)
}

/** Keeps the process alive until it settles: the timers and sockets of the servers do not. */
async function holding<Result>(work: Promise<Result>): Promise<Result> {
  const timer = setInterval(() => undefined, 2 ** 30)
  try {
    return await work
  } finally {
    clearInterval(timer)
  }
}
