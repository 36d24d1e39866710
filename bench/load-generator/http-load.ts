/** Generates JSON load over HTTP/1.1. Each client has one connection and one request in flight. */

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { Histogram } from './histogram.ts'

export interface HttpLoadResult {
  readonly perSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly errorCount: number
  /** CPU time per call, for the server and for this process. */
  readonly serverCpuMicros: number
  readonly generatorCpuMicros: number
}

export interface HttpLoadPlan {
  readonly host: string
  readonly port: number
  readonly clients: number
  readonly warmUpSeconds: number
  readonly seconds: number
  /** Returns the next request, built by `httpRequest`. */
  readonly next: () => Buffer
  /** Returns the server's CPU time so far. */
  readonly serverCpuSeconds: () => number
}

const HEAD_END = Buffer.from('\r\n\r\n')
const OK = Buffer.from('HTTP/1.1 200')

export function httpRequest(path: string, body: string): Buffer {
  const head = `POST ${path} HTTP/1.1\r\nHost: bench\r\nContent-Type: application/json\r\n`
  return Buffer.from(`${head}Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`)
}

export async function loadHttp(plan: HttpLoadPlan): Promise<HttpLoadResult> {
  const clients = await Promise.all(
    Array.from({ length: plan.clients }, async () => {
      const socket = connect({ host: plan.host, port: plan.port, noDelay: true })
      await once(socket, 'connect')
      return new HttpClient(socket, plan.next)
    }),
  )
  for (const client of clients) client.start()
  await seconds(plan.warmUpSeconds)
  for (const client of clients) client.mark()
  const startMs = performance.now()
  const startCpu = process.cpuUsage()
  const startServerCpu = plan.serverCpuSeconds()
  await seconds(plan.seconds)
  const elapsed = (performance.now() - startMs) / 1000
  const { user, system } = process.cpuUsage(startCpu)
  const serverCpu = plan.serverCpuSeconds() - startServerCpu
  const latency = new Histogram()
  let completed = 0
  let errorCount = 0
  for (const client of clients) {
    client.stop()
    latency.add(client.latency.toData())
    completed += client.completed
    errorCount += client.errorCount
  }
  return {
    perSecond: completed / elapsed,
    p50Ms: latency.quantileMicros(0.5) / 1000,
    p99Ms: latency.quantileMicros(0.99) / 1000,
    errorCount,
    serverCpuMicros: (serverCpu * 1e6) / completed,
    generatorCpuMicros: (user + system) / completed,
  }
}

function seconds(count: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, count * 1000))
}

class HttpClient {
  latency = new Histogram()
  completed = 0
  errorCount = 0
  readonly #socket: Socket
  readonly #next: () => Buffer
  #answer: Buffer = Buffer.alloc(0)
  #sentMs = 0

  constructor(socket: Socket, next: () => Buffer) {
    this.#socket = socket
    this.#next = next
    socket.on('data', (chunk: Buffer) => this.#onData(chunk))
    socket.on('error', () => this.errorCount++)
  }

  start(): void {
    this.#sentMs = performance.now()
    this.#socket.write(this.#next())
  }

  mark(): void {
    this.latency = new Histogram()
    this.completed = 0
  }

  stop(): void {
    this.#socket.removeAllListeners('data')
    this.#socket.destroy()
  }

  #onData(chunk: Buffer): void {
    this.#answer = this.#answer.length === 0 ? chunk : Buffer.concat([this.#answer, chunk])
    const headEnd = this.#answer.indexOf(HEAD_END)
    if (headEnd < 0) return
    const head = this.#answer.toString('latin1', 0, headEnd)
    const length = Number(/content-length: (\d+)/i.exec(head)?.[1] ?? NaN)
    if (Number.isNaN(length)) throw new Error(`the response has no Content-Length: ${head}`)
    if (this.#answer.length < headEnd + HEAD_END.length + length) return
    if (this.#answer.compare(OK, 0, OK.length, 0, OK.length) === 0) this.completed++
    else this.errorCount++
    this.latency.record((performance.now() - this.#sentMs) * 1000)
    this.#answer = Buffer.alloc(0)
    this.start()
  }
}
