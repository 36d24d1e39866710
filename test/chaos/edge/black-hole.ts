/**
 * Drops the packets that open a connection, so that `connect` stays pending. A proxy cannot do
 * that, because the kernel accepts for it. But Linux drops them while a listener's queue is full,
 * and that needs neither root nor a firewall.
 */

import { once } from 'node:events'
import { connect, type Server } from 'node:net'
import { Worker } from 'node:worker_threads'
import type { TcpRelay } from '../../support/processes/tcp-relay.ts'
import type { Undo } from '../ports.ts'

export interface ListenAddress {
  readonly host: string
  readonly port: number
}

/** Node accepts every connection at once, unless its thread is blocked. */
const DEAF_LISTENER = `
  const { parentPort, workerData } = require('node:worker_threads')
  require('node:net').createServer().listen({ ...workerData, backlog: 1 }, () => {
    parentPort.postMessage('listening')
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
  })`
/** Linux queues one connection more than the backlog. */
const QUEUE_LENGTH = 2

export async function openBlackHole(address: ListenAddress): Promise<Undo> {
  const worker = new Worker(DEAF_LISTENER, { eval: true, workerData: address, execArgv: [] })
  await once(worker, 'message')
  worker.unref()
  // These stay pending if somebody else has filled the queue first.
  const fillers = Array.from({ length: QUEUE_LENGTH }, () => connect(address).unref())
  for (const filler of fillers) filler.on('error', () => undefined)
  return async () => {
    for (const filler of fillers) filler.destroy()
    await worker.terminate()
  }
}

/**
 * Replaces a listener with a black hole. After the undo, pending connections reach the listener.
 */
export async function swallowConnects(server: Server, address: ListenAddress): Promise<Undo> {
  server.close()
  const closeHole = await openBlackHole(address)
  return async () => {
    await closeHole()
    await once(server.listen(address), 'listening')
  }
}

/** Nothing arrives in either direction, not even a new connection or the end of an old one. */
export async function swallowRelay(relay: TcpRelay): Promise<Undo> {
  relay.freeze()
  const listenAgain = await swallowConnects(relay.server, relay.listensAt)
  return () => {
    relay.heal()
    return listenAgain()
  }
}
