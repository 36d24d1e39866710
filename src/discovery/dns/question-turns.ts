/**
 * Questions that came by TCP, one after the other. A client can send thousands in one piece, and each
 * may take milliseconds of the thread that all else runs on: so clients have turns, of one question
 * each, and none is read before what it has sent is answered. A client that does not read its
 * answers gets no turn until it does.
 */

import type { Socket } from 'node:net'

/** How long questions are answered before others have their turn. */
const SLICE_MS = 2

export class QuestionTurns {
  readonly #answer: (question: Buffer, socket: Socket) => void
  /** Whose turn is next comes first. */
  readonly #waiting = new Map<Socket, Buffer[]>()
  #isPlanned = false

  constructor(answer: (question: Buffer, socket: Socket) => void) {
    this.#answer = answer
  }

  /** What has come at once. */
  add(socket: Socket, questions: Buffer[]): void {
    if (questions.length === 0) return
    socket.pause()
    this.#waiting.set(socket, questions)
    this.#plan()
  }

  #plan(): void {
    if (this.#isPlanned || this.#waiting.size === 0) return
    this.#isPlanned = true
    setImmediate(() => {
      this.#isPlanned = false
      this.#run()
      this.#plan()
    })
  }

  #run(): void {
    const endMs = performance.now() + SLICE_MS
    for (const [socket, questions] of this.#waiting) {
      this.#waiting.delete(socket)
      if (socket.writableNeedDrain) {
        socket.once('drain', () => {
          this.#waiting.set(socket, questions)
          this.#plan()
        })
        continue
      }
      const question = socket.destroyed ? undefined : questions.shift()
      if (question === undefined) socket.resume()
      else {
        this.#waiting.set(socket, questions)
        this.#answer(question, socket)
      }
      if (performance.now() >= endMs) return
    }
  }
}
