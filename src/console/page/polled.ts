/** Polls an API path while the tab is visible. */

import { useSignal, type ReadonlySignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { ask } from './server.ts'

export interface Polled<Body> {
  readonly response: Body | undefined
  /** The error of the last request. The previous response is kept. */
  readonly error: unknown
}

export function usePolled<Body>(path: string, intervalMs: number): ReadonlySignal<Polled<Body>> {
  const state = useSignal<Polled<Body>>({ response: undefined, error: undefined })
  useEffect(() => {
    const abort = new AbortController()
    let timer: number | undefined
    const poll = async (): Promise<void> => {
      if (!document.hidden) {
        try {
          state.value = { response: await ask<Body>(path, {}, abort.signal), error: undefined }
        } catch (error) {
          if (abort.signal.aborted) return
          state.value = { ...state.value, error }
        }
      }
      timer = setTimeout(() => void poll(), intervalMs)
    }
    void poll()
    return () => {
      clearTimeout(timer)
      abort.abort()
    }
  }, [path, intervalMs])
  return state
}
