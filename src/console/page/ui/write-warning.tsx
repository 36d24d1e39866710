/** Warns, next to a button that writes, that the write cannot succeed right now. */

import type { JSX } from 'preact'
import { writeBlocker } from '../cluster-state.ts'

export function WriteWarning(): JSX.Element | null {
  if (writeBlocker.value === undefined) return null
  return (
    <p class="caution" role="status">
      {writeBlocker.value}
    </p>
  )
}
