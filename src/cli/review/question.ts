/** Asks before a command changes something. */

import { UsageError } from '../../base/usage-error.ts'
import { visibleName } from '../../base/visible-text.ts'
import type { ClientOptions } from '../../client/etcd-client.ts'
import type { Invocation } from '../syntax/command-spec.ts'

/** Throws unless the user agrees. `target` says where the change is made, above the question. */
export async function confirm(
  { input, options }: Invocation<unknown>,
  question: string,
  target = `Cluster: ${clusterName(options)}`,
): Promise<void> {
  if (!process.stdin.isTTY) {
    throw new UsageError('nothing was changed; without a terminal, confirm with --yes')
  }
  // Standard output may be redirected.
  process.stderr.write(`${visibleName(target)}\n${question} [y/N] `)
  if (!/^y(es)?$/i.test((await input.line()).trim())) throw new Error('nothing was changed')
}

function clusterName({ context, endpoints }: ClientOptions): string {
  return context === undefined ? endpoints.join() : `${context} (${endpoints.join()})`
}
