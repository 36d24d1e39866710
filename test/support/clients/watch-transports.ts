/** Opens a watch stream on a connection of its own, over any transport, until the test ends. */

import { on, once } from 'node:events'
import { request as plainRequest, type IncomingMessage } from 'node:http'
import { request as secureRequest } from 'node:https'
import { createInterface } from 'node:readline'
import { onTestFinished } from 'vitest'
import { WebSocket } from 'ws'
import type { ClientCertificates } from '../certificates.ts'
import { GrpcClient, type Message } from './grpc-client.ts'

export type WatchTransport = 'gRPC' | 'JSON' | 'a WebSocket'
export type NextResponse = () => Promise<Message>

/** Keys in `creates` are in base64. Resolves once all the watches exist. */
export async function watchOver(
  transport: WatchTransport,
  endpoint: string,
  creates: readonly Message[],
  certificates?: ClientCertificates,
): Promise<NextResponse> {
  const open = { gRPC: overGrpc, JSON: overJson, 'a WebSocket': overWebSocket }[transport]
  const requests = creates.map((create) => ({ create_request: create }))
  const next = await open(endpoint, requests, certificates)
  for (const _ of creates) {
    const response = await next()
    if (response['created'] !== true) throw new Error(`no watch: ${JSON.stringify(response)}`)
  }
  return next
}

type Open = (
  endpoint: string,
  requests: readonly Message[],
  certificates: ClientCertificates | undefined,
) => Promise<NextResponse>

const overGrpc: Open = async (endpoint, requests, certificates) => {
  const client = new GrpcClient(endpoint, certificates)
  const stream = client.stream('Watch.Watch', ...requests)
  onTestFinished(() => {
    stream.cancel()
    client.close()
  })
  return () => stream.next()
}

const overJson: Open = async (endpoint, requests, certificates) => {
  const options = { method: 'POST', ...tlsOptions(certificates) }
  const request = certificates
    ? secureRequest(`https://${endpoint}/v3/watch`, options)
    : plainRequest(`http://${endpoint}/v3/watch`, options)
  onTestFinished(() => void request.destroy())
  request.end(requests.map((one) => JSON.stringify(one)).join(''))
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  return resultsOf(on(createInterface(response), 'line'))
}

const overWebSocket: Open = async (endpoint, requests, certificates) => {
  const url = `${certificates ? 'wss' : 'ws'}://${endpoint}/v3/watch`
  const socket = new WebSocket(url, tlsOptions(certificates))
  onTestFinished(() => socket.terminate())
  await once(socket, 'open')
  for (const one of requests) socket.send(JSON.stringify(one))
  return resultsOf(on(socket, 'message'))
}

function resultsOf(lines: AsyncIterator<unknown[]>): NextResponse {
  return async () => JSON.parse(String((await lines.next()).value[0])).result
}

function tlsOptions(certificates: ClientCertificates | undefined): object {
  if (certificates === undefined) return {}
  const { authority, client } = certificates
  return { ca: authority.cert, cert: client.cert, key: client.key }
}
