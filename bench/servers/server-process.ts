/**
 * A server or cluster member under measurement: a process on random loopback ports, with a fresh
 * data directory on a real disk. Linux reports its resource usage.
 */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import path from 'node:path'
import { Child, withTimeout } from '../../test/support/processes/child-process.ts'
import { freePort } from '../../test/support/processes/free-port.ts'
import { memberFlags } from '../../test/support/processes/member-flags.ts'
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
  /** Stops it, by force if it takes too long, and removes its data. */
  stop(): Promise<void>
}

/** A member's name, ports and data directory, which stay the same across restarts. */
export interface Place {
  readonly name: string
  readonly dataDir: string
  readonly port: number
  readonly peerPort: number
  /** If set, the other members connect to this port, which leads to `peerPort`. */
  readonly relayPort?: number
}

export interface Usage {
  readonly cpuSeconds: number
  readonly rssBytes: number
}

const readyText = /ready to serve client requests/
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
  readonly #target: Target
  readonly #place: Place
  readonly #flags: readonly string[]
  #child: Child
  #earlierLog = ''
  /** Kills the server when this process exits. */
  readonly #onExit = (): void => {
    this.#child.signal('SIGKILL')
    rmSync(this.#place.dataDir, { recursive: true, force: true })
  }

  /** Starts one of `members` processes that form a cluster; it is not ready yet. */
  constructor(target: Target, place: Place, members: readonly Place[]) {
    this.#target = target
    this.#place = place
    this.port = place.port
    this.#flags = flags(place, members, target)
    this.#child = this.#spawn()
    process.on('exit', this.#onExit)
  }

  /** Starts a cluster of one in a fresh folder below `parentDir`; resolves when it is ready. */
  static async start(target: Target, parentDir: string): Promise<ServerProcess> {
    const place = await newPlace('bench', parentDir)
    const server = new ServerProcess(target, place, [place])
    await server.ready()
    return server
  }

  /** The folder that holds everything it writes. */
  get dataDir(): string {
    return this.#place.dataDir
  }

  get endpoints(): readonly Endpoint[] {
    const { certificate } = this.#target
    const tls = certificate === undefined ? {} : { certificate: certificate.text }
    return [{ host: this.host, port: this.port, ...tls }]
  }

  get pid(): number {
    return this.#child.pid
  }

  /** The end of its output. */
  get log(): string {
    return (this.#earlierLog + this.#child.output).slice(-keptLogBytes)
  }

  /** The exit code or signal, once the process has exited. */
  get exit(): number | string | undefined {
    return this.#child.exit
  }

  usage(): Usage {
    return readUsage(this.pid)
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#child.signal(signal)
  }

  /** Kills the process without waiting. The caller removes its data. */
  abandon(): void {
    process.off('exit', this.#onExit)
    this.#child.signal('SIGKILL')
  }

  /** Resolves when the process logs that it is ready. Stops the process if it never does. */
  async ready(): Promise<void> {
    try {
      await this.#child.waitForOutput(readyText, readyTimeoutMs)
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  async stop(): Promise<void> {
    await this.end('SIGTERM')
    process.off('exit', this.#onExit)
    rmSync(this.#place.dataDir, { recursive: true, force: true })
  }

  /** Stops the process, by force if it takes too long, and keeps its data for `restart`. */
  async end(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    if (this.exit !== undefined) return
    this.#child.signal(signal)
    if ((await withTimeout(this.#child.exited, stopTimeoutMs)) === 'timeout')
      await this.#child.kill9()
  }

  /** Restarts the stopped process on its data, and resolves when it is ready. */
  async restart(): Promise<void> {
    this.respawn()
    await this.ready()
  }

  /** Like `restart`, but does not wait. */
  respawn(): void {
    this.#earlierLog = this.log
    this.#child = this.#spawn()
  }

  #spawn(): Child {
    const [program, ...leading] = this.#target.command
    return new Child(program!, [...leading, ...this.#flags], { env: environment, keptReads: 100 })
  }
}

/** Free ports and a fresh folder below `parentDir`. */
export async function newPlace(name: string, parentDir: string): Promise<Place> {
  const [port, peerPort] = await Promise.all([freePort(), freePort()])
  return { name, port, peerPort, dataDir: mkdtempSync(path.join(parentDir, 'quorate-bench-')) }
}

/**
 * Every server gets the same flags: defaults, except for a quota that fits the benchmarks' data.
 */
function flags(
  place: Place,
  members: readonly Place[],
  { certificate, quotaBytes = 2 ** 35 }: Target,
): string[] {
  const url = (port: number): string => `${certificate ? 'https' : 'http'}://127.0.0.1:${port}`
  const peerUrl = ({ peerPort, relayPort = peerPort }: Place): string => url(relayPort)
  const dataDirectory = path.join(place.dataDir, 'data')
  const urls = { clientUrl: url(place.port), peerUrl: peerUrl(place) }
  return [
    ...memberFlags({ name: place.name, dataDirectory, ...urls }, url(place.peerPort)).flat(),
    `--initial-cluster=${members.map((member) => `${member.name}=${peerUrl(member)}`).join(',')}`,
    `--quota-backend-bytes=${quotaBytes}`,
    ...(certificate ? tlsFlags(certificate) : []),
  ]
}

function tlsFlags({ certFile, keyFile }: ServerCertificate): string[] {
  return [
    `--cert-file=${certFile}`,
    `--key-file=${keyFile}`,
    `--peer-cert-file=${certFile}`,
    `--peer-key-file=${keyFile}`,
    `--peer-trusted-ca-file=${certFile}`,
  ]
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
