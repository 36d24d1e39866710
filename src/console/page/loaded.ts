/** Loads data once, and retries only while the server is unreachable. */

import type { Signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { isSilence } from './server.ts'

const RETRY_MS = 1000

/**
 * Calls `load` on mount and whenever one of `reasons` changes. `error` receives the last failure.
 */
export function useLoaded(
  load: () => Promise<void>,
  error: Signal<unknown>,
  reasons: readonly unknown[],
): void {
  useEffect(() => {
    let retry: number | undefined
    let isOver = false
    const run = async (): Promise<void> => {
      try {
        await load()
        if (!isOver) error.value = undefined
      } catch (thrown) {
        if (isOver) return
        error.value = thrown
        if (isSilence(thrown)) retry = setTimeout(() => void run(), RETRY_MS)
      }
    }
    void run()
    return () => {
      isOver = true
      clearTimeout(retry)
    }
  }, reasons)
}
