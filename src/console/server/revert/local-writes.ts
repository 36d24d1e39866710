/**
 * The write port of a revert inside the server. It calls etcd's API as the console's user, so the
 * same permissions, limits and audit log apply as to any client.
 */

import { assert } from '../../../base/assert.ts'
import type { Key } from '../../../base/key.ts'
import { awaitable } from '../../../base/pending.ts'
import { limitedRetries, type Retries } from '../../../client/retries/retries.ts'
import type { MarkerPort } from '../../../revert/write-markers.ts'
import * as pb from '../../../codec/generated/etcdserverpb.ts'
import type { Method } from '../../../rpc/engine.ts'
import { STATUS, StatusError } from '../../../rpc/status.ts'
import { hasLeft, IdentifiedCall, type ClientCall } from '../../../server/caller.ts'
import type { MemberView } from '../../../server/member-view.ts'

export interface LocalWritePorts extends Pick<MemberView, 'access' | 'leaseLoop'> {
  /** etcd's API, behind its interceptors. */
  readonly api: readonly Method[]
}

/** Each attempt waits for a leader by itself. The page offers to continue after the last one. */
const ATTEMPTS = 3

/** A read that finds no room would run the whole step again, with the writes that it has made. */
class UnreservedCall extends IdentifiedCall {
  override reserve(): void {}
}

export class LocalWrites implements MarkerPort {
  readonly #ports: LocalWritePorts
  readonly #context: UnreservedCall
  /** Whether a transaction may have taken effect without a response. */
  isInDoubt = false

  constructor(ports: LocalWritePorts, call: ClientCall) {
    this.#ports = ports
    this.#context = new UnreservedCall(call, call.identity)
  }

  async range(request: pb.RangeRequestInput): Promise<pb.RangeResponse> {
    const { path } = pb.KVService.range
    return pb.decodeRangeResponse(await this.#call(path, pb.encodeRangeRequest(request)))
  }

  async txn(request: pb.TxnRequestInput): Promise<pb.TxnResponse> {
    const { path } = pb.KVService.txn
    return pb.decodeTxnResponse(await this.#call(path, pb.encodeTxnRequest(request)))
  }

  async grant(ttl: number): Promise<bigint> {
    const { path } = pb.LeaseService.leaseGrant
    return pb.decodeLeaseGrantResponse(await this.#call(path, pb.encodeLeaseGrantRequest({ ttl })))
      .id
  }

  /** The API renews only over a stream, so this repeats its check. */
  async renew(lease: bigint): Promise<unknown> {
    this.#ports.access.check({ case: 'leaseRevoke', value: { lease } }, this.#context)
    return this.#ports.leaseLoop.renew(lease)
  }

  revoke(id: bigint): Promise<unknown> {
    return this.#call(pb.LeaseService.leaseRevoke.path, pb.encodeLeaseRevokeRequest({ id }))
  }

  async keysOf(id: bigint): Promise<readonly Key[]> {
    const request = pb.encodeLeaseTimeToLiveRequest({ id, keys: true })
    const response = await this.#call(pb.LeaseService.leaseTimeToLive.path, request)
    return pb.decodeLeaseTimeToLiveResponse(response).keys
  }

  retries(): Retries {
    return limitedRetries(ATTEMPTS, (error) => {
      if (!(error instanceof StatusError) || error.code !== STATUS.UNAVAILABLE) return false
      this.isInDoubt = true
      return !hasLeft(this.#context)
    })
  }

  async #call(path: string, request: Uint8Array): Promise<Uint8Array> {
    const method = this.#ports.api.find((one) => one.path === path)
    assert(method?.kind === 'unary', 'the API has this method', { path })
    const { codec } = method
    return codec.encode(await awaitable(method.handle(codec.decode(request), this.#context)))
  }
}
