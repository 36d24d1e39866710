/** Reads a server's HTTP pages, such as /health, from its client port. */

import { request as httpRequest } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { text } from 'node:stream/consumers'
import { handshakeOptions, placeOf } from './dial.ts'
import type { ClientOptions } from './etcd-client.ts'

export interface Page {
  readonly status: number
  readonly body: string
}

/** Sends no login. Rejects if the server does not respond. */
export function readPage(
  endpoint: string,
  path: string,
  { tls, callTimeoutMs }: ClientOptions,
): Promise<Page> {
  const { url: base, host, socketPath } = placeOf(endpoint, tls !== undefined)
  const url = new URL(path, base)
  const socket = { socketPath, ...(host !== undefined && { hostname: host }) }
  const request = url.protocol === 'https:' ? httpsRequest : httpRequest
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(callTimeoutMs)
    const late = (): void => reject(new Error(`no answer after ${callTimeoutMs} ms`))
    signal.addEventListener('abort', late)
    request(url, { ...handshakeOptions(tls), ...socket, agent: false, signal }, (response) => {
      const { statusCode: status = 0 } = response
      text(response).then((body) => resolve({ status, body }), reject)
    })
      .on('error', reject)
      .end()
  })
}
