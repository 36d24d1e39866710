/** The note that a watching command prints when it loses its member. */

import { reasonOf } from '../base/reason.ts'
import { warn } from './output.ts'

export function reportBreak(error: unknown): void {
  warn(`quorate: the watch was interrupted (${reasonOf(error)}); reconnecting`)
}
