/**
 * The leader's entries that a follower has no room for yet. To Raft they are still in transit, so
 * the leader's window fills and it stops sending, while heartbeats and votes pass.
 */

import { messageBytes } from '../../peer/message-codec.ts'
import type { MsgApp } from '../../raft/types.ts'

export class HeldAppends {
  readonly #bytesMax: number
  /** All have one term, and ascend by index. */
  #messages: MsgApp[] = []
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get isEmpty(): boolean {
    return this.#messages.length === 0
  }

  /** Drops the message at the bound. The leader sends its entries again, as after any loss. */
  add(message: MsgApp): void {
    this.dropBefore(message.term)
    if (message.term < (this.#messages[0]?.term ?? 0)) return
    // A leader repeats its probes and its empty messages at every heartbeat.
    while ((this.#messages.at(-1)?.index ?? -1) >= message.index) {
      this.#bytes -= messageBytes(this.#messages.pop() as MsgApp)
    }
    if (this.#bytes >= this.#bytesMax) return
    this.#messages.push(message)
    this.#bytes += messageBytes(message)
  }

  /** Drops the messages of an earlier term. */
  dropBefore(term: number): void {
    if ((this.#messages[0]?.term ?? term) >= term) return
    this.#messages = []
    this.#bytes = 0
  }

  /** Takes the oldest messages until they reach `room` bytes. */
  take(room: number): MsgApp[] {
    let count = 0
    let bytes = 0
    for (const message of this.#messages) {
      if (bytes >= room) break
      bytes += messageBytes(message)
      count++
    }
    this.#bytes -= bytes
    return this.#messages.splice(0, count)
  }
}
