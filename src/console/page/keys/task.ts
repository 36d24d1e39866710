/** Tracks one piece of asynchronous work that a button starts. */

import { useSignal } from '@preact/signals'

export function useTask(): {
  isBusy: boolean
  error: unknown
  start: (task: () => Promise<void>) => void
} {
  const state = useSignal<{ isBusy: boolean; error: unknown }>({ isBusy: false, error: undefined })
  const start = (task: () => Promise<void>): void => {
    if (state.value.isBusy) return
    state.value = { isBusy: true, error: undefined }
    const end = (error: unknown): void => void (state.value = { isBusy: false, error })
    task().then(end, end)
  }
  return { ...state.value, start }
}
