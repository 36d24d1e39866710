/** The largest entries of a folder, as `quorate du` shows them. */

import type { Key } from '../../base/key.ts'
import type { ClientCall } from '../../server/caller.ts'
import type { MemberView } from '../../server/member-view.ts'
import type { FolderSizesResponse } from '../api-types.ts'
import { ResponseRoom } from './response-room.ts'

const ENTRIES = 20

export async function viewSizes(
  { meter }: MemberView,
  prefix: Key,
  call: ClientCall,
): Promise<FolderSizesResponse> {
  const sizes = await meter.measure(prefix, ENTRIES, call)
  const room = new ResponseRoom(call)
  return {
    ...sizes,
    entries: sizes.entries.map((entry) => ({ ...entry, key: room.base64(entry.key) })),
  }
}
