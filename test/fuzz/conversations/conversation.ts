/** A generated conversation, and the client that holds it with a real member. */

import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import { connect as connectTls } from 'node:tls'
import fc from 'fast-check'
import type { FuzzedMember, Listener, MemberIds } from './fuzzed-member.ts'

export interface ConversationGenerator {
  readonly name: string
  readonly listeners: readonly Listener[]
  /** The protocol to ask for in a TLS handshake. */
  readonly alpn?: string
  /** Each buffer is one turn of the client, or over UDP one datagram. */
  turns(ids: MemberIds): fc.Arbitrary<readonly Buffer[]>
}

interface Conversation {
  readonly listener: Listener
  readonly isSecure: boolean
  readonly turns: readonly Buffer[]
  /** The client waits for the member at these shares of its bytes, besides the ends of turns. */
  readonly cuts: readonly number[]
  readonly reads: boolean
  readonly ending: 'half-close' | 'close' | 'reset'
}

export function conversationsOf(
  generator: ConversationGenerator,
  ids: MemberIds,
): fc.Arbitrary<Conversation> {
  return fc.record({
    listener: fc.constantFrom(...generator.listeners),
    isSecure: fc.boolean(),
    turns: generator.turns(ids),
    cuts: fc.array(fc.double({ min: 0, max: 1, noNaN: true }), { maxLength: 3 }),
    reads: fc.constantFrom(true, true, false),
    ending: fc.constantFrom('half-close', 'close', 'reset'),
  })
}

/** Returns the number of bytes that the member sent. */
export async function converse(
  member: FuzzedMember,
  conversation: Conversation,
  alpn?: string,
): Promise<number> {
  const { listener, turns, reads, ending } = conversation
  const isSecure = conversation.isSecure && !listener.startsWith('dns')
  const port = member.portOf(listener, isSecure)
  if (listener === 'dns-udp') return await sendDatagrams(member, port, turns)
  const raw = connect({ port, host: '127.0.0.1', noDelay: true }).on('error', () => undefined)
  const tls = {
    socket: raw,
    ca: member.authority,
    servername: 'localhost',
    ALPNProtocols: alpn ? [alpn] : [],
  }
  const socket = isSecure ? connectTls(tls).on('error', () => undefined) : raw
  let receivedBytes = 0
  if (reads) socket.on('data', ({ length }: Buffer) => (receivedBytes += length))
  try {
    await new Promise((resolve) =>
      socket.on(isSecure ? 'secureConnect' : 'connect', resolve).on('close', resolve),
    )
    for (const piece of piecesOf(conversation)) {
      if (!socket.writable) break
      socket.write(piece)
      await member.write()
    }
    if (ending === 'reset' && !raw.destroyed) raw.resetAndDestroy()
    else if (ending === 'half-close') socket.end()
    else socket.destroy()
    await member.write()
  } finally {
    socket.destroy()
  }
  return receivedBytes
}

function piecesOf({ turns, cuts }: Conversation): Buffer[] {
  const bytes = Buffer.concat(turns)
  let length = 0
  const turnEnds = turns.map((turn) => (length += turn.length))
  const ends = [...turnEnds, ...cuts.map((share) => Math.floor(share * length))].toSorted(
    (a, b) => a - b,
  )
  return ends
    .map((end, at) => bytes.subarray(ends[at - 1] ?? 0, end))
    .filter((piece) => piece.length > 0)
}

async function sendDatagrams(
  member: FuzzedMember,
  port: number,
  datagrams: readonly Buffer[],
): Promise<number> {
  let receivedBytes = 0
  const socket = createSocket('udp4', ({ length }) => (receivedBytes += length))
  try {
    for (const datagram of datagrams) socket.send(datagram, port, '127.0.0.1')
    await member.write()
    await member.write()
  } finally {
    socket.close()
  }
  return receivedBytes
}
