/**
 * The client of the commands: gRPC calls over Node's HTTP/2, to one member at a time. When that
 * member fails, the next call goes to another one. Its methods are typed by the generated codecs:
 * `await client.kv.range({ key })`.
 */

import { reasonOf } from '../base/reason.ts'
import {
  AuthService,
  ClusterService,
  decodeAuthenticateResponse,
  encodeAuthenticateRequest,
  KVService,
  LeaseService,
  MaintenanceService,
} from '../codec/etcdserverpb.ts'
import { STATUS } from '../rpc/status.ts'
import {
  hasCode,
  unsentError,
  type CallError,
  type CallOptions,
  type OutgoingCall,
  type MessageLimits,
} from './client-call.ts'
import { ClientConnection } from './connection.ts'
import type { DialOptions } from './dial-options.ts'
import { Dialler } from './dial.ts'
import type { Keepalive } from './keepalive.ts'
import { isRefusal } from './refusals.ts'
import {
  isLearnerRefusal,
  isMemberFailure,
  isRepeatable,
  isStaleLogin,
  retryPauseMs,
} from './retry-policy.ts'
import { forwardAborts, onAbort, sleep, unlessAborted } from './signals.ts'
import { stubOf, type Channel, type ServiceMethods, type Stub } from './stubs.ts'

export interface ClientOptions extends DialOptions {
  readonly user: Login | undefined
  /** Limits a unary call, including its retries. */
  readonly callTimeoutMs: number
  /** Defaults to a ping every 10 seconds. */
  readonly keepalive?: Keepalive
  /** Sent with every call, instead of a token from a login. */
  readonly token?: string | undefined
  readonly limits?: MessageLimits
  /** Receives a line for each connection, call and failure. */
  readonly trace?: (event: string) => void
}

interface Login {
  readonly name: string
  readonly password: string
}

export interface SendOptions {
  /** Counts from when the request is sent. */
  readonly timeoutMs: number
  /** Defaults to true: a member that is cut off then refuses at once. */
  readonly needsLeader?: boolean
  readonly signal?: AbortSignal | undefined
  /** Runs just before the request is sent, and may throw. Until then the call has had no effect. */
  readonly onSend?: () => void
}

/** These calls go ahead of a burst, because the time of their lease runs while they wait. */
const LEASE_PATHS = '/etcdserverpb.Lease/'

export class EtcdClient implements Channel {
  readonly kv = this.service(KVService)
  readonly lease = this.service(LeaseService)
  readonly cluster = this.service(ClusterService)
  readonly maintenance = this.service(MaintenanceService)
  readonly auth = this.service(AuthService)
  readonly #options: ClientOptions
  readonly #dialler: Dialler
  /** New calls use this one, unless it is retired. */
  #current: Promise<ClientConnection> | undefined
  /** Includes retired connections that still have calls. */
  readonly #connections = new Set<ClientConnection>()
  /** `close` aborts and replaces it, which stops dials and retries. */
  #closing = new AbortController()
  #isShutDown = false
  #answeredMs = -Infinity

  constructor(options: ClientOptions) {
    this.#options = options
    this.#dialler = new Dialler(options)
  }

  /** The number of servers to choose from. A name may stand for several. */
  get serverCount(): number {
    return this.#dialler.serverCount
  }

  /** When a unary call last succeeded, by `performance.now()`. */
  get answeredMs(): number {
    return this.#answeredMs
  }

  /** Returns the methods of any service. A field for every service would load all the codecs. */
  service<Service extends ServiceMethods>(service: Service): Stub<Service> {
    return stubOf(this, service)
  }

  /**
   * Makes a unary call with encoded messages, and retries it where that is safe. Throws a DialError
   * or a CallError; a write that fails may still have taken effect.
   */
  async call(path: string, request: Uint8Array): Promise<Uint8Array> {
    const { callTimeoutMs, user } = this.#options
    const { signal: closed } = this.#closing
    const mayRepeat = isRepeatable(path)
    let mayLogIn = user !== undefined
    let deadlineMs: number | undefined
    const startClock = (): number => (deadlineMs ??= performance.now() + callTimeoutMs)
    for (let failures = 0; ;) {
      // A failure to connect or to log in is final: the dial has tried every server.
      await this.#connect()
      const leftMs = deadlineMs === undefined ? callTimeoutMs : deadlineMs - performance.now()
      const hasChoice = this.#hasChoice(failures)
      let isSent = false
      const onSend = (): void => {
        isSent = true
        startClock()
      }
      try {
        const timeoutMs = Math.max(1, Math.ceil(leftMs))
        const needsLeader = mayRepeat && hasChoice
        return await this.send(path, request, { timeoutMs, needsLeader, onSend })
      } catch (error) {
        const isSafe = mayRepeat || !isSent || isRefusal(error, 'not-taken')
        const isUnavailable = hasCode(error, STATUS.UNAVAILABLE)
        if (isStaleLogin(error) && mayLogIn) mayLogIn = false
        else if (!(isLearnerRefusal(error) ? hasChoice : isSafe && isUnavailable)) throw error
        const pauseMs = retryPauseMs(++failures, this.serverCount)
        if (performance.now() + pauseMs >= startClock()) throw error
        await sleep(pauseMs, closed)
        if (closed.aborted) throw error
      }
    }
  }

  /** Makes one attempt at a unary call, when its turn has come. */
  async send(path: string, request: Uint8Array, options: SendOptions): Promise<Uint8Array> {
    const { timeoutMs, needsLeader = true, signal, onSend } = options
    const { limits, trace } = this.#options
    const turn = { bytes: request.length, isUrgent: path.startsWith(LEASE_PATHS), signal }
    for (;;) {
      signal?.throwIfAborted()
      const connection = await unlessAborted(this.#connect(), signal)
      const isAdmitted = await connection.queue.enter(turn)
      let unsubscribe: (() => void) | undefined
      let response: Uint8Array | undefined
      try {
        signal?.throwIfAborted()
        if (!isUsable(connection)) continue
        trace?.(`calling ${path} with ${request.length} bytes`)
        onSend?.()
        const call = connection.start(path, { timeoutMs, needsLeader, limits })
        unsubscribe = onAbort(signal, () => call.cancel())
        response = await call.exchange(request)
        this.#answeredMs = performance.now()
        return response
      } finally {
        unsubscribe?.()
        if (isAdmitted) connection.queue.leave(turn, response?.length ?? 0)
      }
    }
  }

  /**
   * Opens a stream. It fails with "no leader" on a member that is cut off, where it would fall
   * silent. Snapshots are exempt: they are needed most when the cluster has lost its majority.
   */
  async open(
    path: string,
    timeoutMs?: number,
    metadata?: CallOptions['metadata'],
  ): Promise<OutgoingCall> {
    const needsLeader = path !== MaintenanceService.snapshot.path
    const { limits, trace } = this.#options
    for (;;) {
      const connection = await this.#connect()
      if (!isUsable(connection)) continue
      trace?.(`opening ${path}`)
      return connection.startStream(path, { needsLeader, timeoutMs, limits, metadata })
    }
  }

  /** Makes the next call log in again. Returns false if the client has no password to do so. */
  renewLogin(): boolean {
    if (this.#options.user === undefined) return false
    void this.#current?.then((connection) => connection.retire()).catch(() => undefined)
    this.#current = undefined
    return true
  }

  /** Fails the open calls, and stops a dial. A later call opens a new connection. */
  async close(): Promise<void> {
    const open = [...this.#connections]
    this.#closing.abort(unsentError())
    this.#closing = new AbortController()
    this.#current = undefined
    for (const connection of open) connection.fail()
    await Promise.all(open.map((connection) => connection.close()))
  }

  /** Like `close`, but later calls fail. */
  shutDown(): Promise<void> {
    this.#isShutDown = true
    return this.close()
  }

  /**
   * Whether a server is left that has not failed. Until then a call that may be repeated asks
   * for a leader, so that a member without one refuses at once. Later it waits for an election.
   */
  #hasChoice(failures: number): boolean {
    return this.serverCount > 1 && failures < this.serverCount
  }

  #connect(): Promise<ClientConnection> {
    if (this.#isShutDown) return Promise.reject(new Error('the client is closed'))
    if (this.#current !== undefined) return this.#current
    const forget = (): void => {
      if (this.#current === opened) this.#current = undefined
    }
    const opened = this.#open(this.#closing.signal)
    opened.then((connection) => connection.onRetired(forget), forget)
    this.#current = opened
    return opened
  }

  /** Dials and logs in. */
  async #open(closed: AbortSignal): Promise<ClientConnection> {
    const { user } = this.#options
    for (let failures = 0; ; failures++) {
      const connection = await this.#dial(closed)
      try {
        if (user !== undefined) await this.#logIn(connection, user, this.#hasChoice(failures))
        return connection
      } catch (error) {
        connection.retire()
        const mayRetry = this.#hasChoice(failures) && !closed.aborted
        if (!mayRetry || !isMemberFailure(error)) throw error
      }
    }
  }

  async #dial(closed: AbortSignal): Promise<ClientConnection> {
    const { user, keepalive, token, trace } = this.#options
    const socket = new AbortController()
    const stopForwarding = forwardAborts(socket, closed)
    const { session, endpoint, demote } = await this.#dialler
      .dial(socket.signal)
      .finally(stopForwarding)
    if (closed.aborted) socket.abort()
    closed.throwIfAborted()
    trace?.(`connected to ${endpoint}`)
    const fail = (): void => {
      if (!connection.hasFailed) demote()
      connection.fail()
    }
    const onFailure = (error: CallError): void => {
      trace?.(`call failed: ${reasonOf(error)}`)
      error.renewsLogin = isStaleLogin(error) && user !== undefined
      if (isMemberFailure(error)) fail()
      else if (error.renewsLogin) connection.retire()
    }
    const hangUp = (): void => {
      session.off('close', fail)
      this.#connections.delete(connection)
      socket.abort()
    }
    const connection = new ClientConnection(session, { keepalive, onFailure, hangUp })
    connection.token = token
    this.#connections.add(connection)
    session.once('goaway', fail).once('close', fail)
    return connection
  }

  async #logIn(connection: ClientConnection, user: Login, needsLeader: boolean): Promise<void> {
    try {
      const request = encodeAuthenticateRequest(user)
      const options = { timeoutMs: this.#options.callTimeoutMs, needsLeader }
      const answer = await connection
        .start(AuthService.authenticate.path, options)
        .exchange(request)
      connection.token = decodeAuthenticateResponse(answer).token
    } catch (error) {
      // While authentication is off, the client continues without a token.
      if (!isRefusal(error, 'auth-not-enabled')) throw error
    }
  }
}

/** A call moves on at once from a connection that has made way. After a failure, its caller decides. */
function isUsable({ isRetired, hasFailed }: ClientConnection): boolean {
  if (hasFailed) throw unsentError()
  return !isRetired
}
