/**
 * The least that a replicated put costs in Node. It has no Raft, no keys and no protobuf: it takes
 * the bytes of every call, sends them to the followers, syncs them to a log, and hands them to
 * LevelDB. It responds once the leader and one follower have synced.
 */

import { once } from 'node:events'
import { constants, fsyncSync, openSync, readFileSync, write, writeSync } from 'node:fs'
import * as net from 'node:net'
import { join } from 'node:path'
import * as tls from 'node:tls'
import { ClassicLevel } from 'classic-level'
import * as http2 from '../load-generator/frames.ts'

export interface MinimalPlan {
  readonly folder: string
  /** Empty for a follower. */
  readonly followerPorts: readonly number[]
  readonly certificate?: { readonly certFile: string; readonly keyFile: string } | undefined
}

const { frameType, frameFlag, encodeFrame } = http2
const HOST = '127.0.0.1'
const PAGE_BYTES = 4096
const LOG_BYTES = 64 * 1024 * 1024
const BLOCK_BYTES = 8 * 1024 * 1024
const WINDOW_BYTES = 2 ** 30
const literal = (name: string, value: string): Buffer =>
  Buffer.from(
    `\0${String.fromCharCode(name.length)}${name}${String.fromCharCode(value.length)}${value}`,
  )
const HEADERS = Buffer.concat([
  literal(':status', '200'),
  literal('content-type', 'application/grpc'),
])
const TRAILERS = literal('grpc-status', '0')
const EMPTY_MESSAGE = Buffer.alloc(5)

const { folder, followerPorts, certificate } = JSON.parse(process.argv[2]!) as MinimalPlan
const keys = certificate && {
  cert: readFileSync(certificate.certFile),
  key: readFileSync(certificate.keyFile),
}
const state = new ClassicLevel<string, Uint8Array>(join(folder, 'state'), {
  valueEncoding: 'view',
  compression: false,
})

/** A direct write needs aligned memory, which only WebAssembly offers. */
const { Memory } = Reflect.get(globalThis, 'WebAssembly')
const block = new Uint8Array(new Memory({ initial: BLOCK_BYTES / 65_536 }).buffer as ArrayBuffer)
const { O_CREAT, O_DIRECT, O_DSYNC, O_WRONLY } = constants
const log = openSync(join(folder, 'log'), O_CREAT | O_WRONLY | O_DIRECT | O_DSYNC)
for (let at = 0; at < LOG_BYTES; at += BLOCK_BYTES) writeSync(log, block, 0, BLOCK_BYTES, at)
fsyncSync(log)

/** The bytes that this member, and then each follower, has synced. */
const synced = [0, ...followerPorts.map(() => 0)]
const waiting: { readonly end: number; readonly respond: () => void }[] = []
const unwritten: Uint8Array[] = []
let received = 0
let logOffset = 0
let isWriting = false
let onSynced = respondToCommitted

function append(bytes: Uint8Array): void {
  received += bytes.length
  unwritten.push(bytes)
}

function writeBlock(): void {
  if (isWriting || unwritten.length === 0) return
  isWriting = true
  let length = 0
  while (unwritten.length > 0 && length + unwritten[0]!.length <= BLOCK_BYTES) {
    block.set(unwritten[0]!, length)
    length += unwritten.shift()!.length
  }
  const padded = Math.ceil(length / PAGE_BYTES) * PAGE_BYTES
  if (logOffset + padded > LOG_BYTES) logOffset = 0
  write(log, block, 0, padded, logOffset, (error) => {
    if (error) throw error
    isWriting = false
    synced[0]! += length
    onSynced()
    store(block.subarray(0, length))
    writeBlock()
  })
  logOffset += padded
}

let batch: ReturnType<typeof state.batch> | undefined
let batchBytes = 0

function store(bytes: Uint8Array): void {
  ;(batch ??= state.batch()).put(String(synced[0]).padStart(16, '0'), bytes)
  if ((batchBytes += bytes.length) < 256 * 1024) return
  void batch.write()
  batch = undefined
  batchBytes = 0
}

function respondToCommitted(): void {
  const committed = Math.min(synced[0]!, Math.max(...synced.slice(1)))
  while (waiting.length > 0 && waiting[0]!.end <= committed) waiting.shift()!.respond()
}

function serveLeader(socket: net.Socket): void {
  onSynced = () => void socket.write(new Uint8Array(Float64Array.of(synced[0]!).buffer))
  socket.on('data', (chunk: Buffer) => {
    append(chunk)
    setImmediate(writeBlock)
  })
}

function serveClient(socket: net.Socket): void {
  const reader = new http2.FrameReader((type, flags, id, bytes, start, end) => {
    const payload = bytes.subarray(start, end)
    if (type === frameType.data) {
      append(payload)
      for (const follower of followers) follower.write(payload)
      if (flags & frameFlag.endStream)
        waiting.push({ end: received, respond: () => socket.write(responseTo(id)) })
    } else if ((type === frameType.ping || type === frameType.settings) && flags === 0) {
      socket.write(
        encodeFrame(type, frameFlag.ack, 0, type === frameType.ping ? payload : Buffer.of()),
      )
    }
  })
  socket.write(http2.encodeSettings([[http2.settingId.initialWindowSize, WINDOW_BYTES]]))
  // A run of the tool sends less than this.
  socket.write(http2.encodeWindowUpdate(0, WINDOW_BYTES))
  let preface = http2.connectionPreface.length
  socket.on('data', (chunk: Buffer) => {
    for (const follower of followers) follower.cork()
    reader.push(chunk.subarray(preface))
    preface = Math.max(0, preface - chunk.length)
    setImmediate(() => {
      for (const follower of followers) follower.uncork()
      writeBlock()
    })
  })
}

function responseTo(id: number): Buffer {
  return Buffer.concat([
    encodeFrame(frameType.headers, frameFlag.endHeaders, id, HEADERS),
    encodeFrame(frameType.data, 0, id, EMPTY_MESSAGE),
    encodeFrame(frameType.headers, frameFlag.endHeaders | frameFlag.endStream, id, TRAILERS),
  ])
}

const followers = followerPorts.map((port, at) => {
  const socket = keys ? tls.connect({ host: HOST, port, ca: keys.cert }) : net.connect(port, HOST)
  return socket.setNoDelay().on('data', (chunk: Buffer) => {
    synced[at + 1] = chunk.readDoubleLE(chunk.length - 8)
    respondToCommitted()
  })
})

function serve(socket: net.Socket): void {
  // The tool exits without closing its connection.
  socket.setNoDelay().on('error', () => socket.destroy())
  if (followers.length === 0) serveLeader(socket)
  else serveClient(socket)
}

await state.open()
const server = keys
  ? tls.createServer({ ...keys, ALPNProtocols: ['h2'] }, serve)
  : net.createServer(serve)
await once(server.listen(0, HOST), 'listening')
console.log(`port ${(server.address() as net.AddressInfo).port}`)
