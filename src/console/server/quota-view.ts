/** Lists the quotas in force. Like `du`, it reveals a folder only to a caller who may read all of it. */

import { prefixRange } from '../../base/key-range.ts'
import { usedShare } from '../../base/quota-keys.ts'
import type { Caller } from '../../server/caller.ts'
import type { MemberView } from '../../server/member-view.ts'
import type { QuotasResponse } from '../api-types.ts'
import { base64 } from './prefix.ts'

export function viewQuotas({ access, quotas }: MemberView, caller: Caller): QuotasResponse {
  const readable = access.readableKeys(caller)
  const limits = quotas
    .uses()
    .filter(({ key }) => readable.holds(prefixRange(key)))
    .flatMap(({ key, usedKeys, maxKeys, usedBytes, maxBytes }) => [
      { prefix: base64(key), unit: 'keys' as const, used: usedKeys, max: maxKeys },
      { prefix: base64(key), unit: 'bytes' as const, used: usedBytes, max: maxBytes },
    ])
    .filter(({ max }) => max >= 0)
    .map((limit) => ({ ...limit, percent: Math.floor(100 * usedShare(limit.used, limit.max)) }))
  return { limits }
}
