/** Asks before a command changes keys. */

import { UsageError } from '../base/usage-error.ts'
import type { Invocation } from './command-spec.ts'

/** Throws unless the user agrees. */
export async function confirm({ input }: Invocation<unknown>, question: string): Promise<void> {
  if (!process.stdin.isTTY) {
    throw new UsageError('nothing was changed; without a terminal, confirm with --yes')
  }
  // Standard output may be redirected.
  process.stderr.write(`${question} [y/N] `)
  if (!/^y(es)?$/i.test((await input.line()).trim())) throw new Error('nothing was changed')
}
