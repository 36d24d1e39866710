/** Ways to ask whether a program is well. Each tells how it knows, and throws that when it is not. */

import { spawn } from 'node:child_process'
import { request as httpRequest } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { connect } from 'node:net'
import {
  decodeHealthCheckResponse,
  encodeHealthCheckRequest,
  HealthCheckResponse_ServingStatus as ServingStatus,
  HealthService,
} from '../../codec/health.ts'
import { EtcdClient } from '../../client/etcd-client.ts'

export type Check = (timeoutMs: number) => Promise<string>

/** What a check has to say; the rest is left out. */
const OUTPUT_CHARACTERS = 500
/** For what a command has written just before its end. */
const LAST_OUTPUT_MS = 100
const TCP_URL = /^tcp:\/\/(?:\[([^[\]]+)\]|([^[\]:/]+)):(\d{1,5})$/
const GRPC_URL = /^grpc(s?):\/\/([^/]+:\d{1,5})(?:\/(.*))?$/

/**
 * By its URL: http and https want an answer below 300, tcp a connection, grpc and grpcs the answer
 * SERVING, of the service that is the path or of all.
 */
export function checkOfUrl(url: string): Check {
  const [, bracketed, plain, port] = TCP_URL.exec(url) ?? []
  const host = bracketed ?? plain
  if (host !== undefined) return (timeoutMs) => checkTcp(host, Number(port), timeoutMs)
  if (/^https?:\/\//.test(url) && URL.canParse(url)) {
    return (timeoutMs) => checkHttp(new URL(url), timeoutMs)
  }
  const [, secure, endpoint, service = ''] = GRPC_URL.exec(url) ?? []
  if (endpoint !== undefined) {
    const at = `${secure === '' ? 'http' : 'https'}://${endpoint}`
    return (timeoutMs) => checkGrpc(at, service, timeoutMs)
  }
  throw new Error(
    `a check is http://…, https://…, tcp://host:port or grpc://host:port, not "${url}"`,
  )
}

/** By a line for the shell, which ends with 0 when all is well. */
export function checkOfCommand(line: string): Check {
  return (timeoutMs) =>
    new Promise((resolve, reject) => {
      const shell = spawn('/bin/sh', ['-c', line], {
        stdio: ['ignore', 'pipe', 'pipe'],
        detached: true,
      })
      const output = new CheckOutput()
      for (const stream of [shell.stdout, shell.stderr]) {
        stream.on('data', (chunk: Buffer) => output.add(chunk))
      }
      const timer = setTimeout(() => {
        // What the shell has started is in its group.
        if (shell.pid !== undefined) process.kill(-shell.pid, 'SIGKILL')
        reject(tooLate(timeoutMs))
      }, timeoutMs)
      shell.once('error', reject)
      shell.once('exit', (code, signal) => {
        clearTimeout(timer)
        const end = (): void => {
          clearTimeout(last)
          shell.stdout.destroy()
          shell.stderr.destroy()
          if (code === 0) resolve(output.after('exit code 0'))
          else reject(new Error(output.after(signal ?? `exit code ${code}`)))
        }
        // Something that it has left running may hold its output open: each check would leave more.
        const last = setTimeout(end, LAST_OUTPUT_MS)
        shell.once('close', end)
      })
    })
}

function checkHttp(url: URL, timeoutMs: number): Promise<string> {
  const request = url.protocol === 'https:' ? httpsRequest : httpRequest
  return new Promise((resolve, reject) => {
    const asked = request(url, { agent: false, headers: { connection: 'close' } }, (response) => {
      const { statusCode = 0 } = response
      const status = `HTTP status ${statusCode}`
      if (statusCode >= 200 && statusCode < 300) {
        response.destroy()
        resolve(status)
        return
      }
      // Many say there what they lack.
      const output = new CheckOutput()
      response.on('data', (chunk: Buffer) => {
        output.add(chunk)
        if (output.isFull) response.destroy()
      })
      response.on('error', () => undefined)
      response.on('close', () => reject(new Error(output.after(status))))
    })
    const timer = setTimeout(() => asked.destroy(tooLate(timeoutMs)), timeoutMs)
    asked.once('close', () => clearTimeout(timer))
    asked.on('error', reject)
    asked.end()
  })
}

function checkTcp(host: string, port: number, timeoutMs: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port }, () => {
      socket.destroy()
      resolve('connected')
    })
    socket.setTimeout(timeoutMs, () => socket.destroy(tooLate(timeoutMs)))
    socket.on('error', reject)
  })
}

async function checkGrpc(endpoint: string, service: string, timeoutMs: number): Promise<string> {
  const options = { endpoints: [endpoint], tls: undefined, user: undefined }
  const client = new EtcdClient({ ...options, dialTimeoutMs: timeoutMs, callTimeoutMs: timeoutMs })
  try {
    const request = encodeHealthCheckRequest({ service })
    const { status } = decodeHealthCheckResponse(
      await client.call(HealthService.check.path, request),
    )
    if (status !== ServingStatus.SERVING) throw new Error('it does not serve')
    return 'it serves'
  } finally {
    await client.close()
  }
}

/** The beginning of what a check has got to read. */
class CheckOutput {
  #text = ''

  add(chunk: Buffer): void {
    if (!this.isFull) this.#text += chunk.toString()
  }

  get isFull(): boolean {
    return this.#text.length >= OUTPUT_CHARACTERS
  }

  after(status: string): string {
    const text = this.#text.trim().slice(0, OUTPUT_CHARACTERS)
    return text === '' ? status : `${status}: ${text}`
  }
}

function tooLate(timeoutMs: number): Error {
  return new Error(`no answer after ${timeoutMs} ms`)
}
