/** Health checks. Each returns its output when it passes, and throws it when it fails. */

import { spawn } from 'node:child_process'
import { request as httpRequest } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { connect } from 'node:net'
import { parseUrl } from '../../base/address.ts'
import {
  HealthCheckResponse_ServingStatus as ServingStatus,
  HealthService,
} from '../../codec/generated/health.ts'
import { connectionReason } from '../../client/transport/dial-errors.ts'
import { EtcdClient } from '../../client/etcd-client.ts'
import { onAbort, unlessAborted } from '../../client/time/signals.ts'

/** The signal aborts when the result is no longer awaited, so that the check can clean up. */
export type HealthCheck = (signal: AbortSignal) => Promise<string>

/** A check's output is truncated to this length. */
const OUTPUT_CHARACTERS = 500
/** How long to wait for remaining output after a command exits. */
const LAST_OUTPUT_MS = 100
/** The gRPC client needs time limits, but the signal ends the check. */
const DAY_MS = 86_400_000
const GRPC_URL = /^grpc(s?):\/\/([^/]+:\d{1,5})(?:\/(.*))?$/

/**
 * Creates a check from a URL. http and https need a 2xx status, tcp needs a connection, and grpc
 * and grpcs need SERVING from the service named in the path (or from the whole server).
 */
export function checkOfUrl(url: string): HealthCheck {
  const tcp = parseUrl(url, ['tcp'])
  if (typeof tcp !== 'string' && tcp.host !== '') {
    return (signal) => checkTcp(tcp.host, tcp.port, signal)
  }
  if (/^https?:\/\//.test(url) && URL.canParse(url)) {
    return (signal) => checkHttp(new URL(url), signal)
  }
  const [, secure, endpoint, service = ''] = GRPC_URL.exec(url) ?? []
  if (endpoint !== undefined) {
    const at = `${secure === '' ? 'http' : 'https'}://${endpoint}`
    return (signal) => checkGrpc(at, service, signal)
  }
  throw new Error(
    `a check is http://…, https://…, tcp://host:port or grpc://host:port, not "${url}"`,
  )
}

/** Creates a check from a shell command, which passes when it exits with 0. */
export function checkOfCommand(line: string): HealthCheck {
  return (signal) =>
    new Promise((resolve, reject) => {
      const shell = spawn('/bin/sh', ['-c', line], {
        stdio: ['ignore', 'pipe', 'pipe'],
        detached: true,
      })
      const output = new CheckOutput()
      for (const stream of [shell.stdout, shell.stderr]) {
        stream.on('data', (chunk: Buffer) => output.add(chunk))
      }
      const stopListening = onAbort(signal, () => {
        // Kill the process group, which includes the shell's children.
        if (shell.pid !== undefined) process.kill(-shell.pid, 'SIGKILL')
      })
      shell.once('error', reject)
      shell.once('exit', (code, killedBy) => {
        stopListening()
        const end = (): void => {
          clearTimeout(last)
          shell.stdout.destroy()
          shell.stderr.destroy()
          if (code === 0) resolve(output.after('exit code 0'))
          else reject(new Error(output.after(killedBy ?? `exit code ${code}`)))
        }
        // A background process may keep the pipes open, which would leak them on every check.
        const last = setTimeout(end, LAST_OUTPUT_MS)
        shell.once('close', end)
      })
    })
}

function checkHttp(url: URL, signal: AbortSignal): Promise<string> {
  const request = url.protocol === 'https:' ? httpsRequest : httpRequest
  return new Promise((resolve, reject) => {
    const outgoing = request(
      url,
      { agent: false, signal, headers: { connection: 'close' } },
      (response) => {
        const { statusCode = 0 } = response
        const status = `HTTP status ${statusCode}`
        if (statusCode >= 200 && statusCode < 300) {
          response.destroy()
          resolve(status)
          return
        }
        // The body often explains the failure.
        const output = new CheckOutput()
        response.on('data', (chunk: Buffer) => {
          output.add(chunk)
          if (output.isFull) response.destroy()
        })
        response.on('error', () => undefined)
        response.on('close', () => reject(new Error(output.after(status))))
      },
    )
    outgoing.on('error', (cause) => reject(new Error(connectionReason(cause, 'check'), { cause })))
    outgoing.end()
  })
}

export function checkTcp(host: string, port: number, signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, signal }, () => {
      socket.destroy()
      resolve('connected')
    })
    socket.on('error', reject)
  })
}

async function checkGrpc(endpoint: string, service: string, signal: AbortSignal): Promise<string> {
  const options = { endpoints: [endpoint], tls: undefined, user: undefined }
  const limits = { lookupTimeoutMs: DAY_MS, dialTimeoutMs: DAY_MS, callTimeoutMs: DAY_MS }
  const client = new EtcdClient({ ...options, ...limits, flagNames: 'check' })
  try {
    const { status } = await unlessAborted(client.service(HealthService).check({ service }), signal)
    if (status !== ServingStatus.SERVING) throw new Error('not serving')
    return 'serving'
  } finally {
    await client.close()
  }
}

/** Collects the start of a check's output. */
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
