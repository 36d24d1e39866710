/** One of the two clusters, as the import talks to it. */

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
} from '../../codec/etcdserverpb.ts'
import { ZERO_KEY, type Key } from '../../base/key.ts'
import { EtcdClient } from '../../client/etcd-client.ts'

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

  /** The revision of the last write that clients know of. `prefix` is one that the user may read. */
  async revision(prefix: Key): Promise<number> {
    return (await this.present(prefix)).revision
  }

  /** Which cluster it is, and its revision. */
  async present(prefix: Key): Promise<Present> {
    const { header } = await this.range({ key: prefix === '' ? ZERO_KEY : prefix, countOnly: true })
    return { clusterId: header?.clusterId ?? '', revision: header?.revision ?? 0 }
  }
}
