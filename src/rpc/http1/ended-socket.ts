/**
 * Wraps a half-closed socket together with its unread bytes. Node's own sockets do not allow
 * `unshift` after their end.
 */

import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { holderOf, setHolder } from '../account/socket-holders.ts'

type Done = (error?: Error | null) => void

export class EndedSocket extends Duplex {
  readonly remoteAddress: string | undefined
  readonly remotePort: number | undefined
  readonly encrypted: boolean
  readonly #socket: Socket

  constructor(socket: Socket, unread: Buffer) {
    super({ allowHalfOpen: true })
    this.#socket = socket
    this.remoteAddress = socket.remoteAddress
    this.remotePort = socket.remotePort
    this.encrypted = (socket as Partial<TLSSocket>).encrypted === true
    setHolder(this, holderOf(socket))
    this.push(unread)
    this.push(null)
    socket.once('close', () => this.destroy())
  }

  override _read(): void {}

  override _write(bytes: Buffer, _encoding: string, done: Done): void {
    this.#socket.write(bytes, done)
  }

  override _final(done: Done): void {
    this.#socket.end(done)
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#socket.destroy()
    done(error)
  }
}
