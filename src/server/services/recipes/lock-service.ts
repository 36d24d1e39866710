/** v3lockpb.Lock: a lock by name, held by the contender whose key is the oldest. */

import { EMPTY_KEY } from '../../../base/key.ts'
import { promiseOf } from '../../../base/pending.ts'
import {
  LockService as Rpc,
  type LockRequest,
  type LockResponseInput,
  type UnlockRequest,
  type UnlockResponseInput,
} from '../../../codec/v3lockpb.ts'
import { STATUS, StatusError } from '../../../rpc/status.ts'
import type { KeyQueue } from './key-queue.ts'
import { throwRecipeError } from './recipe-error.ts'
import type { KvService } from '../kv/kv-service.ts'
import type { LeaseService } from '../lease/lease-service.ts'
import type { Caller, ClientCall } from '../../caller.ts'
import { type ServiceMethod, unary } from '../rpc.ts'

const NO_VALUE = new Uint8Array(0)

export interface LockParts {
  readonly kv: KvService
  readonly lease: LeaseService
  readonly queue: KeyQueue
}

export class LockService {
  readonly #parts: LockParts

  constructor(parts: LockParts) {
    this.#parts = parts
  }

  methods(): ServiceMethod[] {
    return [
      unary(Rpc.lock, (request, call) => this.lock(request, call).catch(throwRecipeError)),
      unary(Rpc.unlock, (request, call) => this.unlock(request, call).catch(throwRecipeError)),
    ]
  }

  /**
   * Resolves once the caller holds the lock; at once if its lease already does. The returned key is
   * attached to the lease, which the caller must keep alive.
   */
  async lock({ name, lease }: LockRequest, call: ClientCall): Promise<LockResponseInput> {
    const { queue } = this.#parts
    const session = await this.#parts.lease.session(lease, call)
    const entry = await queue.enter(name, session, NO_VALUE, call)
    const turn = await queue.awaitTurn(entry, call)
    if (!turn.ok) throw new StatusError(STATUS.UNKNOWN, 'mutex: session is expired')
    return { header: turn.header, key: entry.key }
  }

  /** Unlocking a lock that is not held is not an error. */
  async unlock({ key }: UnlockRequest, caller: Caller): Promise<UnlockResponseInput> {
    const request = { key, rangeEnd: EMPTY_KEY, prevKv: false }
    const { header } = await promiseOf(this.#parts.kv.deleteRange(request, caller))
    return { header }
  }
}
