/** Identifies the cluster being backed up, since several may share a folder. */

import { DatabaseReader } from '../bbolt/database-reader.ts'
import type { EtcdClient } from '../client/etcd-client.ts'
import {
  ClusterService,
  decodeMemberListResponse,
  decodeStatusResponse,
  encodeMemberListRequest,
  encodeStatusRequest,
  MaintenanceService,
} from '../codec/etcdserverpb.ts'
import { SnapshotFile } from '../server/etcd-files/snapshot-file.ts'

export interface SourceCluster {
  /** 16 hex digits. */
  readonly id: string
  readonly memberIds: ReadonlySet<string>
}

/** Needs two calls: the member list of etcd's gRPC proxy is synthetic and has no cluster id. */
export async function findSource(client: EtcdClient): Promise<SourceCluster> {
  const status = await client.call(MaintenanceService.status.path, encodeStatusRequest({}))
  const request = encodeMemberListRequest({ linearizable: false })
  const answer = await client.call(ClusterService.memberList.path, request)
  return {
    id: decodeStatusResponse(status).header?.clusterId ?? '',
    memberIds: new Set(decodeMemberListResponse(answer).members.map(({ id }) => id)),
  }
}

/** Whether a snapshot lists a member of the cluster. False for an unreadable file. */
export function isSnapshotOf(path: string, { memberIds }: SourceCluster): boolean {
  let file: SnapshotFile | undefined
  try {
    file = new SnapshotFile(path)
    for (const members of new DatabaseReader(file).records('members')) {
      // etcd omits leading zeros.
      const ids = members.map(({ key }) => Buffer.from(key).toString().padStart(16, '0'))
      if (ids.some((id) => memberIds.has(id))) return true
    }
    return false
  } catch {
    return false
  } finally {
    file?.close()
  }
}
