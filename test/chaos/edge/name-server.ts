/**
 * A DNS server on loopback. A wrapped process gets a mount namespace in which this is its only name
 * server, so its lookups take the real path, through `getaddrinfo` on libuv's pool.
 */

import { spawnSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { createSocket, type RemoteInfo } from 'node:dgram'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as elapse } from 'node:timers/promises'
import dns from 'dns-packet'
import type { Command, Requirement } from '../ports.ts'

const DNS_PORT = 53
const NO_SUCH_NAME = 3
const FILES = ['resolv.conf', 'nsswitch.conf']

export const needsMountNamespace: Requirement = () =>
  spawnSync('unshare', ['--mount', 'true']).status === 0
    ? undefined
    : 'needs root and unshare for a mount namespace'

export class NameServer {
  /** The IPv4 addresses of each name. */
  readonly records = new Map<string, readonly string[]>()
  delayMs = 0
  readonly #socket = createSocket('udp4', (query, from) => void this.#answer(query, from))
  readonly #folder: string
  #isClosed = false

  private constructor(folder: string) {
    this.#folder = folder
  }

  static async start(folder: string): Promise<NameServer> {
    const server = new NameServer(folder)
    // The port is fixed, so parallel runs differ in the address.
    const address = `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}`
    await once(server.#socket.bind(DNS_PORT, address), 'listening')
    writeFileSync(join(folder, 'resolv.conf'), `nameserver ${address}\noptions timeout:30\n`)
    writeFileSync(join(folder, 'nsswitch.conf'), 'hosts: files dns\n')
    return server
  }

  wrap(command: Command): Command {
    const mounts = FILES.map((file) => `mount --bind "$0/${file}" /etc/${file}`)
    const script = [...mounts, 'exec "$@"'].join(' && ')
    return ['unshare', '--mount', 'sh', '-c', script, this.#folder, ...command]
  }

  close(): void {
    this.#isClosed = true
    this.#socket.close()
  }

  async #answer(query: Buffer, { address, port }: RemoteInfo): Promise<void> {
    const { id, questions = [] } = dns.decode(query)
    const { name = '', type } = questions[0] ?? {}
    await elapse(this.delayMs)
    const known = this.records.get(name)
    const addresses = type === 'A' ? (known ?? []) : []
    const answers = addresses.map((data) => ({ type: 'A' as const, name, data }))
    const flags = dns.RECURSION_AVAILABLE | (known === undefined ? NO_SUCH_NAME : 0)
    const response = dns.encode({ type: 'response', id, flags, questions, answers })
    if (!this.#isClosed) this.#socket.send(response, port, address)
  }
}
