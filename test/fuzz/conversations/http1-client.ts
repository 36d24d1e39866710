/** Plays a conversation on a socket, and reads the responses without node:http. */

import type { Socket } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { PATIENCE_MS } from '../../support/patience.ts'
import type { Conversation, Request } from './http1-requests.ts'

export interface Response {
  readonly status: number
  readonly body: string
  /** Whether it says that no other response follows. */
  readonly isLast: boolean
}

export interface Transcript {
  readonly responses: readonly Response[]
  /** The bytes after the last whole response. */
  readonly rest: string
  /** Whether the server has closed the connection. If not, the client was done or gave up. */
  readonly isClosed: boolean
  /** The time from the client's half-close to the end, or 0. */
  readonly halfClosedMs: number
}

export async function play(
  socket: Socket,
  { steps, halfCloses }: Conversation,
): Promise<Transcript> {
  const reader = new ResponseReader(
    socket,
    steps.map(({ request }) => request),
  )
  let unsent = ''
  const flush = async (): Promise<void> => {
    const bytes = Buffer.from(unsent, 'latin1')
    unsent = ''
    if (bytes.length === 0 || reader.isOver) return
    await new Promise((resolve) => socket.write(bytes, resolve))
    await nextTurn()
  }
  const send = async (text: string, cuts: readonly number[]): Promise<void> => {
    let start = 0
    for (const end of cuts.map((share) => Math.floor(share * text.length)).sort((a, b) => a - b)) {
      unsent += text.slice(start, end)
      start = end
      await flush()
    }
    unsent += text.slice(start)
  }
  const wait = async (isReady: () => boolean): Promise<void> => {
    await flush()
    await reader.until(isReady)
  }
  for (const [index, { request, waits, cuts }] of steps.entries()) {
    const { responses } = reader
    if (waits) await wait(() => responses.length >= index)
    await send(request.head, cuts)
    if (request.awaitsContinue)
      await wait(() => reader.continued === index || responses.length > index)
    await send(request.payload, cuts)
  }
  await flush()
  const endMs = performance.now()
  // A WebSocket's client must keep its side open.
  const isEnded = halfCloses && !steps.some(({ request }) => request.status === 101)
  if (isEnded) socket.end()
  await reader.until(() => !isEnded && reader.responses.length >= steps.length && !reader.isClosing)
  socket.destroy()
  const { responses, rest, isClosed } = reader
  return { responses, rest, isClosed, halfClosedMs: isEnded ? performance.now() - endMs : 0 }
}

class ResponseReader {
  readonly responses: Response[] = []
  rest = ''
  isClosed = false
  /** The index of the last request that got `100 Continue`. */
  continued = -1
  readonly #requests: readonly Request[]
  #hasGivenUp = false
  #onChange = (): void => undefined

  constructor(socket: Socket, requests: readonly Request[]) {
    this.#requests = requests
    const timer = setTimeout(() => {
      this.#hasGivenUp = true
      socket.destroy()
    }, PATIENCE_MS)
    const onEnd = (): void => {
      clearTimeout(timer)
      this.isClosed = !this.#hasGivenUp
      this.#read()
    }
    socket.setNoDelay().on('error', () => undefined)
    socket.on('end', onEnd).on('close', onEnd)
    socket.on('data', (bytes: Buffer) => {
      this.rest += bytes.toString('latin1')
      this.#read()
    })
  }

  get isClosing(): boolean {
    return this.responses.at(-1)?.isLast === true
  }

  get isOver(): boolean {
    return this.isClosed || this.#hasGivenUp || this.responses.at(-1)?.status === 101
  }

  async until(isReady: () => boolean): Promise<void> {
    while (!this.isOver && !isReady())
      await new Promise<void>((resolve) => (this.#onChange = resolve))
  }

  #read(): void {
    while (this.responses.at(-1)?.status !== 101 && this.#readResponse());
    this.#onChange()
  }

  #readResponse(): boolean {
    const headEnd = this.rest.indexOf('\r\n\r\n') + 4
    if (headEnd < 4) return false
    const head = this.rest.slice(0, headEnd)
    const status = Number(/^HTTP\/1\.1 (\d{3}) /.exec(head)?.[1])
    const hasNoBody = status < 200 || this.#requests[this.responses.length]?.method === 'HEAD'
    const found = hasNoBody ? { body: '', end: headEnd } : this.#bodyOf(head)
    if (found === undefined) return false
    this.rest = this.rest.slice(found.end)
    if (status === 100) this.continued = this.responses.length
    else
      this.responses.push({ status, body: found.body, isLast: /\nconnection: close\r/i.test(head) })
    return true
  }

  #bodyOf(head: string): { body: string; end: number } | undefined {
    const { rest } = this
    if (/\ntransfer-encoding: chunked\r/i.test(head)) return chunksFrom(rest, head.length)
    const [, length] = /\ncontent-length: (\d+)\r/i.exec(head) ?? []
    if (length === undefined && !this.isClosed) return undefined
    const end = length === undefined ? rest.length : head.length + Number(length)
    return end > rest.length ? undefined : { body: rest.slice(head.length, end), end }
  }
}

function chunksFrom(text: string, start: number): { body: string; end: number } | undefined {
  let body = ''
  for (let at = start; ;) {
    const dataStart = text.indexOf('\r\n', at) + 2
    const size = parseInt(text.slice(at, dataStart), 16)
    at = dataStart + size + 2
    if (dataStart < 2 || !(at <= text.length)) return undefined
    if (size === 0) return { body, end: at }
    body += text.slice(dataStart, at - 2)
  }
}
