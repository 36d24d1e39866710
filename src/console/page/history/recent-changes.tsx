/** The latest changes, for the overview. */

import type { JSX } from 'preact'
import { Changes } from '../changes.tsx'
import { readablePrefixes } from '../own-permissions.ts'

export function RecentChanges(): JSX.Element {
  return (
    <>
      {readablePrefixes.value.map((prefix) => (
        <Changes key={prefix} name={prefix} isFolder />
      ))}
    </>
  )
}
