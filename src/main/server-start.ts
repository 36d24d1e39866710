/**
 * The start of a server, up to the moment in which it serves:
 *
 *   addresses taken ─► data directory ─► bootstrap ─► peers ─► server ─► served
 */

import { randomUUID } from 'node:crypto'
import { HttpApi } from '../gateway/http-api.ts'
import type { Lobby } from '../peer/lobby.ts'
import type { Transport } from '../peer/ports.ts'
import { Addresses, type BindFailure } from './addresses.ts'
import {
  bootstrap,
  type BootstrapResult,
  type OpenedStorage,
} from '../server/bootstrap/bootstrap.ts'
import { FoundingWitness, isStillNew } from '../server/bootstrap/founding-witness.ts'
import type { SearchResult } from '../server/bootstrap/member-search.ts'
import { identityBySettings, resolveOrigin, type Origin } from '../server/bootstrap/origin.ts'
import { Rejoin } from '../server/bootstrap/rejoin.ts'
import { ClientSockets } from './client-sockets.ts'
import { openWire } from './client-wire.ts'
import { PeerGateway } from '../server/cluster/peer-gateway.ts'
import { NOT_READY } from '../server/cluster/peers.ts'
import type { Config } from '../config/config.ts'
import type { ServerOptions } from '../config/server-options.ts'
import type { DnsSockets } from './dns-sockets.ts'
import type { Log } from '../server/monitoring/logger.ts'
import { PeerMetrics } from '../server/monitoring/peer-metrics.ts'
import { ProcessMetrics } from '../server/monitoring/process-metrics.ts'
import { Server } from '../server/server.ts'
import type { Surroundings } from './surroundings.ts'
import { delay } from '../server/turn.ts'

export interface StartFailure {
  readonly ok: false
  /** The system's for an address, such as EADDRINUSE; else one that begins with ERR_. */
  readonly code: string
  /** One sentence for the operator. */
  readonly message: string
}

/** Why a server has to end that was not asked to. */
export interface ServerEnds {
  /** A write has failed: nothing more may be promised to anyone. */
  readonly onFatal: (error: Error) => void
  /** The cluster has removed this member: it is to be stopped. */
  readonly onRemoved: () => void
  /** Gives a start up that has not come to its end. */
  readonly signal?: AbortSignal
}

/** How long a server may take to end whose disk has failed. */
const ABANDON_LIMIT_MS = 200

/** Between two rounds of questions to the other members. */
const REJOIN_PAUSE_MS = 250

const DATA_CODES = {
  'in-use': 'ERR_DATA_IN_USE',
  corrupt: 'ERR_DATA_CORRUPT',
  unwritable: 'ERR_DATA_UNWRITABLE',
  foreign: 'ERR_DATA_FOREIGN',
} as const

const REMOVED = 'a member that was removed from its cluster cannot start'
const FOREIGN =
  'the data directory belongs to another cluster than the members that answer for its peers'
const FOREIGN_FOUNDERS =
  'the other members have founded another cluster: --initial-cluster-token and the URLs in ' +
  '--initial-cluster have to be the same for all, letter by letter; when they are, remove the new data ' +
  'directory of this member, and start it again'

/** What a running server is made of. */
export interface StartedParts {
  readonly config: Config
  readonly server: Server
  readonly sockets: ClientSockets
  readonly storage: OpenedStorage
  /** Undefined where nothing is to answer DNS. */
  readonly dns: DnsSockets | undefined
}

type Opened = { readonly ok: true; readonly parts: StartedParts } | StartFailure

/** One attempt to start, and what it has opened. */
export class ServerStart {
  readonly #log: Log
  readonly #ends: ServerEnds
  readonly #surroundings: Surroundings
  /** Close what is open, in the order in which it was opened. */
  #closers: (() => Promise<void>)[] = []
  /** Resolves when something ends the start that no call answers for. */
  readonly #refused: Promise<StartFailure>
  #refuse: (failure: StartFailure) => void = () => undefined
  /** For others that ask who they are. */
  readonly #witness = new FoundingWitness(randomUUID())
  /** Open until the transport takes its place. */
  #lobby: Lobby | undefined
  #isOver = false
  #hasFailedDisk = false

  constructor(log: Log, ends: ServerEnds, surroundings: Surroundings) {
    this.#log = log
    this.#ends = ends
    this.#surroundings = surroundings
    this.#refused = new Promise((resolve) => (this.#refuse = resolve))
    ends.signal?.addEventListener('abort', () => {
      this.#refuse({
        ok: false,
        code: 'ERR_STOPPED',
        message: 'the server was stopped as it started',
      })
    })
  }

  async run(config: Config): Promise<Opened> {
    try {
      const opened = await Promise.race([this.#open(config), this.#refused])
      this.#isOver = true
      if (!opened.ok) await this.#close()
      return opened
    } catch (error) {
      await this.#close()
      throw error
    }
  }

  async #open(asked: Config): Promise<Opened> {
    const taken = await Addresses.take(asked)
    if (!taken.ok) return taken
    const { addresses } = taken
    const { config } = addresses
    this.#closers = [() => addresses.release()]
    const opened = await this.#surroundings.openStorage((error) => this.#onFatal(error))
    if (!opened.ok) return { ...opened, code: DATA_CODES[opened.error] }
    const { storage } = opened
    this.#closers.push(() => closeStorage(storage))
    const booted = await this.#bootstrap(addresses, storage)
    if (!booted.ok) return { ...booted, code: 'ERR_CLUSTER' }
    const { member } = booted
    const { checkpoint, raw } = member
    const { clusterId } = checkpoint
    this.#witness.watch(() => ({ clusterId, isNew: isStillNew(checkpoint, raw.status()) }))
    await this.#lobby?.close()
    const gateway = new PeerGateway()
    const observer = new PeerMetrics(checkpoint.memberId)
    const witness = this.#witness
    const local = { identity: checkpoint, config, addresses, gateway, witness, observer }
    const peers = await this.#surroundings.openTransport(local)
    if (!peers.ok) return { ...peers, code: 'EADDRINUSE' }
    const server = new Server(storage, member, this.#serverOptions(config, peers.transport))
    // It closes its transport and its disk itself.
    this.#closers = [
      () => addresses.release(),
      () => (this.#hasFailedDisk ? abandon(server, storage) : server.stop()),
    ]
    gateway.open(server.peers)
    const { registry } = server.metrics
    observer.register(registry)
    const { ownsProcess, keepsAlive } = this.#surroundings
    if (ownsProcess) server.metrics.process = new ProcessMetrics(registry)
    const wire = await openWire(server, config, this.#surroundings, this.#log)
    const listening = await ClientSockets.open({
      addresses,
      wire,
      http: new HttpApi(server.view, this.#log.logger('server')),
      logger: this.#log.logger('rpc'),
      keepsAlive,
    })
    if (!listening.ok) return listening
    const { sockets } = listening
    this.#closers.push(() => sockets.close(0))
    const dns = await openDns(addresses, server, this.#log, keepsAlive)
    if (!dns.ok) return dns
    this.#closers.push(() => dns.dns?.close() ?? Promise.resolve())
    await server.start()
    sockets.serve()
    this.#tellConsole(config)
    return { ok: true, parts: { config, server, sockets, storage, dns: dns.dns } }
  }

  /** For people who have just started their first server. */
  #tellConsole({ console: mode, listenClientHttpUrls, advertiseClientUrls }: Config): void {
    const [url] = [...listenClientHttpUrls, ...advertiseClientUrls]
    if (mode === 'off' || url?.href.startsWith('http') !== true) return
    this.#log.logger('console').info(`open ${url.href}/ui/ in a browser to look inside`)
  }

  /** In reverse. */
  async #close(): Promise<void> {
    for (const close of this.#closers.reverse()) await close()
  }

  #onFatal(error: Error): void {
    this.#hasFailedDisk = true
    this.#refuse({ ok: false, code: 'ERR_FATAL', message: error.message })
    this.#ends.onFatal(error)
  }

  /** Where a new member comes from is found out once; a known one has it on its disk. */
  #bootstrap(addresses: Addresses, storage: OpenedStorage): Promise<BootstrapResult> {
    const { query, clock, random } = this.#surroundings
    const { config } = addresses
    return bootstrap(storage, {
      origin: () => this.#findOrigin(addresses),
      expected: identityBySettings(config),
      discovers: config.discovery !== undefined,
      forceNewCluster: config.forceNewCluster,
      query,
      electionTicks: Math.ceil(config.electionTimeoutMs / config.heartbeatIntervalMs),
      heartbeatTicks: 1,
      preVote: config.preVote,
      random,
      clock,
      logger: this.#log.logger('raft'),
    })
  }

  async #findOrigin(addresses: Addresses): Promise<Origin> {
    const found = await this.#findMembers(addresses.config)
    if (!found.ok) return found
    const { config } = found
    const { query, resolve, newcomers } = this.#surroundings
    const pause = async (): Promise<boolean> => {
      await delay(REJOIN_PAUSE_MS)
      return !this.#isOver
    }
    const ports = { query, resolve, pause, logger: this.#log.logger('server') }
    if (!config.rejoinAfterLoss || newcomers === undefined) return resolveOrigin(config, ports)
    const witness = this.#witness
    const opened = await newcomers.openLobby(addresses, async (question) =>
      question.type === 'founding' ? witness.answer(question) : NOT_READY,
    )
    if (!opened.ok) return opened
    const { lobby } = opened
    this.#lobby = lobby
    this.#closers.push(() => lobby.close())
    return new Rejoin(config, { ...ports, ask: newcomers.ask, witness }).resolve()
  }

  /** The settings with the first members in them, however they are found. */
  async #findMembers(config: Config): Promise<SearchResult> {
    if (config.discovery === undefined) return { ok: true, config }
    const search = new AbortController()
    this.#closers.push(async () => search.abort())
    const { findMembers } = await import('../server/bootstrap/member-search.ts')
    const { resolve } = this.#surroundings
    const { signal } = search
    return findMembers(config, { resolve, signal, logger: this.#log.logger('server') })
  }

  #serverOptions(config: Config, transport: Transport): ServerOptions {
    const { clock, ageClock, wallMs, random, pause, ownsProcess } = this.#surroundings
    return {
      ...config,
      ...(pause && { pause }),
      clock,
      ageClock,
      mayRest: ownsProcess,
      random,
      logger: this.#log.logger('server'),
      ...(this.#log.audit && { auditLogger: this.#log.audit }),
      startWallMs: wallMs(),
      wallMs,
      transport,
      onRemoved: () => {
        if (this.#isOver) this.#ends.onRemoved()
        else this.#refuse({ ok: false, code: 'ERR_CLUSTER', message: REMOVED })
      },
      onForeign: () => {
        const message = this.#witness.isNew ? FOREIGN_FOUNDERS : FOREIGN
        this.#refuse({ ok: false, code: 'ERR_CLUSTER', message })
      },
    }
  }
}

/** Why with a limit: what the server still wants to write may never be written. */
export async function abandon(server: Server, storage: OpenedStorage): Promise<void> {
  server.endStreams()
  await Promise.race([server.stop(), delay(ABANDON_LIMIT_MS)])
  await closeStorage(storage)
}

async function closeStorage({ log, state }: OpenedStorage): Promise<void> {
  await log.close()
  await state.close()
}

/** The room is loaded where the settings ask for it. */
async function openDns(
  addresses: Addresses,
  server: Server,
  log: Log,
  keepsAlive: boolean,
): Promise<{ readonly ok: true; readonly dns?: DnsSockets } | BindFailure> {
  if (addresses.config.listenDnsUrls.length === 0) return { ok: true }
  const { DnsSockets: Dns } = await import('./dns-sockets.ts')
  return Dns.open(addresses, server.view, log.logger('dns'), keepsAlive)
}
