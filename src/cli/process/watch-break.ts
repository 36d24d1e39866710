/** The note that a watching command prints when it loses its member, or is refused by it. */

import { reasonOf } from '../../base/reason.ts'
import { isRefusal } from '../../client/errors/refusals.ts'
import { warn } from './output.ts'

export function reportBreak(error: unknown): void {
  const reason = reasonOf(error)
  if (isRefusal(error, 'short-of-memory'))
    warn(`quorate: the watch was refused (${reason}); retrying`)
  else warn(`quorate: the watch was interrupted (${reason}); reconnecting`)
}
