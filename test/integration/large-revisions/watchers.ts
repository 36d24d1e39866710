/** Watchers of the large revision, on each transport. Each checks its events as they arrive. */

import assert from 'node:assert'
import { spawn } from 'node:child_process'
import { on, once } from 'node:events'
import { createInterface } from 'node:readline'
import { onTestFinished } from 'vitest'
import { WebSocket } from 'ws'
import { GrpcClient, type Message } from '../../support/clients/grpc-client.ts'
import { findEtcdctl, programOf } from '../../support/programs/programs.ts'
import { FOLDER, FOLDER_END, keyAt, LAST_KEY, valueOf, type Case } from './cases.ts'
import { WAIT_MS, type Site } from './site.ts'

export interface WatchPlan {
  readonly member: number
  /** A resumed watch starts after the revision has been written. */
  readonly startRevision: number
  readonly prevKv: boolean
  readonly fragment: boolean
}

/** Resolves with the number of deletions, once the watcher has seen the last key. */
export type Watch = (site: Site, one: Case, plan: WatchPlan) => Promise<number>

/** Checks that the deletions are those of the first keys, in order. */
class EventCheck {
  deletions = 0
  hasEnded = false
  readonly #case: Case
  readonly #previousBytes: number | undefined

  constructor(one: Case, { prevKv }: WatchPlan) {
    this.#case = one
    this.#previousBytes = prevKv ? valueOf(one).length : undefined
  }

  see(key: string, previousBytes: number | undefined): void {
    this.hasEnded = key === LAST_KEY
    if (this.hasEnded) return
    assert.equal(key, keyAt(this.#case, this.deletions++))
    assert.equal(previousBytes, this.#previousBytes)
  }
}

function createRequest({ startRevision, prevKv, fragment }: WatchPlan): Message {
  const range = { key: btoa(FOLDER), range_end: btoa(FOLDER_END) }
  return { create_request: { ...range, start_revision: startRevision, prev_kv: prevKv, fragment } }
}

/** Go's client. It prints the type, then the previous key and value, then the key and value. */
export const overEtcdctl: Watch = async (site, one, plan) => {
  const { clientUrl } = site.source.member(plan.member)
  const flags = [
    `--endpoints=${clientUrl}`,
    `--rev=${plan.startRevision}`,
    `--prev-kv=${plan.prevKv}`,
  ]
  const args = ['watch', '--prefix', FOLDER, ...flags, ...site.tlsFlags()]
  const child = spawn(programOf(findEtcdctl()).path, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill())
  const check = new EventCheck(one, plan)
  const lines: string[] = []
  for await (const line of createInterface(child.stdout)) {
    const hasPrevious = plan.prevKv && lines[0] === 'DELETE'
    if (lines.push(line) < (hasPrevious ? 5 : 3)) continue
    check.see(lines.at(-2)!, hasPrevious ? lines[2]!.length : undefined)
    if (check.hasEnded) return check.deletions
    lines.length = 0
  }
  return assert.fail('etcdctl has ended')
}

export const overGrpc: Watch = async (site, one, plan) => {
  const client = new GrpcClient(site.source.member(plan.member).endpoint, site.tls)
  onTestFinished(() => client.close())
  const stream = client.longStream('Watch.Watch', WAIT_MS, createRequest(plan))
  onTestFinished(() => stream.cancel())
  const check = new EventCheck(one, plan)
  while (!check.hasEnded) {
    const response: Message = await stream.next()
    assert(
      response['canceled'] === false,
      JSON.stringify(response['message'] ?? response['header']),
    )
    for (const { kv, prev_kv } of response['events'])
      check.see(String(kv.key), prev_kv?.value.length)
  }
  return check.deletions
}

export const overJson: Watch = async (site, one, plan) =>
  readText(
    await site.open(plan.member, '/v3/watch', createRequest(plan)),
    new EventCheck(one, plan),
  )

export const overWebSocket: Watch = async (site, one, plan) => {
  const url = `wss://${site.source.member(plan.member).endpoint}/v3/watch`
  const socket = new WebSocket(url, {
    ...site.tlsOptions,
    maxPayload: 0,
    maxFragments: 0,
    maxBufferedChunks: 0,
  })
  onTestFinished(() => socket.terminate())
  await once(socket, 'open')
  socket.send(JSON.stringify(createRequest(plan)))
  async function* pieces(): AsyncGenerator<Buffer> {
    for await (const [message] of on(socket, 'message', { close: ['close'] })) {
      for (let at = 0; at < message.length; at += 65_536) yield message.subarray(at, at + 65_536)
    }
  }
  return readText(pieces(), new EventCheck(one, plan))
}

const EVENT = /"kv":\{"key":"([^"]*)"[^}]*\}(?:,"prev_kv":\{[^}]*"value":"([^"]*)"[^}]*\})?\}/g

/** A response can be too long for one string, so this looks for one event after another. */
async function readText(pieces: AsyncIterable<Buffer>, check: EventCheck): Promise<number> {
  let text = ''
  for await (const piece of pieces) {
    text += piece.toString()
    let end = 0
    for (const { 0: whole, 1: key, 2: previous, index } of text.matchAll(EVENT)) {
      check.see(
        atob(key!),
        previous === undefined ? undefined : Buffer.byteLength(previous, 'base64'),
      )
      end = index + whole.length
    }
    if (check.hasEnded) return check.deletions
    text = text.slice(end)
  }
  return assert.fail(`the stream has ended: ${text.slice(-200)}`)
}
