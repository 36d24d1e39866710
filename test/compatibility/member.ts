/** Starts a member of either build, and runs that build's commands against it. */

import { PATIENT_TIMEOUTS } from '../support/patience.ts'
import { Child } from '../support/processes/child-process.ts'
import type { RunningServer, TestBed } from '../support/processes/test-bed.ts'
import type { Build } from './comparison.ts'

export interface Outcome {
  readonly exit: number | string | null
  /** One character for each byte. */
  readonly stdout: string
}

export class Member {
  readonly server: RunningServer
  /** The working directory of its commands. */
  readonly folder: string
  readonly #build: Build
  readonly #bed: TestBed

  private constructor(build: Build, bed: TestBed, server: RunningServer) {
    this.server = server
    this.folder = bed.temporaryDirectory()
    this.#build = build
    this.#bed = bed
  }

  static async start(build: Build, bed: TestBed, ...flags: string[]): Promise<Member> {
    const args = ['--bcrypt-cost=4', ...flags]
    return new Member(build, bed, await bed.startQuorate({ program: build.program, args }))
  }

  /** Calls the JSON API, and rejects unless the call succeeds. */
  async call(path: string, request: object): Promise<Record<string, unknown>> {
    const url = `${this.server.clientUrl}/v3/${path}`
    const response = await fetch(url, { method: 'POST', body: JSON.stringify(request) })
    if (!response.ok) throw new Error(`${path} failed: ${await response.text()}`)
    return (await response.json()) as Record<string, unknown>
  }

  /** The key and the value have one character for each byte. */
  async put(key: string, value: string, lease = 0): Promise<void> {
    await this.call('kv/put', { key: btoa(key), value: btoa(value), lease })
  }

  /** Runs a command with its output in a pipe. */
  run(args: readonly string[], stdin = ''): Promise<Outcome> {
    return this.#outcomeOf(this.#spawn(args, stdin))
  }

  /** Runs a command that does not end by itself, and interrupts it once it has printed `end`. */
  async runUntil(args: readonly string[], end: RegExp): Promise<Outcome> {
    const child = this.#spawn(args, '')
    await child.waitForOutput(end)
    await child.stop()
    return this.#outcomeOf(child)
  }

  #spawn(args: readonly string[], stdin: string): Child {
    const env = { ...PATIENT_TIMEOUTS, ETCDCTL_ENDPOINTS: this.server.endpoint }
    const options = { env, cwd: this.folder, stdin }
    return this.#bed.track(new Child(process.execPath, [this.#build.program, ...args], options))
  }

  async #outcomeOf(child: Child): Promise<Outcome> {
    const { code, signal } = await child.waitForExit()
    const stdout = child.stdout.toString('latin1').replaceAll(this.server.endpoint, 'ENDPOINT')
    return { exit: code ?? signal, stdout }
  }
}

/** A command that fails without any output has refused its input. */
export function isRefusal({ exit, stdout }: Outcome): boolean {
  return exit !== 0 && stdout === ''
}

/** Splits output into lines, and parses those that are JSON, so that they may gain fields. */
export function linesOf(stdout: string): unknown[] {
  return stdout.split('\n').map((line): unknown => {
    try {
      // Ids are too large for a double.
      const text = Buffer.from(line, 'latin1')
        .toString()
        .replaceAll(/(?<=":)\d{16,}/g, '"$&"')
      return /^[[{]/.test(line) ? JSON.parse(text) : line
    } catch {
      return line
    }
  })
}
