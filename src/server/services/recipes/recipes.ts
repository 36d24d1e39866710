/** Wires up the lock and election services, which share one KeyQueue. */

import { KeyQueue, type KeyQueueParts } from './key-queue.ts'
import type { KeyAccess } from '../auth/key-access.ts'
import { ElectionService } from './election-service.ts'
import type { KvService } from '../kv/kv-service.ts'
import type { LeaseService } from '../lease/lease-service.ts'
import { LockService } from './lock-service.ts'
import { QueuePlaces } from './queue-places.ts'
import type { ResponseHeaders } from '../../consensus/response-header.ts'
import type { ServiceMethod } from '../rpc.ts'

export interface RecipeParts extends KeyQueueParts {
  readonly kv: KvService
  readonly lease: LeaseService
  readonly headers: ResponseHeaders
  readonly access: KeyAccess
}

export class Recipes {
  readonly #places: QueuePlaces
  readonly #queue: KeyQueue
  readonly #lock: LockService
  readonly #election: ElectionService

  constructor(parts: RecipeParts) {
    this.#places = new QueuePlaces(parts)
    this.#queue = new KeyQueue(parts, this.#places)
    const { kv, lease, headers, access, hub } = parts
    const shared = { kv, lease, headers, access, places: this.#places, queue: this.#queue }
    this.#lock = new LockService(shared)
    this.#election = new ElectionService({ ...shared, hub })
  }

  /** The number of Lock and Campaign calls that are waiting. */
  get waitingCount(): number {
    return this.#queue.waitingCount
  }

  methods(): ServiceMethod[] {
    return [...this.#lock.methods(), ...this.#election.methods()]
  }

  /** Runs on every heartbeat. */
  tick(): void {
    this.#places.tick()
  }

  /** Ends all waits and streams, and rejects new ones. */
  stop(): void {
    this.#queue.stop()
    this.#election.stop()
  }
}
