/**
 * standbypb.Standby: the calls of `quorate standby` and `quorate promote`.
 *
 * They need no capability check. Only a standby proposes their entries, a standby's log starts after
 * a checkpoint, and a release that does not know the entries refuses that checkpoint's format.
 */

import {
  StandbyService as Rpc,
  type AppendRequest,
  type SetUsersRequest,
  type StandbyChange,
  type StandbyStatusInput,
  type StatusRequest,
} from '../../codec/standbypb.ts'
import type { Applier } from '../apply/applier.ts'
import { appendCost } from '../apply/quota.ts'
import type { Caller } from '../caller.ts'
import type { Proposer } from '../consensus/proposer.ts'
import type { ReadIndex } from '../consensus/read-index.ts'
import { etcdError } from '../errors.ts'
import { HASH_FORM } from './auth/auth-service.ts'
import { unary, type ServiceMethod } from './rpc.ts'
import type { SpaceGuard } from './space-guard.ts'

export interface StandbyServiceParts {
  readonly applier: Applier
  readonly proposer: Proposer
  readonly readIndex: Pick<ReadIndex, 'wait'>
  readonly spaceGuard: SpaceGuard
}

type Change = NonNullable<StandbyChange['request']>

export class StandbyService {
  readonly #parts: StandbyServiceParts

  constructor(parts: StandbyServiceParts) {
    this.#parts = parts
  }

  methods(): ServiceMethod[] {
    return [
      unary(Rpc.status, (request) => this.#status(request)),
      unary(Rpc.append, (request, call) => this.#append(request, call)),
      unary(Rpc.setUsers, (request, call) => this.#setUsers(request, call)),
      unary(Rpc.compact, (value, call) => this.#change({ case: 'compact', value }, call)),
      unary(Rpc.prepare, (value, call) => this.#change({ case: 'prepare', value }, call)),
      unary(Rpc.promote, (value, call) => this.#change({ case: 'promote', value }, call)),
      unary(Rpc.releaseLeases, (value, call) =>
        this.#change({ case: 'releaseLeases', value }, call),
      ),
    ]
  }

  async #status({ withLeases }: StatusRequest): Promise<StandbyStatusInput> {
    const { applier, readIndex } = this.#parts
    const read = await readIndex.wait()
    if (read !== 'ready') throw etcdError(read)
    this.#checkStandby()
    return { ...applier.standbyStatus, leases: withLeases ? applier.leases.state() : [] }
  }

  async #append(value: AppendRequest, caller: Caller): Promise<StandbyStatusInput> {
    const { spaceGuard } = this.#parts
    this.#checkStandby()
    if (!spaceGuard.hasRoomFor(appendCost(value))) return spaceGuard.refuse()
    return this.#change({ case: 'append', value }, caller)
  }

  async #setUsers(value: SetUsersRequest, caller: Caller): Promise<StandbyStatusInput> {
    this.#checkStandby()
    const hashes = value.users.map(({ passwordHash }) => passwordHash)
    if (hashes.some((hash) => hash !== '' && !HASH_FORM.test(hash))) {
      throw etcdError('standby-malformed')
    }
    return this.#change({ case: 'setUsers', value }, caller)
  }

  async #change(request: Change, caller: Caller): Promise<StandbyStatusInput> {
    this.#checkStandby()
    const outcome = await this.#parts.proposer.propose<StandbyStatusInput>(
      { case: 'standby', value: { request } },
      caller,
    )
    if (!outcome.ok) throw etcdError(outcome.error)
    return outcome.response
  }

  /** A cluster never becomes a standby, so even a member that lags is right to refuse. */
  #checkStandby(): void {
    if (this.#parts.applier.standby.state === undefined) throw etcdError('not-standby')
  }
}
