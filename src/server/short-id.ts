import type { MemberId } from '../raft/types.ts'

/** Formats an id as etcd and its tools do: without leading zeros. */
export function shortId(id: MemberId): string {
  return id.replace(/^0+/, '')
}
