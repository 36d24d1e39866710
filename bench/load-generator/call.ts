/** A single unary call, for setup and checks. The measured load does not use it. */

import type { GrpcConnection } from './connection.ts'
import { encodeRequest, messagePrefixBytes } from './request.ts'

export interface CallResult {
  /** The first response message. Empty unless `keepBody` was set. */
  readonly message: Buffer
  /** The number of DATA bytes received. */
  readonly bytes: number
  readonly elapsedMs: number
}

/** Rejects when the call does not end with status OK. */
export function callOnce(
  connection: GrpcConnection,
  path: string,
  message: Uint8Array,
  { keepBody = true, token = '' }: { keepBody?: boolean; token?: string } = {},
): Promise<CallResult> {
  const parts: Buffer[] = []
  const startedAt = performance.now()
  return new Promise((resolve, reject) => {
    connection.call(encodeRequest(path, { authority: 'bench', token }, message), {
      onData(bytes, start, end) {
        if (keepBody) parts.push(Buffer.from(bytes.subarray(start, end)))
      },
      onEnd(status, text, bytes, at) {
        if (status !== 0) reject(new Error(`${path} failed with status ${status}: ${text}`))
        else {
          const body = Buffer.concat(parts).subarray(messagePrefixBytes)
          resolve({ message: body, bytes, elapsedMs: at - startedAt })
        }
      },
    })
  })
}
