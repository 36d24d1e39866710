/** Reads a server's HTTP pages, such as /health, from its client port. */

import { request } from 'node:http'
import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { hangUpReason } from './transport/dial-errors.ts'
import type { ClientOptions } from './etcd-client.ts'
import { visit } from './transport/endpoint-route.ts'

export interface Page {
  readonly status: number
  readonly body: string
}

/** Sends no login. Rejects if the server does not respond. */
export function readPage(endpoint: string, path: string, options: ClientOptions): Promise<Page> {
  const greet = (socket: Socket, url: URL): Promise<Page> =>
    get(socket, url.host, path).catch((error: Error) => explainHangUp(error, url))
  return visit(endpoint, { ...options, dialTimeoutMs: options.callTimeoutMs }, { greet })
}

function get(socket: Socket, host: string, path: string): Promise<Page> {
  return new Promise((resolve, reject) => {
    request({ path, headers: { host }, createConnection: () => socket }, (response) => {
      const { statusCode: status = 0 } = response
      text(response).then((body) => resolve({ status, body }), reject)
    })
      .on('error', reject)
      .end()
  })
}

/** A TLS port and a peer port both close the connection on a plain HTTP request. */
function explainHangUp(error: NodeJS.ErrnoException, url: URL): never {
  if (error.code !== 'ECONNRESET' && error.code?.startsWith('HPE_') !== true) throw error
  throw new Error(`it ${hangUpReason(url)}`)
}
