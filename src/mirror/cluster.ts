/** A client for the source or the target of an import. */

import {
  decodeRangeResponse,
  decodeTxnResponse,
  encodeRangeRequest,
  encodeTxnRequest,
  KVService,
  type RangeRequestInput,
  type RangeResponse,
  type TxnRequestInput,
  type TxnResponse,
} from '../codec/etcdserverpb.ts'
import { ZERO_KEY, type Key } from '../base/key.ts'
import { EtcdClient } from '../client/etcd-client.ts'

export interface Present {
  readonly clusterId: string
  readonly revision: number
}

export class Cluster extends EtcdClient {
  async range(request: RangeRequestInput): Promise<RangeResponse> {
    return decodeRangeResponse(await this.call(KVService.range.path, encodeRangeRequest(request)))
  }

  async txn(request: TxnRequestInput): Promise<TxnResponse> {
    return decodeTxnResponse(await this.call(KVService.txn.path, encodeTxnRequest(request)))
  }

  /** Returns the current revision. The user must be allowed to read `prefix`. */
  async revision(prefix: Key): Promise<number> {
    return (await this.present(prefix)).revision
  }

  /** Returns the cluster's id and current revision. */
  async present(prefix: Key): Promise<Present> {
    const { header } = await this.range({ key: prefix === '' ? ZERO_KEY : prefix, countOnly: true })
    return { clusterId: header?.clusterId ?? '', revision: header?.revision ?? 0 }
  }
}
