/** Keeps a summary of the recent changes up to date. */

import { useSignalEffect } from '@preact/signals'
import { useRef } from 'preact/hooks'
import type { ChangesRequest, ChangesResponse, FolderChanges } from '../../changes-types.ts'
import { pollNow, usePolled, type Polled } from '../polled.ts'
import { revertCount } from '../undo/undo-button.tsx'

const POLL_MS = 2000
/** The server visits every changed key, so it is asked less often when there are many. */
const MANY_KEYS = 50_000
const SLOW_POLL_MS = 30_000

export function useSummary(request: ChangesRequest): Polled<ChangesResponse> {
  const intervalMs = useRef(POLL_MS)
  const polled = usePolled<ChangesResponse>('api/changes', intervalMs.current, request).value
  intervalMs.current = (polled.response?.keyCount ?? 0) > MANY_KEYS ? SLOW_POLL_MS : POLL_MS
  useSignalEffect(() => {
    if (revertCount.value > 0) pollNow()
  })
  return polled
}

/** Sessions, locks and service instances come and go by themselves, so they are folded. */
export function isLeasedFolder({ keys }: FolderChanges): boolean {
  return keys.every(({ isLeased }) => isLeased)
}
