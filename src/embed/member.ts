/**
 * One embedded server over its life: it may be killed, held still, emptied and started again, and
 * keeps its address and its disk.
 *
 *              start ─► serving ◄─► paused
 *                ▲        │ kill, wipe
 *                └── address held, disk kept
 */

import { NO_MEMBER, type MemberId } from '../raft/types.ts'
import { Addresses } from '../main/addresses.ts'
import type { Config } from '../config/config.ts'
import { openLog, type Log } from '../server/monitoring/logger.ts'
import { Pause } from '../main/pause.ts'
import { RunningServer } from '../main/running-server.ts'
import { realSurroundings, type Surroundings } from '../main/surroundings.ts'
import { FolderDisk, MemoryDisk, type Disk } from './disk.ts'
import { StartError } from './start-error.ts'
import type { World } from './world.ts'

export interface MemberSettings {
  readonly config: Config
  readonly warnings: readonly string[]
  readonly isInMemory: boolean
  /** It talks to the other members over TCP, which may run anywhere. */
  readonly hasPeerPort: boolean
  readonly isSilent: boolean
}

export class EmbeddedMember {
  /** Resolves with the reason when a write has failed. Nothing is served from then on. */
  readonly failed: Promise<Error>
  readonly #settings: MemberSettings
  readonly #world: World
  readonly #log: Log
  readonly #disk: Disk
  readonly #pause = new Pause()
  #onFailed: (error: Error) => void = () => undefined
  /** With the ports that were bound, once it has started. */
  #config: Config
  #id: MemberId = NO_MEMBER
  #starting: { readonly abort: AbortController; readonly started: Promise<void> } | undefined
  #running: RunningServer | undefined
  /** Its address, while nothing runs there. */
  #held: Addresses | undefined

  constructor(settings: MemberSettings, world: World) {
    const { config, isInMemory, hasPeerPort } = settings
    this.#settings = settings
    this.#world = world
    this.#config = hasPeerPort ? config : { ...config, listenPeerUrls: [] }
    this.#log = openLogOf(settings)
    for (const warning of settings.warnings) this.#log.logger('server').warn(warning)
    this.#disk = isInMemory ? new MemoryDisk() : new FolderDisk(config, this.#log)
    this.failed = new Promise((resolve) => (this.#onFailed = resolve))
  }

  get name(): string {
    return this.#config.name
  }

  /** Known from the first start on. */
  get id(): MemberId {
    return this.#id
  }

  get endpoints(): string[] {
    return this.#config.advertiseClientUrls.map(({ href }) => href)
  }

  /** It runs and is not held still. */
  get isAwake(): boolean {
    return this.#running !== undefined && !this.#pause.isOn
  }

  /** The member that leads by its own account. */
  get leader(): MemberId {
    return this.#running?.server.leadership.leader ?? NO_MEMBER
  }

  get hasExpiredLeases(): boolean {
    return this.#running?.server.hasExpiredLeases ?? false
  }

  /** Heartbeats that it has worked through. */
  get ticks(): number {
    return this.#pause.ticks
  }

  /** Resolves when it serves; rejects with a StartError. */
  start(): Promise<void> {
    if (this.#running !== undefined) return Promise.resolve()
    if (this.#starting === undefined) {
      const abort = new AbortController()
      const started = this.#start(abort.signal).finally(() => (this.#starting = undefined))
      this.#starting = { abort, started }
    }
    return this.#starting.started
  }

  /** `handsOver`: others go on, and one of them should lead. */
  async stop(handsOver: boolean): Promise<void> {
    await this.#giveUpStart()
    const running = this.#takeRunning()
    this.#pause.end()
    await running?.stop(handsOver)
    await this.#freeAddress()
  }

  /** As by SIGKILL. */
  async kill(): Promise<void> {
    await this.#giveUpStart()
    const running = this.#takeRunning()
    if (running === undefined) return
    // A folder cannot be cut off from a process that goes on: there it is closed.
    await (this.#disk.crash() ? running.kill() : running.stop(false))
    this.#pause.end()
    await this.#holdAddress()
  }

  /** Stops it and forgets all it had. */
  async wipe(): Promise<void> {
    await this.stop(false)
    await this.#holdAddress()
    await this.#disk.wipe()
  }

  /** As by SIGSTOP. */
  pause(): void {
    if (this.#running !== undefined) this.#pause.begin()
  }

  /** As by SIGCONT. */
  resume(): void {
    this.#pause.end()
  }

  async #start(signal: AbortSignal): Promise<void> {
    await this.#freeAddress()
    const ends = {
      onFatal: (error: Error) => this.#onFatal(error),
      onRemoved: () => void this.stop(false),
      signal,
    }
    const surroundings = this.#surroundings()
    const started = await RunningServer.start(this.#config, this.#log, ends, surroundings)
    if (!started.ok) throw new StartError(started.code, started.message)
    this.#running = started.server
    this.#config = started.server.config
    this.#id = started.server.server.leadership.memberId
  }

  #takeRunning(): RunningServer | undefined {
    const running = this.#running
    this.#running = undefined
    this.#world.leave(this.#config.initialAdvertisePeerUrls)
    return running
  }

  async #giveUpStart(): Promise<void> {
    this.#starting?.abort.abort()
    await this.#starting?.started.catch(() => undefined)
  }

  /** So that nobody else gets it until the next start. */
  async #holdAddress(): Promise<void> {
    const taken = await Addresses.take(this.#config)
    // If somebody was faster, that start will say so.
    if (taken.ok) this.#held = taken.addresses
  }

  async #freeAddress(): Promise<void> {
    const held = this.#held
    this.#held = undefined
    await held?.release()
  }

  #onFatal(error: Error): void {
    void this.#takeRunning()?.abandon()
    this.#onFailed(error)
  }

  #surroundings(): Surroundings {
    const { isInMemory, hasPeerPort } = this.#settings
    const world = this.#world
    const own = {
      ...realSurroundings(this.#config, this.#log),
      ageClock: world.ageClock,
      ownsProcess: false,
      keepsAlive: !isInMemory,
      pause: this.#pause,
      openStorage: (onFatal: (error: Error) => void) => this.#disk.open(onFatal),
    }
    if (hasPeerPort) return own
    return {
      ...own,
      newcomers: undefined,
      query: world.query,
      openTransport: async (local) => ({ ok: true, transport: world.join(local, this.#pause) }),
    }
  }
}

function openLogOf({ config, isSilent }: MemberSettings): Log {
  const opened = openLog({
    level: isSilent ? 'fatal' : config.logLevel,
    format: config.logFormat,
    outputs: isSilent ? [] : config.logOutputs,
    rotation: config.logRotation,
    isTerminal: (stream) => process[stream].isTTY,
    noColor: (process.env['NO_COLOR'] ?? '') !== '',
  })
  if (!opened.ok) throw new StartError('ERR_LOG', opened.message)
  return opened.log
}
