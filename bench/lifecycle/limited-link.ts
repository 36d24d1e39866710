/** A relay on loopback whose connections share a limited rate to and from one port. */

import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'

/** Idle time counts for this long, which makes up for late timers. */
const BURST_MS = 20

export class LimitedLink {
  bytesPerSecond = Infinity
  readonly #server = createServer({ noDelay: true }, (socket) => this.#relay(socket))
  readonly #targetPort: number
  /** etcd sends entries as responses, so both directions are limited. */
  readonly #freeAtMs = { there: 0, back: 0 }

  constructor(targetPort: number) {
    this.#targetPort = targetPort
  }

  /** Returns the relay's port. */
  async listen(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return (this.#server.address() as AddressInfo).port
  }

  close(): void {
    this.#server.close()
  }

  #relay(client: Socket): void {
    const server = connect({ port: this.#targetPort, host: '127.0.0.1', noDelay: true })
    this.#forward(client, server, 'there')
    this.#forward(server, client, 'back')
  }

  #forward(from: Socket, to: Socket, direction: 'there' | 'back'): void {
    from.on('error', () => undefined)
    from.on('close', () => to.destroySoon())
    from.on('data', (piece: Buffer) => {
      const startMs = Math.max(this.#freeAtMs[direction], performance.now() - BURST_MS)
      const freeAtMs = startMs + (1000 * piece.length) / this.bytesPerSecond
      this.#freeAtMs[direction] = freeAtMs
      from.pause()
      to.write(piece, () => {
        const waitMs = freeAtMs - performance.now()
        if (waitMs > 0) setTimeout(() => from.resume(), waitMs)
        else from.resume()
      })
    })
  }
}
