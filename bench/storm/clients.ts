/** Builds and runs the Go program in `go/`, which is both the bystander and the storms' clients. */

import { spawn } from 'node:child_process'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { createHash } from 'node:crypto'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { NEWEST_CLIENT } from '../../test/interop/go-modules.ts'
import { findGo, goCommand } from '../../test/support/programs/go.ts'
import type { Call, Summary, Work } from './figures.ts'

const SOURCES = join(process.cwd(), 'bench/storm/go')
const CACHE = join(process.cwd(), 'node_modules/.cache/storm-clients')
const FUSE = 'github.com/hanwen/go-fuse/v2 v2.12.1'
const GO_MOD = `module quorate.test/clients\n\ngo 1.22\n\nrequire ${NEWEST_CLIENT}\nrequire ${FUSE}\n`
const GO = { GO111MODULE: 'on', GOFLAGS: '-mod=mod -buildvcs=false' }
const BUILD_LIMIT_MS = 15 * 60_000
const KEPT_ERROR_CHARS = 2000
const POLL_MS = 10

/** A line of the program's output. */
type Event =
  | { readonly type: 'connected' }
  | { readonly type: 'ready' }
  | { readonly type: 'note'; readonly text: string }
  | ({ readonly type: 'write' } & Call)
  | ({ readonly type: 'probe' } & Call)
  | ({ readonly type: 'summary' } & Summary)
  | { readonly type: 'work'; readonly work: readonly Work[] }

type EventOf<Type> = Extract<Event, { readonly type: Type }>

/**
 * Returns the program's path, and builds it if its sources are new. Returns undefined without Go.
 */
export function builtClients(): string | undefined {
  const hash = createHash('sha256').update(GO_MOD)
  for (const name of readdirSync(SOURCES).sort()) hash.update(readFileSync(join(SOURCES, name)))
  const path = join(CACHE, hash.digest('hex').slice(0, 16))
  if (existsSync(path)) return path
  if (!findGo().ok) return undefined
  console.error("building the storm's clients with Go")
  mkdirSync(CACHE, { recursive: true })
  const folder = mkdtempSync(join(CACHE, 'build-'))
  try {
    cpSync(SOURCES, folder, { recursive: true })
    writeFileSync(join(folder, 'go.mod'), GO_MOD)
    goCommand(folder, ['build', '-o', 'clients', '.'], GO, BUILD_LIMIT_MS)
    renameSync(join(folder, 'clients'), path)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
  return path
}

export class Clients {
  readonly #child: ChildProcessWithoutNullStreams
  readonly #events: Event[] = []
  #errors = ''
  #isClosed = false

  constructor(program: string, args: readonly string[], threads: number) {
    this.#child = spawn(program, args, { env: { ...process.env, GOMAXPROCS: String(threads) } })
    createInterface(this.#child.stdout).on('line', (line) => {
      this.#events.push(JSON.parse(line) as Event)
    })
    const onError = (error: Buffer | Error): void => {
      this.#errors = (this.#errors + error.toString()).slice(0, KEPT_ERROR_CHARS)
    }
    this.#child.stderr.on('data', onError)
    this.#child.stdin.on('error', onError)
    this.#child.on('error', onError)
    this.#child.on('close', () => (this.#isClosed = true))
  }

  get pid(): number {
    return this.#child.pid!
  }

  all<Type extends Event['type']>(type: Type): EventOf<Type>[] {
    return this.#events.filter((event): event is EventOf<Type> => event.type === type)
  }

  /** Waits for the first event of a type. Rejects if the program exits or the time is up. */
  async first<Type extends Event['type']>(type: Type, limitMs: number): Promise<EventOf<Type>> {
    for (const endAt = performance.now() + limitMs; performance.now() < endAt;) {
      const [event] = this.all(type)
      if (event !== undefined) return event
      if (this.#isClosed) throw new Error(`the clients failed: ${this.#errors.trim()}`)
      await sleep(POLL_MS)
    }
    throw new Error(`the clients did not report "${type}" within ${limitMs / 1000} s`)
  }

  /** Starts the program's next step. */
  proceed(): void {
    this.#child.stdin.write('\n')
  }

  kill(): void {
    this.#child.kill('SIGKILL')
  }
}
