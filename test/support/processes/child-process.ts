/**
 * A process under test. Its output is collected, every wait for its exit is bounded, and it is
 * signaled only by its own pid.
 *
 * While it runs, output is exposed in whole lines, so a test can parse whatever it has waited for.
 * To wait for a multi-line record, match its last line.
 */

import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { PATIENCE_MS } from '../patience.ts'

export interface ExitResult {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  /** Milliseconds until the exit, from the start of the process or from the signal of `stop`. */
  readonly tookMs: number
}

export interface SpawnOptions {
  readonly env?: Readonly<NodeJS.ProcessEnv>
  readonly cwd?: string
  readonly stdin?: string | Buffer
  /** Keeps standard input open after `stdin` is written, for `write`. */
  readonly holdsStdin?: boolean
  /** Keeps only about this many of the latest reads of its output, for a process that runs long. */
  readonly keptReads?: number
}

const NEWLINE = 10

/** Returns the environment without ETCD_ and ETCDCTL_ variables, which would set flags. */
export function cleanEnvironment(extra: Readonly<NodeJS.ProcessEnv> = {}): NodeJS.ProcessEnv {
  const env: NodeJS.ProcessEnv = {}
  for (const [name, value] of Object.entries(process.env)) {
    if (!/^(ETCD|ETCDCTL|QUORATE)_/.test(name)) env[name] = value
  }
  return { ...env, ...extra }
}

export class Child {
  readonly command: string
  readonly #process: ChildProcess
  readonly #stdout: Buffer[] = []
  readonly #stderr: Buffer[] = []
  /** stdout and stderr, interleaved by line. */
  readonly #all: Buffer[] = []
  readonly #outputListeners = new Set<() => void>()
  readonly #startedAt: number
  readonly exited: Promise<ExitResult>
  #running = true

  constructor(program: string, args: readonly string[], options: SpawnOptions = {}) {
    this.command = [program, ...args].join(' ')
    this.#startedAt = performance.now()
    const stdin = options.stdin === undefined ? 'ignore' : 'pipe'
    this.#process = spawn(program, args, {
      stdio: [stdin, 'pipe', 'pipe'],
      env: cleanEnvironment(options.env),
      ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
    })
    this.#collect(this.#process.stdout, this.#stdout, options.keptReads)
    this.#collect(this.#process.stderr, this.#stderr, options.keptReads)
    if (options.stdin !== undefined) {
      this.#process.stdin?.on('error', () => undefined) // the process may end without reading
      if (options.holdsStdin === true) this.#process.stdin?.write(options.stdin)
      else this.#process.stdin?.end(options.stdin)
    }
    this.exited = new Promise((resolve, reject) => {
      this.#process.once('error', (error) => {
        this.#running = false
        reject(error)
      })
      this.#process.once('close', (code, signal) => {
        this.#running = false
        resolve({ code, signal, tookMs: performance.now() - this.#startedAt })
        for (const listener of this.#outputListeners) listener()
      })
    })
    this.exited.catch(() => undefined) // awaited later, or never
  }

  get pid(): number {
    const pid = this.#process.pid
    if (pid === undefined) throw new Error(`${this.command} did not start`)
    return pid
  }

  /** The exit code or signal, once the process has exited. Output may still arrive. */
  get exit(): number | string | undefined {
    return this.#process.exitCode ?? this.#process.signalCode ?? undefined
  }

  get running(): boolean {
    return this.#running
  }

  /** stdout and stderr, interleaved by line. */
  get output(): string {
    return Buffer.concat(this.#all).toString('utf8')
  }

  get stdout(): Buffer {
    return Buffer.concat(this.#stdout)
  }

  get stderr(): string {
    return Buffer.concat(this.#stderr).toString('utf8')
  }

  /** The last lines of the output, for error messages. */
  tail(lines = 25): string {
    return `--- ${this.command}\n${this.output.trimEnd().split('\n').slice(-lines).join('\n')}\n---`
  }

  write(text: string): void {
    this.#process.stdin?.write(text)
  }

  signal(name: NodeJS.Signals): void {
    if (this.#running) this.#process.kill(name)
  }

  /** Waits for the process to exit. Kills it and throws on timeout. */
  async waitForExit(timeoutMs = PATIENCE_MS): Promise<ExitResult> {
    const result = await withTimeout(this.exited, timeoutMs)
    if (result !== 'timeout') return result
    this.signal('SIGKILL')
    await this.exited
    throw new Error(`still running after ${timeoutMs} ms\n${this.tail()}`)
  }

  /** Sends SIGTERM and waits. Sends SIGKILL and throws if the process ignores it. */
  async stop(timeoutMs = PATIENCE_MS): Promise<ExitResult> {
    const sentAt = performance.now()
    this.signal('SIGTERM')
    const result = await this.waitForExit(timeoutMs)
    return { ...result, tookMs: performance.now() - sentAt }
  }

  async kill9(): Promise<ExitResult> {
    this.signal('SIGKILL')
    return await this.waitForExit()
  }

  /** Resolves once the output matches. Throws if the process exits or the time runs out first. */
  async waitForOutput(pattern: RegExp, timeoutMs = PATIENCE_MS): Promise<void> {
    const seen = new Promise<'seen' | 'ended'>((resolve) => {
      const check = (): void => {
        if (pattern.test(this.output)) resolve('seen')
        else if (!this.#running) resolve('ended')
        else return
        this.#outputListeners.delete(check)
      }
      this.#outputListeners.add(check)
      check()
    })
    const result = await withTimeout(seen, timeoutMs)
    if (result === 'seen') return
    throw new Error(`no ${String(pattern)} in the output (${result})\n${this.tail()}`)
  }

  #collect(stream: NodeJS.ReadableStream | null, into: Buffer[], keptReads = Infinity): void {
    const begun: Buffer[] = []
    const tell = (lines: readonly Buffer[]): void => {
      into.push(...lines)
      this.#all.push(...lines)
      for (const reads of [into, this.#all]) while (reads.length > keptReads) reads.shift()
      for (const listener of this.#outputListeners) listener()
    }
    stream?.on('data', (chunk: Buffer) => {
      const end = chunk.lastIndexOf(NEWLINE) + 1
      if (end > 0) tell([...begun.splice(0), chunk.subarray(0, end)])
      if (end < chunk.length) begun.push(chunk.subarray(end))
    })
    stream?.on('end', () => tell(begun))
  }
}

/** Returns `'timeout'` if the promise is still pending after the given time. */
export async function withTimeout<T>(
  promise: Promise<T>,
  timeoutMs: number,
): Promise<T | 'timeout'> {
  let timer: NodeJS.Timeout | undefined
  const timeout = new Promise<'timeout'>((resolve) => {
    timer = setTimeout(() => resolve('timeout'), timeoutMs)
  })
  try {
    return await Promise.race([promise, timeout])
  } finally {
    clearTimeout(timer)
  }
}
