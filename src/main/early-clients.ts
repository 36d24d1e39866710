/**
 * Holds the clients that connect before the member is loaded, because scripts call as soon as the
 * port is open. A long load ends the wait, so that clients try another member.
 */

import type { Socket } from 'node:net'
import { addressOf } from '../base/address.ts'
import { isSecure, type ServerUrl } from '../config/server-url.ts'
import { isProbe, type StartupProbes } from './startup-probes.ts'

/** Counts from the start, not for each connection, because probes over TLS have to wait too. */
const HOLD_MS = 5000

interface HeldClient {
  readonly url: ServerUrl
  readonly peek: (bytes: Buffer) => void
}

export class EarlyClients {
  readonly #probes: Pick<StartupProbes, 'accept'>
  readonly #held = new Map<Socket, HeldClient>()
  readonly #timer = setTimeout(() => this.end(), HOLD_MS).unref()
  #heldMax: number

  /** `probes` gets every connection that is not held, or no longer. */
  constructor(probes: Pick<StartupProbes, 'accept'>, heldMax: number) {
    this.#probes = probes
    this.#heldMax = heldMax
  }

  accept(socket: Socket, url: ServerUrl): void {
    if (this.#held.size >= this.#heldMax) return this.#probes.accept(socket, url)
    const peek = (bytes: Buffer): void => {
      socket.pause().unshift(bytes)
      if (isProbe(bytes)) this.#probes.accept(this.#release(socket), url)
    }
    this.#held.set(socket, { url, peek })
    socket.on('error', () => undefined).once('close', () => this.#held.delete(socket))
    if (!isSecure(url)) socket.once('data', peek)
  }

  /** Returns the connections to the URL's address, with all their bytes unread. */
  take(url: ServerUrl): Socket[] {
    return [...this.#held]
      .filter(([, held]) => addressOf(held.url) === addressOf(url))
      .map(([socket]) => this.#release(socket))
  }

  end(): void {
    clearTimeout(this.#timer)
    this.#heldMax = 0
    for (const [socket, { url }] of this.#held) this.#probes.accept(this.#release(socket), url)
  }

  #release(socket: Socket): Socket {
    const held = this.#held.get(socket)
    this.#held.delete(socket)
    return held === undefined ? socket : socket.pause().off('data', held.peek)
  }
}
