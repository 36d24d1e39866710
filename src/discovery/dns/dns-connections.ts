/**
 * Clients that ask by TCP. They may send many questions at once, and do not wait for one answer before the
 * next question: so the answers of a turn of the event loop go back in one piece, too.
 */

import type { Socket } from 'node:net'
import { DnsFrames, framed } from './dns-frames.ts'
import { QuestionTurns } from './question-turns.ts'

const IDLE_MS = 10_000
/** Answers that a client does not read. */
const UNREAD_BYTES_MAX = 1024 * 1024
/** Answers that wait for the end of the turn. */
const WAITING_BYTES_MAX = 64 * 1024

/** `send` may be called later. */
export type AnswerQuestion = (question: Buffer, send: (answer: Buffer) => void) => void

export class DnsConnections {
  readonly #sockets = new Set<Socket>()
  readonly #turns: QuestionTurns
  readonly #waiting = new Map<Socket, Waiting>()

  constructor(answer: AnswerQuestion) {
    this.#turns = new QuestionTurns((question, socket) => {
      answer(question, (message) => this.#send(socket, message))
    })
  }

  accept(socket: Socket): void {
    this.#sockets.add(socket)
    socket.on('error', () => undefined)
    socket.on('close', () => this.#sockets.delete(socket))
    socket.setTimeout(IDLE_MS, () => socket.destroy())
    let questions: Buffer[] = []
    const frames = new DnsFrames((message) => questions.push(message))
    socket.on('data', (chunk: Buffer) => {
      questions = []
      frames.push(chunk)
      this.#turns.add(socket, questions)
    })
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  #send(socket: Socket, answer: Buffer): void {
    if (this.#waiting.size === 0) process.nextTick(() => this.#writeAll())
    const waiting = this.#waiting.get(socket) ?? { answers: [], bytes: 0 }
    this.#waiting.set(socket, waiting)
    waiting.answers.push(answer)
    waiting.bytes += answer.length
    if (waiting.bytes >= WAITING_BYTES_MAX) this.#write(socket, waiting)
  }

  #writeAll(): void {
    for (const [socket, waiting] of this.#waiting) this.#write(socket, waiting)
    this.#waiting.clear()
  }

  #write(socket: Socket, waiting: Waiting): void {
    if (waiting.answers.length > 0) socket.write(framed(waiting.answers))
    waiting.answers = []
    waiting.bytes = 0
    if (socket.writableLength > UNREAD_BYTES_MAX) socket.destroy()
  }
}

interface Waiting {
  answers: Buffer[]
  bytes: number
}
