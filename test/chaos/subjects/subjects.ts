/** Starts the subjects of a run, all from the same build as the server under test. */

import { dirname, extname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { buildSync } from 'esbuild'
import { Child } from '../../support/processes/child-process.ts'
import { serverArguments, type TestBed } from '../../support/processes/test-bed.ts'
import { serverCommand } from '../../support/programs/programs.ts'
import type { Command } from '../ports.ts'
import type { ProgramOptions, ProgramSettings } from './client-program.ts'
import { startCommand } from './command-start.ts'
import { Subject, type SubjectKind } from './subject.ts'
import { SUBJECT_PREFIX } from './subject-writes.ts'

export interface SubjectsOptions {
  readonly bed: TestBed
  /** URLs, separated by commas. */
  readonly endpoints: string
  readonly tlsFiles: ProgramSettings['tlsFiles']
  readonly wrap: (command: Command) => Command
}

const POLL_MS = 500
const METRICS_TIMEOUT_MS = 5000
/** The load writes this key many times a second. */
const BUSY_KEY = 'k0'
const LOCK_PREFIX = `${SUBJECT_PREFIX}lock-`
/** Longer than any fault, so the holder has no reason to give up. */
const LOCK_TTL_SECONDS = '600'

export class Subjects {
  readonly all: Subject[] = []
  readonly #options: SubjectsOptions
  readonly #poller = setInterval(() => this.all.forEach((one) => void one.poll()), POLL_MS)

  constructor(options: SubjectsOptions) {
    this.#options = options
  }

  get active(): Subject[] {
    return this.all.filter(({ isActive }) => isActive)
  }

  /** The highest revision that may be compacted without breaking a subject's watch. */
  get compactable(): number {
    return Math.min(...this.all.map(({ compactable }) => compactable))
  }

  named(name: string): Subject {
    const subject = this.all.find((one) => one.name === name)
    if (subject === undefined) throw new Error(`${name} is not a subject of this run`)
    return subject
  }

  /** Starts one subject of each kind. The load must run, so that the watch has events to print. */
  async start(): Promise<void> {
    await Promise.all([
      this.#startWatch(),
      this.#startStandby(),
      this.#startLock(),
      this.startProgram('the program'),
    ])
  }

  /** Resolves when the program handles SIGTERM. */
  async startProgram(name: string, options: ProgramOptions = {}): Promise<Subject> {
    const { bed, endpoints, tlsFiles } = this.#options
    const [, server = ''] = serverCommand()
    const library = pathToFileURL(join(dirname(server), '..', 'client.mjs')).href
    const prefix = `${SUBJECT_PREFIX}${name}/`
    const settings: ProgramSettings = { ...options, library, endpoints, tlsFiles, prefix }
    const child = this.#spawn([process.execPath, compileProgram(bed), JSON.stringify(settings)])
    const revision = (): number => lastNumber(child, /^revision (\d+)/gm)
    const subject = this.#add(name, child, { revision, isWatching: true })
    await child.waitForOutput(/^started/)
    return subject
  }

  /** Runs `quorate snapshot save`, and throws if it fails. */
  async saveSnapshot(endpoint: string): Promise<void> {
    const file = join(this.#options.bed.temporaryDirectory(), 'snapshot.db')
    await succeeded(this.#command(['snapshot', 'save', '--allow-stale', file], endpoint))
  }

  close(): void {
    clearInterval(this.#poller)
  }

  async #startWatch(): Promise<void> {
    const child = await startCommand(
      () => this.#command(['watch', BUSY_KEY, '--write-out=json']),
      /"mod_revision"/,
    )
    const revision = (): number => lastNumber(child, /"mod_revision":(\d+)/g)
    this.#add('the watch', child, { revision, isWatching: true, exits: ['SIGTERM'] })
  }

  /** A holder shows no progress, so a second, short command stands in for it when it is asked. */
  async #startLock(): Promise<void> {
    let locks = 0
    // A command that fails may leave its lock behind, so each takes a new one.
    const lock = (...rest: string[]): string[] => ['lock', `${LOCK_PREFIX}${locks++}`, ...rest]
    const isHeld = new RegExp(`^${LOCK_PREFIX}`, 'm')
    const holder = await startCommand(() => this.#command(lock('--ttl', LOCK_TTL_SECONDS)), isHeld)
    const revision = async (): Promise<number> => {
      const child = this.#command(lock('--', 'printenv', 'ETCD_LOCK_REV'))
      await succeeded(child)
      return lastNumber(child, /^(\d+)$/gm)
    }
    // It exits with 1 if it cannot release the lock.
    this.#add('the lock', holder, { revision, isWatching: false, exits: [0, 1] })
  }

  async #startStandby(): Promise<void> {
    const { bed, endpoints } = this.#options
    const { args, clientUrl } = await serverArguments(join(bed.temporaryDirectory(), 'standby'))
    const source = [
      '--standby-of',
      endpoints,
      '--standby-allow-open',
      ...this.#tlsFlags('--standby-'),
    ]
    const child = this.#spawn([...serverCommand(), ...args, ...source])
    const revision = async (): Promise<number> => {
      const signal = AbortSignal.timeout(METRICS_TIMEOUT_MS)
      const metrics = await (await fetch(`${clientUrl}/metrics`, { signal })).text()
      return Number(/^etcd_debugging_mvcc_current_revision (\S+)/m.exec(metrics)?.[1] ?? 0)
    }
    this.#add('the standby', child, { revision, isWatching: true })
  }

  #add(name: string, child: Child, kind: SubjectKind): Subject {
    const subject = new Subject(name, child, kind)
    this.all.push(subject)
    return subject
  }

  #command(args: readonly string[], endpoints = this.#options.endpoints): Child {
    const [node, server = ''] = serverCommand()
    const connection = ['--endpoints', endpoints, ...this.#tlsFlags('--')]
    return this.#spawn([node, server, ...connection, ...args])
  }

  #tlsFlags(prefix: string): string[] {
    if (this.#options.tlsFiles === undefined) return []
    const { ca, cert, key } = this.#options.tlsFiles
    return [`${prefix}cacert`, ca, `${prefix}cert`, cert, `${prefix}key`, key]
  }

  #spawn(command: Command): Child {
    const { bed, wrap } = this.#options
    const [program, ...args] = wrap(command)
    return bed.track(new Child(program, args))
  }
}

/** Node 20 does not run TypeScript. This file is TypeScript under vitest, and else compiled. */
function compileProgram(bed: TestBed): string {
  const here = fileURLToPath(import.meta.url)
  const source = join(dirname(here), `client-program${extname(here)}`)
  const outfile = join(bed.temporaryDirectory(), 'program.mjs')
  buildSync({ entryPoints: [source], outfile, format: 'esm' })
  return outfile
}

async function succeeded(child: Child): Promise<void> {
  if ((await child.exited).code !== 0) throw new Error(child.stderr.trim())
}

function lastNumber({ stdout }: Child, pattern: RegExp): number {
  const tail = stdout.subarray(-4096).toString()
  return Number([...tail.matchAll(pattern)].at(-1)?.[1] ?? 0)
}
