/**
 * Lists the quotas in force. Like `du`, it reveals a folder only to a caller who may read all of
 * it.
 */

import { prefixRange } from '../../base/key-range.ts'
import { usedShare } from '../../base/quota-keys.ts'
import type { Caller } from '../../server/caller.ts'
import type { MemberView } from '../../server/member-view.ts'
import type { QuotasResponse } from '../api-types.ts'
import { ResponseRoom } from './response-room.ts'

export function viewQuotas({ access, quotas }: MemberView, caller: Caller): QuotasResponse {
  const readable = access.readableKeys(caller)
  const room = new ResponseRoom(caller)
  const limits = quotas
    .uses()
    .filter(({ key }) => readable.holds(prefixRange(key)))
    .flatMap(({ key, usedKeys, maxKeys, usedBytes, maxBytes }) => [
      { prefix: room.base64(key), unit: 'keys' as const, used: usedKeys, max: maxKeys },
      { prefix: room.base64(key), unit: 'bytes' as const, used: usedBytes, max: maxBytes },
    ])
    .filter(({ max }) => max >= 0)
    .map((limit) => ({ ...limit, percent: Math.floor(100 * usedShare(limit.used, limit.max)) }))
  return { limits }
}
