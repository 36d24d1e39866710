/** Relays on loopback that delay all bytes in both directions, as the network between zones does. */

import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'

export class SlowLinks {
  readonly #delayMs: number
  readonly #servers: Server[] = []
  readonly #sockets = new Set<Socket>()

  constructor(delayMs: number) {
    this.#delayMs = delayMs
  }

  /** Returns a new port that leads to `port`. */
  async open(port: number): Promise<number> {
    const server = createServer({ noDelay: true }, (near) => {
      const far = connect({ host: '127.0.0.1', port, noDelay: true })
      this.#forward(near, far)
      this.#forward(far, near)
    })
    this.#servers.push(server)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return (server.address() as AddressInfo).port
  }

  close(): void {
    for (const server of this.#servers) server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  /** Timers of one duration fire in order, so the bytes stay in order, and the end comes last. */
  #forward(from: Socket, to: Socket): void {
    this.#sockets.add(from)
    from.on('data', (chunk) => setTimeout(() => to.write(chunk), this.#delayMs))
    from.on('error', () => undefined)
    from.on('close', () => {
      this.#sockets.delete(from)
      setTimeout(() => to.end(), this.#delayMs)
    })
  }
}
