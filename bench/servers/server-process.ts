/** A member under measurement. Linux reports its resource usage. */

import { readFileSync } from 'node:fs'
import path from 'node:path'
import { withTimeout } from '../../test/support/processes/child-process.ts'
import type { ClusterMember } from '../../test/support/processes/cluster-member.ts'
import { READY } from '../../test/support/processes/test-bed.ts'
import type { ServerCertificate } from './certificate.ts'

/** A server program to compare. */
export interface Target {
  /** Shown in the tables, for example "etcd 3.4.23". */
  readonly label: string
  readonly kind: 'quorate' | 'etcd'
  /** Program and leading arguments. */
  readonly command: readonly string[]
  /** The server's own file: our entry point, or etcd's binary. */
  readonly entry: string
  /** If set, clients use TLS, and peers use mutual TLS. */
  readonly certificate?: ServerCertificate
  /** Defaults to 32 GiB. */
  readonly quotaBytes?: number
}

export interface Endpoint {
  readonly host: string
  readonly port: number
  /** The certificate to trust, if the server uses TLS. */
  readonly certificate?: string
  /** The token of a user who may read and write the benchmark's keys. */
  readonly token?: string
}

/** The system under measurement: one server or a cluster. */
export interface Server {
  /** One for each member, the leader's first. */
  readonly endpoints: readonly Endpoint[]
  usage(): Usage
}

export interface Usage {
  readonly cpuSeconds: number
  readonly rssBytes: number
}

const readyTimeoutMs = 30_000
const stopTimeoutMs = 20_000
/** Linux reports process times in these ticks on every common architecture (USER_HZ). */
const clockTicksPerSecond = 100
const keptLogBytes = 8192
/** Otherwise Node loads all the machine's certificates, which triples its startup time. */
export const environment = { ...process.env, NODE_EXTRA_CA_CERTS: undefined }

export class ServerProcess implements Server {
  readonly host = '127.0.0.1'
  readonly port: number
  readonly #member: ClusterMember

  constructor(member: ClusterMember) {
    this.#member = member
    this.port = Number(new URL(member.clientUrl).port)
  }

  /** The folder that holds everything it writes. */
  get dataDir(): string {
    return path.dirname(this.#member.dataDirectory)
  }

  get endpoints(): readonly Endpoint[] {
    const certificate = this.#member.certificates?.authority.cert
    const tls = certificate === undefined ? {} : { certificate }
    return [{ host: this.host, port: this.port, ...tls }]
  }

  get pid(): number {
    return this.#member.child.pid
  }

  /** The end of its output. */
  get log(): string {
    return this.#member.log.slice(-keptLogBytes)
  }

  /** The exit code or signal, once the process has exited. */
  get exit(): number | string | undefined {
    return this.#member.child.exit
  }

  usage(): Usage {
    return readUsage(this.pid)
  }

  async revision(): Promise<number> {
    return (await this.#member.status()).revision
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT' | 'SIGUSR2'): void {
    this.#member.child.signal(signal)
  }

  async waitForOutput(pattern: RegExp): Promise<RegExpExecArray> {
    await this.#member.waitForOutput(pattern)
    return pattern.exec(this.#member.child.output)!
  }

  /** Waits for the log line, because polling would add load and blur the time to serve. */
  async ready(): Promise<void> {
    await this.#member.waitForOutput(READY, readyTimeoutMs)
  }

  /** Stops the process, by force if it takes too long, and keeps its data for `restart`. */
  async end(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    if (!this.#member.isRunning) return
    const { child } = this.#member
    child.signal(signal)
    if ((await withTimeout(child.exited, stopTimeoutMs)) === 'timeout') await child.kill9()
  }

  /** Restarts the stopped process on its data, and resolves when it is ready. */
  async restart(): Promise<void> {
    await this.respawn()
    await this.ready()
  }

  /** Like `restart`, but does not wait until it is ready. */
  async respawn(): Promise<void> {
    await this.#member.exited()
    this.#member.relaunch()
  }
}

/** Returns RssAnon, which leaves out mapped files: the kernel can drop those. 0 after an exit. */
export function anonymousBytes(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'latin1')
  return Number(/^RssAnon:\s+(\d+) kB/m.exec(status)?.[1] ?? 0) * 1024
}

/** `PID/task/TID` gives the CPU time of one thread. */
export function readUsage(pid: number | string): Usage {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
  // The name in parentheses may hold spaces; utime and stime are fields 14 and 15 of the line.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const ticks = Number(fields[11]) + Number(fields[12])
  const rss = /^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))
  return {
    cpuSeconds: ticks / clockTicksPerSecond,
    rssBytes: Number(rss?.[1] ?? 0) * 1024,
  }
}
