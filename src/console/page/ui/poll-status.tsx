/** Shows that a poll is still loading, or why it failed. */

import type { JSX } from 'preact'
import type { Polled } from '../polled.ts'
import { isSilence } from '../server.ts'
import { Loading } from './loading.tsx'
import { Problem } from './problem.tsx'

export function PollStatus({ of }: { readonly of: Polled<unknown> }): JSX.Element | null {
  const { response, error } = of
  if (error === undefined) return response === undefined ? <Loading /> : null
  // The status bar already says that the member is gone, and that the page shows its last state.
  return response !== undefined && isSilence(error) ? null : <Problem error={error} />
}
