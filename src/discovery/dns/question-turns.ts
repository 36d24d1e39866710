/**
 * Schedules questions received by TCP. A client can send thousands at once, and each may block the
 * main thread for milliseconds. Clients are therefore served round-robin, one question each, and a
 * socket is paused until its questions are answered. A client that does not read its answers is
 * skipped until it does.
 */

import type { Socket } from 'node:net'

/** How long to answer questions before yielding. */
const SLICE_MS = 2

export class QuestionTurns {
  readonly #answer: (question: Buffer, socket: Socket) => void
  /** In the order in which they will be served. */
  readonly #waiting = new Map<Socket, Buffer[]>()
  #isScheduled = false

  constructor(answer: (question: Buffer, socket: Socket) => void) {
    this.#answer = answer
  }

  /** Queues the questions from one read. */
  add(socket: Socket, questions: Buffer[]): void {
    if (questions.length === 0) return
    socket.pause()
    this.#waiting.set(socket, questions)
    this.#schedule()
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#isScheduled = false
      this.#run()
      this.#schedule()
    })
  }

  #run(): void {
    const endMs = performance.now() + SLICE_MS
    for (const [socket, questions] of this.#waiting) {
      this.#waiting.delete(socket)
      if (socket.writableNeedDrain) {
        socket.once('drain', () => {
          this.#waiting.set(socket, questions)
          this.#schedule()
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
