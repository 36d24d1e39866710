/**
 * DNS over TCP. Clients may pipeline many questions, so the answers of one event-loop turn are sent
 * in a single write.
 */

import type { Socket } from 'node:net'
import type { ClosedConnections } from '../../base/closed-connections.ts'
import { remoteAddressOf } from '../../base/remote-address.ts'
import { DnsFrames, framed } from './dns-frames.ts'
import { QuestionTurns } from './question-turns.ts'
import type { ConnectionGuard, GuardedConnection } from '../../base/connection-guard.ts'

/** Longer than resolvers keep an idle connection: Unbound's 60 s is the longest. */
const IDLE_MS = 120_000
/** A caching resolver on every host of a large cluster may keep one open. */
const CONNECTIONS_MAX = 2000
/** Buffered answers are written before the end of the turn once they reach this size. */
const WAITING_BYTES_MAX = 64 * 1024

export const DNS_LIMITS = {
  'dns-connections': `more than ${CONNECTIONS_MAX} DNS connections are open, and this one was idle longest`,
  'dns-idle': `a DNS client sent no question and read no answer for ${IDLE_MS / 1000} s`,
}

export type ClosedDnsConnections = Pick<ClosedConnections<keyof typeof DNS_LIMITS>, 'record'>

/** `send` may be called later. */
export type AnswerQuestion = (
  question: Buffer,
  send: (answer: Buffer) => void,
  client: GuardedConnection,
) => void

export class DnsConnections {
  /** Ordered from least to most recently active. */
  readonly #sockets = new Set<Socket>()
  readonly #closed: ClosedDnsConnections
  readonly #guard: ConnectionGuard
  readonly #turns: QuestionTurns
  readonly #waiting = new Map<Socket, Waiting>()

  constructor(answer: AnswerQuestion, closed: ClosedDnsConnections, guard: ConnectionGuard) {
    this.#guard = guard
    this.#closed = closed
    this.#turns = new QuestionTurns((question, socket) => {
      guard.run(socket, () => answer(question, (message) => this.#send(socket, message), socket))
    })
  }

  accept(socket: Socket): void {
    const [idlest] = this.#sockets
    if (idlest !== undefined && this.#sockets.size >= CONNECTIONS_MAX)
      this.#drop(idlest, 'dns-connections')
    this.#sockets.add(socket)
    this.#guard.cover(socket, socket)
    socket.on('error', () => undefined)
    socket.on('close', () => this.#sockets.delete(socket))
    socket.setTimeout(IDLE_MS, () => this.#drop(socket, 'dns-idle'))
    let questions: Buffer[] = []
    const frames = new DnsFrames((message) => questions.push(message))
    socket.on('data', (chunk: Buffer) => {
      if (this.#sockets.delete(socket)) this.#sockets.add(socket)
      questions = []
      frames.push(chunk)
      this.#turns.add(socket, questions)
    })
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  #drop(socket: Socket, limit: keyof typeof DNS_LIMITS): void {
    this.#closed.record(limit, { 'remote-addr': remoteAddressOf(socket) })
    this.#sockets.delete(socket)
    socket.destroy()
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
    for (const [socket, waiting] of this.#waiting)
      this.#guard.run(socket, () => this.#write(socket, waiting))
    this.#waiting.clear()
  }

  #write(socket: Socket, waiting: Waiting): void {
    if (waiting.answers.length > 0) socket.write(framed(waiting.answers))
    waiting.answers = []
    waiting.bytes = 0
  }
}

interface Waiting {
  answers: Buffer[]
  bytes: number
}
