/** The network between the subjects and one member. */

import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import type { Undo } from '../ports.ts'
import { swallowConnects, type ListenAddress } from './black-hole.ts'

export class ClientRelay {
  readonly address: ListenAddress
  readonly #server = createServer({ noDelay: true }, (socket) => this.#relay(socket))
  readonly #memberPort: number
  /** Maps each socket to the one that gets its bytes. */
  readonly #sinks = new Map<Socket, Socket>()
  #isSilent = false

  private constructor(address: ListenAddress, memberPort: number) {
    this.address = address
    this.#memberPort = memberPort
  }

  static async start(address: ListenAddress, memberPort: number): Promise<ClientRelay> {
    const relay = new ClientRelay(address, memberPort)
    await once(relay.#server.listen(address), 'listening')
    return relay
  }

  /** Nothing arrives in either direction, not even a new connection or the end of an old one. */
  async blackHole(): Promise<Undo> {
    this.#isSilent = true
    for (const source of this.#sinks.keys()) source.unpipe()
    const listenAgain = await swallowConnects(this.#server, this.address)
    return async () => {
      this.#isSilent = false
      for (const [source, sink] of this.#sinks) {
        if (source.destroyed) this.#drop(source, sink)
        else source.pipe(sink)
      }
      await listenAgain()
    }
  }

  /** Closes all connections. In a black hole, the subjects would not notice. */
  cut(): void {
    if (!this.#isSilent) for (const [source, sink] of this.#sinks) this.#drop(source, sink)
  }

  close(): void {
    this.#server.close()
    for (const socket of this.#sinks.keys()) socket.destroy()
  }

  #relay(subject: Socket): void {
    const member = connect({ host: '127.0.0.1', port: this.#memberPort, noDelay: true })
    this.#forward(subject, member)
    this.#forward(member, subject)
  }

  #forward(source: Socket, sink: Socket): void {
    this.#sinks.set(source, sink)
    source.on('error', () => undefined)
    source.once('close', () => this.#isSilent || this.#drop(source, sink))
    source.pipe(sink)
  }

  #drop(source: Socket, sink: Socket): void {
    this.#sinks.delete(source)
    source.destroy()
    sink.destroySoon()
  }
}
