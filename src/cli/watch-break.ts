/** The note that a watching command prints when it loses its member. */

import { reasonOf } from '../base/reason.ts'

export function reportBreak(error: unknown): void {
  process.stderr.write(`quorate: the watch was interrupted (${reasonOf(error)}); reconnecting\n`)
}
