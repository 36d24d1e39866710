/**
 * Guards `del A B`. It looks as if it deleted two keys, but it deletes every key from A up to B.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Invocation } from '../syntax/command-spec.ts'
import { quote } from '../formats/go-text.ts'
import { warn } from '../process/output.ts'
import { confirm } from '../review/question.ts'
import type { RangeArgs } from '../requests/request.ts'

/** As in etcdctl. */
const PAUSE_MS = 2000

/** Asks on a terminal, and otherwise leaves time for Ctrl-C. */
export async function confirmRange(
  invocation: Invocation<unknown>,
  args: RangeArgs,
): Promise<void> {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return pauseBeforeRange(args)
  warn('Two keys stand for the range between them. To skip this question, add --range.')
  await confirm(invocation, `Delete all keys ${boundsText(args)}?`)
}

export async function pauseBeforeRange(args: RangeArgs): Promise<void> {
  warn(
    `Warning: deleting all keys ${boundsText(args)} in 2 seconds; ` +
      'press Ctrl-C to cancel, or add --range to skip the pause',
  )
  await sleep(PAUSE_MS)
}

function boundsText([key, end = '']: RangeArgs): string {
  return `from ${quote(key)} up to ${quote(end)}`
}
