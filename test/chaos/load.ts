/** Generates load on all members. Most clients stay with one member, and some fail over. */

import { setTimeout as elapse } from 'node:timers/promises'
import type { Outcome, Request } from '../sim/check/history.ts'
import { SeededRandom } from '../support/seeded-random.ts'
import { RequestMaker, type SingleAction } from '../sim/clients/request-maker.ts'
import type { ClusterMember } from '../support/processes/cluster-member.ts'
import { ChaosClient, type ClientIdentity } from './client.ts'
import type { Recorder } from './recorder.ts'

const KEYS = 12
const LOCKERS = 2
/** Connections per member. */
const CONNECTIONS = 5
const TIMEOUTS_MS = [300, 1000, 3000] as const
const LOCK_TIMEOUT_MS = 4000
const REFUSED_PAUSE_MS = 50
/** The rate of calls per second after `calmDownIn`. */
const CALM_PER_SECOND = 100
const LOCK_NAMES = ['lock-a', 'lock-b'] as const

type Asked = Exclude<SingleAction, 'odd-range' | 'odd-txn' | 'move-leases'> | 'grant'
type Weights = Readonly<Record<Asked, number>>

const WEIGHTS: Weights = {
  put: 40,
  delete: 6,
  range: 16,
  'local-range': 8,
  'old-range': 4,
  txn: 12,
  'big-txn': 3,
  compact: 0.2,
  grant: 1,
  renew: 3,
  revoke: 0.7,
  'leased-put': 4,
  'time-to-live': 1,
}

const PLAIN_WEIGHTS: Weights = {
  put: 50,
  delete: 8,
  range: 30,
  'local-range': 10,
  'old-range': 0,
  txn: 0,
  'big-txn': 0,
  compact: 0,
  grant: 0,
  renew: 0,
  revoke: 0,
  'leased-put': 0,
  'time-to-live': 0,
}

export interface LoadOptions {
  readonly seed: number
  readonly clients: number
  /** The most calls per second that all clients together start. */
  readonly perSecond: number
  readonly recorder: Recorder
  /** Returns the current members. Called whenever a client picks one. */
  readonly members: () => readonly ClusterMember[]
  /** Returns the identity for new connections. Clients reconnect when the certificate changes. */
  readonly identity: () => ClientIdentity
  /** Returns the highest revision that may be compacted. */
  readonly watchedRevision: () => number
  /** Uses only single-key calls and no leases, so that each key can be checked separately. */
  readonly isPlain: boolean
  /** The deadline of every call. By default each client draws a short one. */
  readonly timeoutMs?: number | undefined
}

export class Load {
  readonly leases: bigint[] = []
  isOver = false
  readonly #options: LoadOptions
  readonly #ends: Promise<void>[] = []
  #nextLease = 1000
  #nextTurnAt = 0
  #calmAt = Infinity
  readonly #connections = new Map<string, ChaosClient>()

  constructor(options: LoadOptions) {
    this.#options = options
    const { clients, isPlain } = options
    for (let n = 0; n < clients; n++) this.#ends.push(new LoadClient(this, options, n).run())
    for (let n = 0; n < LOCKERS && !isPlain; n++) {
      this.#ends.push(new LoadClient(this, options, clients + n).runLocks())
    }
  }

  /** Stops every client once its pending call has returned. */
  async end(): Promise<void> {
    this.isOver = true
    await Promise.all(this.#ends)
    for (const connection of this.#connections.values()) connection.close()
  }

  /** Clients share connections, like the parts of one program. */
  connection({ endpoint }: ClusterMember, client: number): ChaosClient {
    const identity = this.#options.identity()
    const { cert = '' } = identity.certificates?.client ?? {}
    const name = `${endpoint} ${client % CONNECTIONS} ${cert}`
    const known = this.#connections.get(name)
    if (known !== undefined) return known
    const made = new ChaosClient(endpoint, identity)
    this.#connections.set(name, made)
    return made
  }

  newLease(): bigint {
    return BigInt(this.#nextLease++)
  }

  get highestRevision(): number {
    return this.#options.recorder.highestRevision
  }

  /**
   * Runs at the full rate for this long, and then slowly, so that a long wait adds little history.
   */
  calmDownIn(ms: number): void {
    this.#calmAt = performance.now() + ms
  }

  /** Resolves when the rate limit allows the next call. */
  async turn(): Promise<void> {
    const now = performance.now()
    const perSecond = now < this.#calmAt ? this.#options.perSecond : CALM_PER_SECOND
    this.#nextTurnAt = Math.max(now, this.#nextTurnAt + 1000 / perSecond)
    if (this.#nextTurnAt > now) await elapse(this.#nextTurnAt - now)
  }

  get keys(): number {
    return KEYS
  }

  get seed(): number {
    return this.#options.seed
  }
}

class LoadClient {
  readonly #load: Load
  readonly #options: LoadOptions
  readonly #name: string
  readonly #number: number
  readonly #draws: SeededRandom
  readonly #requests: RequestMaker
  readonly #timeoutMs: number
  readonly #wanders: boolean
  #member: ClusterMember

  constructor(load: Load, options: LoadOptions, number: number) {
    this.#load = load
    this.#options = options
    this.#number = number
    this.#name = `c${number}`
    this.#draws = new SeededRandom(load.seed, `client ${number}`)
    this.#requests = new RequestMaker(this.#name, this.#draws, load, load.keys)
    this.#timeoutMs = options.timeoutMs ?? this.#draws.pick(TIMEOUTS_MS)
    this.#wanders = this.#draws.chance(0.35)
    this.#member = this.#choose(number)
  }

  async run(): Promise<void> {
    while (!this.#load.isOver) {
      await this.#load.turn()
      await this.#act()
    }
  }

  async #act(): Promise<void> {
    const { isPlain, watchedRevision } = this.#options
    const action = this.#draws.weighted(isPlain ? PLAIN_WEIGHTS : WEIGHTS)
    if (action === 'grant') return await this.#grant()
    const request = this.#requests.make(action)
    if (isPlain) await this.#ask(ofOneKey(request))
    else if (request.type !== 'compact') await this.#ask(request)
    else await this.#ask({ ...request, revision: Math.min(request.revision, watchedRevision()) })
  }

  async runLocks(): Promise<void> {
    while (!this.#load.isOver) await this.#lock()
  }

  async #grant(): Promise<void> {
    const lease = this.#load.newLease()
    const ttl = this.#draws.pick([2, 3, 5, 8])
    const outcome = await this.#ask({ type: 'lease-grant', lease, ttl })
    if (outcome.type === 'failed') return
    this.#load.leases.push(lease)
    await this.#ask({ type: 'put', key: `l${lease}`, value: this.#requests.value(), lease })
  }

  /** Grants a lease, takes the lock, holds it for a while, and unlocks. */
  async #lock(): Promise<void> {
    const draws = this.#draws
    const lease = this.#load.newLease()
    const granted = await this.#ask({ type: 'lease-grant', lease, ttl: draws.pick([2, 4]) })
    if (granted.type !== 'ok') return
    const name = draws.pick(LOCK_NAMES)
    const locked = await this.#ask({ type: 'lock', name, lease }, LOCK_TIMEOUT_MS)
    if (locked.type !== 'ok' || locked.result.type !== 'lock') return
    await elapse(draws.exponential(60))
    if (draws.chance(0.3)) await this.#ask({ type: 'lease-keep-alive', lease })
    if (draws.chance(0.2)) await this.#ask({ type: 'lease-revoke', lease })
    else await this.#ask({ type: 'unlock', key: locked.result.key })
  }

  async #ask(request: Request, timeoutMs = this.#timeoutMs): Promise<Outcome> {
    const { recorder, members } = this.#options
    const member = this.#member
    const client = this.#load.connection(member, this.#number)
    const outcome = await recorder.perform(this.#name, member.name, client, request, timeoutMs)
    const isRefused = outcome.type === 'failed' && outcome.error === 'refused'
    if (isRefused || outcome.type === 'unknown') {
      const isGone = !members().includes(this.#member)
      if (isGone || this.#wanders) this.#move()
      if (!this.#load.isOver) await elapse(REFUSED_PAUSE_MS)
    }
    return outcome
  }

  #move(): void {
    this.#member = this.#choose(this.#draws.below(1000))
  }

  #choose(number: number): ClusterMember {
    const members = this.#options.members()
    const member = members[number % members.length]
    if (member === undefined) throw new Error(`${this.#number}: there is no member`)
    return member
  }
}

function ofOneKey(request: Request): Request {
  if (request.type !== 'range' && request.type !== 'delete') return request
  const { rangeEnd, ...rest } = request
  return rangeEnd === undefined ? request : rest
}
