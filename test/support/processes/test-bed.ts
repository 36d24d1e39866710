/**
 * Owns a test file's temporary folders and server processes. Create one per file and call `cleanUp`
 * in `afterAll`.
 *
 *     const bed = new TestBed()
 *     afterAll(() => bed.cleanUp())
 *     const node = await bed.startQuorate({ args: ['--quota-backend-bytes', '1000000'] })
 */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PATIENT_TIMEOUTS } from '../patience.ts'
import { Child } from './child-process.ts'
import type { ExitResult, SpawnOptions } from './child-process.ts'
import { ProcessCluster, type ClusterOptions } from './cluster.ts'
import { freePort } from './free-port.ts'
import { LAUNCHER_SETTINGS } from './launcher-settings.ts'
import { memberFlags } from './member-flags.ts'
import type { Program } from '../programs/programs.ts'
import { serverCommand } from '../programs/programs.ts'

export const READY = /ready to serve client requests/

export interface StartOptions {
  /** Added after the default arguments; a flag given here replaces the default of that name. */
  readonly args?: readonly string[]
  /** Replaces the launcher's settings, so that the server starts as `node dist/server` does. */
  readonly env?: Readonly<Record<string, string>>
  /** A new temporary folder when absent. */
  readonly dataDirectory?: string
  /** The path of the Node binary, if not the one that runs the tests. */
  readonly node?: string
  /** The entry point of another build. */
  readonly program?: string
}

export interface RunningServer {
  readonly child: Child
  readonly dataDirectory: string
  /** host:port of the client listener. */
  readonly endpoint: string
  readonly clientUrl: string
  readonly peerUrl: string
  stop(timeoutMs?: number): Promise<ExitResult>
  kill9(): Promise<ExitResult>
}

export class TestBed {
  readonly #parent: string
  readonly #folders: string[] = []
  readonly #children = new Set<Child>()
  readonly #onExit = (): void => {
    for (const child of this.#children) child.signal('SIGKILL')
  }

  /** The temporary folders are made in `parent`. */
  constructor(parent = tmpdir()) {
    this.#parent = parent
    process.once('exit', this.#onExit)
  }

  temporaryDirectory(): string {
    const folder = mkdtempSync(join(this.#parent, 'quorate-test-'))
    this.#folders.push(folder)
    return folder
  }

  /**
   * Starts a single member with the default name, peer URL and token on free ports, and waits until
   * it is ready.
   */
  async startQuorate(options: StartOptions = {}): Promise<RunningServer> {
    const [node, ...entry] = serverCommand()
    const program = options.program === undefined ? entry : [options.program]
    return await this.#startServer([options.node ?? node, ...program], options)
  }

  async startEtcd(program: Program, options: StartOptions = {}): Promise<RunningServer> {
    return await this.#startServer([program.path], options)
  }

  /** Starts three members of Quorate, unless the options say otherwise, and waits for a leader. */
  startCluster(options: ClusterOptions = {}): Promise<ProcessCluster> {
    return ProcessCluster.start(this, options)
  }

  /** Starts the program under test with these arguments, and does not wait for it. */
  spawnQuorate(args: readonly string[], options?: SpawnOptions): Child {
    const [program, ...first] = serverCommand()
    return this.track(new Child(program, [...first, ...args], options))
  }

  /** Runs a command, or a server that must fail to start, until it exits. */
  async runQuorate(
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ): Promise<{ result: ExitResult; child: Child }> {
    const child = this.spawnQuorate(args, {
      env: { ...PATIENT_TIMEOUTS, ...env },
      cwd: this.temporaryDirectory(),
    })
    return { result: await child.waitForExit(), child }
  }

  /** Registers a process for cleanup. */
  track(child: Child): Child {
    this.#children.add(child)
    return child
  }

  async killAll(): Promise<void> {
    const running = [...this.#children].filter((child) => child.running)
    await Promise.all(running.map((child) => child.kill9().catch(() => undefined)))
  }

  async cleanUp(): Promise<void> {
    await this.killAll()
    process.removeListener('exit', this.#onExit)
    for (const folder of this.#folders)
      rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
  }

  async #startServer(
    command: readonly [string, ...string[]],
    options: StartOptions,
  ): Promise<RunningServer> {
    for (let attempt = 1; ; attempt++) {
      const dataDirectory = options.dataDirectory ?? join(this.temporaryDirectory(), 'data')
      const { args, endpoint, clientUrl, peerUrl } = await serverArguments(dataDirectory, options)
      const [program, ...first] = command
      const child = this.track(
        new Child(program, [...first, ...args], {
          env: options.env ?? LAUNCHER_SETTINGS,
          cwd: this.temporaryDirectory(),
        }),
      )
      try {
        await child.waitForOutput(READY)
      } catch (error) {
        await child.kill9().catch(() => undefined)
        const portTaken = /already in use|EADDRINUSE/.test(child.output)
        if (portTaken && attempt < 4) continue
        throw error
      }
      return {
        child,
        dataDirectory,
        endpoint,
        clientUrl,
        peerUrl,
        stop: async (timeoutMs) => await child.stop(timeoutMs),
        kill9: async () => await child.kill9(),
      }
    }
  }
}

/**
 * Returns the flags of a single default member on free ports. The caller's flags take precedence.
 */
export async function serverArguments(
  dataDirectory: string,
  options: Pick<StartOptions, 'args'> = {},
): Promise<{ args: string[]; endpoint: string; clientUrl: string; peerUrl: string }> {
  const given = options.args ?? []
  const endpoint = `127.0.0.1:${await freePort()}`
  const clientUrl = `http://${endpoint}`
  const peerUrl = `http://127.0.0.1:${await freePort()}`
  const defaults: readonly (readonly [string, string])[] = [
    ...memberFlags(
      { name: 'default', dataDirectory, clientUrl, peerUrl: 'http://localhost:2380' },
      peerUrl,
    ),
    ['--initial-cluster', 'default=http://localhost:2380'],
  ]
  const kept = defaults.filter(
    ([flag]) => !given.some((arg) => arg === flag || arg.startsWith(`${flag}=`)),
  )
  return { args: [...kept.flat(), ...given], endpoint, clientUrl, peerUrl }
}
