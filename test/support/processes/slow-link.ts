/** Gives the connections of a `TcpRelay` a delay, or a shared rate, in each direction. */

import type { Socket } from 'node:net'
import { Writable } from 'node:stream'

/** Idle time counts for this long, which makes up for late timers. */
const BURST_MS = 20

export class SlowLink {
  bytesPerSecond = Infinity
  /** A shorter delay reorders the bytes in flight, so close the connections after such a change. */
  delayMs: number
  readonly #freeAtMs = { there: 0, back: 0 }

  constructor(delayMs = 0) {
    this.delayMs = delayMs
  }

  /** Timers of one duration fire in order, so the bytes stay in order, and the end comes last. */
  into(socket: Socket, direction: 'there' | 'back'): Writable {
    const write = (piece: Buffer, _encoding: string, done: () => void): void => {
      const startMs = Math.max(this.#freeAtMs[direction], performance.now() - BURST_MS)
      const freeAtMs = startMs + (1000 * piece.length) / this.bytesPerSecond
      this.#freeAtMs[direction] = freeAtMs
      const takeNext = () => after(freeAtMs - performance.now(), done)
      if (this.delayMs === 0) return void socket.write(piece, takeNext)
      after(this.delayMs, () => socket.write(piece))
      takeNext()
    }
    const close = () => after(this.delayMs, () => socket.destroySoon())
    return new Writable({ write, highWaterMark: 0 }).once('close', close)
  }
}

function after(ms: number, act: () => void): void {
  if (ms > 0) setTimeout(act, ms)
  else act()
}
