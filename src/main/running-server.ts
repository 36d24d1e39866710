/** A running server: its disk below, the other members beside it, its sockets above. */

import type { OpenedStorage } from '../server/bootstrap/bootstrap.ts'
import type { ClientSockets } from './client-sockets.ts'
import type { Config } from '../config/config.ts'
import type { DnsSockets } from './dns-sockets.ts'
import type { Log } from '../server/monitoring/logger.ts'
import {
  abandon,
  ServerStart,
  type ServerEnds,
  type StartedParts,
  type StartFailure,
} from './server-start.ts'
import type { Server } from '../server/server.ts'
import { realSurroundings, type Surroundings } from './surroundings.ts'

export type StartedServer = { readonly ok: true; readonly server: RunningServer } | StartFailure

/** How long calls in flight may take to end when the server stops. */
const DRAIN_LIMIT_MS = 700

export class RunningServer {
  /** The settings, with the ports that were bound. */
  readonly config: Config
  readonly server: Server
  readonly #sockets: ClientSockets
  readonly #storage: OpenedStorage
  readonly #dns: DnsSockets | undefined
  #ending: Promise<void> | undefined

  constructor({ config, server, sockets, storage, dns }: StartedParts) {
    this.config = config
    this.server = server
    this.#sockets = sockets
    this.#storage = storage
    this.#dns = dns
  }

  /**
   * Resolves when clients are served. A start that fails closes what it has opened, and can be
   * repeated. Nothing here ends the process.
   */
  static async start(
    config: Config,
    log: Log,
    ends: ServerEnds,
    surroundings: Surroundings = realSurroundings(config, log),
  ): Promise<StartedServer> {
    const started = await new ServerStart(log, ends, surroundings).run(config)
    return started.ok ? { ok: true, server: new RunningServer(started.parts) } : started
  }

  /**
   * Lets another member lead, takes no new calls, lets those in flight end, stops the server.
   * Without `handsOver` nobody is asked to lead: when all members stop at once.
   */
  stop(handsOver = true): Promise<void> {
    return (this.#ending ??= this.#stop(handsOver))
  }

  /**
   * Ends as a killed process does: connections break, and nobody takes over before. The disk is not
   * closed, and has to be cut off first: what the server still writes would else get there.
   */
  kill(): Promise<void> {
    return (this.#ending ??= this.#kill())
  }

  /** The end of a server whose disk has failed: waits for nothing that may never be written. */
  abandon(): Promise<void> {
    return (this.#ending ??= this.#abandon())
  }

  async #stop(handsOver: boolean): Promise<void> {
    const hasHeir = handsOver && (await this.server.handOver())
    this.server.endStreams()
    await this.#closeSockets(DRAIN_LIMIT_MS)
    // Another leader that stops may have chosen this member meanwhile.
    if (hasHeir) await this.server.handOver()
    await this.server.stop()
  }

  async #kill(): Promise<void> {
    void this.server.stop()
    this.server.endStreams()
    await this.#closeSockets(0)
  }

  async #abandon(): Promise<void> {
    await this.#closeSockets(0)
    await abandon(this.server, this.#storage)
  }

  async #closeSockets(graceMs: number): Promise<void> {
    await Promise.all([this.#sockets.close(graceMs), this.#dns?.close()])
  }
}
