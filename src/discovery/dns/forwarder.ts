/**
 * Hands on questions about names that are not ours, to the resolvers that the settings name. One that
 * asks this server in turn, or is this server, would keep a question going round: each gets a question
 * that nobody else has, and is not asked for others while that comes back. That is tried at the start,
 * and when questions fail, as they do in a loop.
 */

import { decode, encode, RECURSION_DESIRED, type Answer, type RecordType } from 'dns-packet'
import { randomBytes, randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import type { Logger } from '../../base/ports.ts'
import type { Resolver } from '../../config/resolver.ts'
import type { DnsTransport } from './dns-responder.ts'
import { DnsFrames, framed } from './dns-frames.ts'

const TIMEOUT_MS = 2000
/** Questions at once; more would take the process's open files. */
const QUESTIONS_MAX = 500
const SERVER_FAILURE = 2
const REFUSED = 5
const UINT16 = 65_536
const LOOP = 'a resolver in --dns-forwarders asks this server in turn: it gets no questions'
const LOOP_OVER =
  'a resolver in --dns-forwarders does not ask this server any more: it gets questions'
/** Below a domain that nobody has. */
const PROBE = /^quorate-[0-9a-f]{32}\.invalid$/
const PROBE_AGAIN_MS = 10_000

interface Known {
  readonly resolver: Resolver
  isLoop: boolean
  probedAtMs: number
}

export class Forwarder {
  readonly #logger: Logger
  readonly #nowMs: () => number
  readonly #resolvers: readonly Known[]
  /** By the name that each is asked for. */
  readonly #probed = new Map<string, Known>()
  #asked = 0

  constructor(resolvers: readonly Resolver[], logger: Logger, nowMs = () => performance.now()) {
    this.#resolvers = resolvers.map((resolver) => {
      return { resolver, isLoop: false, probedAtMs: -Infinity }
    })
    this.#logger = logger
    this.#nowMs = nowMs
  }

  /** To be called when this server listens. */
  findLoops(): void {
    for (const known of this.#resolvers) void this.#probe(known)
  }

  async #probe(known: Known): Promise<void> {
    const nowMs = this.#nowMs()
    if (nowMs - known.probedAtMs < PROBE_AGAIN_MS) return
    known.probedAtMs = nowMs
    const name = `quorate-${randomBytes(16).toString('hex')}.invalid`
    this.#probed.set(name, known)
    const query = encode({ flags: RECURSION_DESIRED, questions: [{ name, type: 'TXT' }] })
    const answer = await exchange(known.resolver, query, 'udp')
    const hasComeBack = !this.#probed.delete(name)
    if (answer !== undefined && !hasComeBack) this.#setLoop(known, false)
  }

  /** Whether a question that came to this server is one of its own. */
  isOwnProbe(name: string): boolean {
    const known = PROBE.test(name) ? this.#probed.get(name) : undefined
    if (known === undefined) return false
    this.#probed.delete(name)
    this.#setLoop(known, true)
    return true
  }

  #setLoop(known: Known, isLoop: boolean): void {
    if (known.isLoop === isLoop) return
    known.isLoop = isLoop
    const { host, port } = known.resolver
    const forwarder = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
    if (isLoop) this.#logger.error(LOOP, { forwarder })
    else this.#logger.info(LOOP_OVER, { forwarder })
  }

  /** The answer of the first resolver that gives one, for the client that sent `query`. */
  async ask(query: Buffer, transport: DnsTransport): Promise<Buffer> {
    if (this.#asked >= QUESTIONS_MAX) return failure(query)
    this.#asked++
    try {
      for (const known of this.#resolvers) {
        const answer = known.isLoop ? undefined : await exchange(known.resolver, query, transport)
        if (answer === undefined || hasFailed(answer)) void this.#probe(known)
        if (answer !== undefined) return answer
      }
      return failure(query)
    } finally {
      this.#asked--
    }
  }

  /** Records of a name elsewhere; none when nobody knows it. */
  async resolve(name: string, type: RecordType): Promise<readonly Answer[]> {
    const id = randomInt(UINT16)
    const query = encode({ id, flags: RECURSION_DESIRED, questions: [{ name, type, class: 'IN' }] })
    try {
      return decode(await this.ask(query, 'tcp')).answers ?? []
    } catch {
      return []
    }
  }
}

/**
 * One question on a socket of its own: whoever wants to answer in the resolver's place has to guess
 * its port as well as the id, which is not the client's.
 */
function exchange(
  { host, port }: Resolver,
  query: Buffer,
  transport: DnsTransport,
): Promise<Buffer | undefined> {
  const asked = withId(query, randomInt(UINT16))
  return new Promise((resolve) => {
    let isOver = false
    const finish = (answer: Buffer | undefined): void => {
      if (isOver) return
      isOver = true
      clearTimeout(timer)
      close()
      resolve(answer === undefined ? undefined : withId(answer, query.readUInt16BE(0)))
    }
    const onMessage = (answer: Buffer): void => {
      if (answer.length >= 12 && answer.readUInt16BE(0) === asked.readUInt16BE(0)) finish(answer)
    }
    const timer = setTimeout(() => finish(undefined), TIMEOUT_MS)
    let close: () => void
    if (transport === 'tcp') {
      const socket = connect({ host, port })
      close = () => socket.destroy()
      const frames = new DnsFrames(onMessage)
      socket.on('data', (chunk: Buffer) => frames.push(chunk))
      socket.on('error', () => finish(undefined))
      socket.write(framed([asked]))
    } else {
      const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4')
      close = () => socket.close()
      socket.on('message', onMessage)
      socket.on('error', () => finish(undefined))
      // With a callback an unreachable network would be told to that alone.
      socket.on('connect', () => socket.send(asked))
      socket.connect(port, host)
    }
  })
}

/** So ends a question that has gone round until somebody had too many. */
function hasFailed(answer: Buffer): boolean {
  const code = answer.readUInt8(3) & 0x0f
  return code === SERVER_FAILURE || code === REFUSED
}

function withId(message: Buffer, id: number): Buffer {
  const copy = Buffer.from(message)
  copy.writeUInt16BE(id, 0)
  return copy
}

function failure(query: Buffer): Buffer {
  const { id, questions } = decode(query)
  return encode({
    type: 'response',
    flags: SERVER_FAILURE,
    ...(id !== undefined && { id }),
    ...(questions && { questions }),
  })
}
