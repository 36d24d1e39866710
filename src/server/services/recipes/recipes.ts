/** Wires up the lock and election services, which share one KeyQueue. */

import { KeyQueue, type KeyQueueParts } from './key-queue.ts'
import type { KeyAccess } from '../auth/key-access.ts'
import { ElectionService } from './election-service.ts'
import type { KvService } from '../kv/kv-service.ts'
import type { LeaseService } from '../lease/lease-service.ts'
import { LockService } from './lock-service.ts'
import type { ServiceMethod } from '../rpc.ts'

export interface RecipeParts extends KeyQueueParts {
  readonly kv: KvService
  readonly lease: LeaseService
  readonly access: KeyAccess
}

export class Recipes {
  readonly #queue: KeyQueue
  readonly #lock: LockService
  readonly #election: ElectionService

  constructor(parts: RecipeParts) {
    const { kv, lease, hub, headers, access } = parts
    this.#queue = new KeyQueue(parts)
    this.#lock = new LockService({ kv, lease, queue: this.#queue })
    const queue = this.#queue
    this.#election = new ElectionService({ kv, lease, queue, hub, headers, access })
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
    this.#queue.tick()
  }

  /** Ends all waits and streams, and rejects new ones. */
  stop(): void {
    this.#queue.stop()
    this.#election.stop()
  }
}
