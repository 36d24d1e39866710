/**
 * A TCP relay on loopback that counts its connections, and that a test can cut, freeze or slow
 * down.
 */

import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import type { Writable } from 'node:stream'
import type { SlowLink } from './slow-link.ts'

export class TcpRelay {
  readonly server = createServer({ noDelay: true }, (socket) => this.#relay(socket))
  /** Maps each socket to the one that gets its bytes. */
  readonly #sinks = new Map<Socket, Writable>()
  #link: SlowLink | undefined
  #listensAt = { host: '', port: 0 }
  #targetPort: () => number
  #connections = 0
  #state: 'open' | 'cut' | 'frozen' = 'open'

  private constructor(targetPort: () => number) {
    this.#targetPort = targetPort
  }

  /** `target` is a URL on 127.0.0.1, or returns a port there for each new connection. */
  static async start(
    target: string | (() => number),
    at = { host: '127.0.0.1', port: 0 },
  ): Promise<TcpRelay> {
    const relay = new TcpRelay(typeof target === 'string' ? () => portOf(target) : target)
    await once(relay.server.listen(at), 'listening')
    relay.#listensAt = { host: at.host, port: (relay.server.address() as AddressInfo).port }
    return relay
  }

  static async through(link: SlowLink, targetPort: number): Promise<TcpRelay> {
    const relay = await TcpRelay.start(() => targetPort)
    relay.#link = link
    return relay
  }

  get listensAt(): { readonly host: string; readonly port: number } {
    return this.#listensAt
  }

  get address(): string {
    return `${this.#listensAt.host}:${this.#listensAt.port}`
  }

  /** The number of connections accepted so far. */
  get connections(): number {
    return this.#connections
  }

  get openCount(): number {
    return this.#sinks.size / 2
  }

  /** Closes all connections, and sends new ones to another target, as a load balancer does. */
  redirect(target: string): void {
    this.#targetPort = () => portOf(target)
    this.#closeAll()
  }

  /** Closes all connections, unless the relay is frozen. */
  hangUp(): void {
    if (this.#state !== 'frozen') this.#closeAll()
  }

  /** Closes all connections, and each new one. */
  cut(): void {
    this.#state = 'cut'
    this.#closeAll()
  }

  /**
   * Keeps connections open and accepts new ones, but passes nothing on, as a stopped process does.
   */
  freeze(): void {
    this.#state = 'frozen'
    for (const source of this.#sinks.keys()) source.unpipe()
  }

  /** Undoes `cut` and `freeze`. */
  heal(): void {
    if (this.#state === 'open') return
    this.#state = 'open'
    for (const [source, sink] of this.#sinks) {
      if (source.destroyed) this.#passClose(source, sink)
      else source.pipe(sink)
    }
  }

  close(): void {
    this.server.close()
    this.#closeAll()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  #relay(client: Socket): void {
    this.#connections++
    if (this.#state === 'cut') return void client.destroy()
    const server = connect({ port: this.#targetPort(), host: '127.0.0.1', noDelay: true })
    this.#forward(client, this.#link?.into(server, 'there') ?? server)
    this.#forward(server, this.#link?.into(client, 'back') ?? client)
  }

  #forward(source: Socket, sink: Writable): void {
    this.#sinks.set(source, sink)
    source.on('error', () => undefined)
    source.once('close', () => this.#state === 'frozen' || this.#passClose(source, sink))
    if (this.#state === 'open') source.pipe(sink)
  }

  /** Only an orderly close waits for the bytes in flight. */
  #passClose(source: Socket, sink: Writable): void {
    this.#sinks.delete(source)
    if (source.errored) sink.destroy()
    else sink.end(() => sink.destroy())
  }

  #closeAll(): void {
    for (const socket of this.#sinks.keys()) socket.destroy()
    this.#sinks.clear()
  }
}

function portOf(url: string): number {
  return Number(new URL(url).port)
}
