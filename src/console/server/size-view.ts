/** The largest entries of a folder, as `quorate du` shows them. */

import type { Key } from '../../base/key.ts'
import type { ClientCall } from '../../server/caller.ts'
import type { MemberView } from '../../server/member-view.ts'
import type { FolderSizesResponse } from '../api-types.ts'

const ENTRIES = 20

export async function viewSizes(
  { meter }: MemberView,
  prefix: Key,
  call: ClientCall,
): Promise<FolderSizesResponse> {
  const sizes = await meter.measure(prefix, ENTRIES, call)
  return { ...sizes, entries: sizes.entries.map((entry) => ({ ...entry, key: btoa(entry.key) })) }
}
