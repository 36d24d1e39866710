/** An answer that is asked for again and again, for as long as somebody looks. */

import { useSignal, type ReadonlySignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { ask } from './server.ts'

export interface Polled<Answer> {
  readonly answer: Answer | undefined
  /** The error of the last question; what was answered before stays. */
  readonly error: unknown
}

export function usePolled<Answer>(
  path: string,
  intervalMs: number,
): ReadonlySignal<Polled<Answer>> {
  const state = useSignal<Polled<Answer>>({ answer: undefined, error: undefined })
  useEffect(() => {
    const abort = new AbortController()
    let timer: number | undefined
    const poll = async (): Promise<void> => {
      if (!document.hidden) {
        try {
          state.value = { answer: await ask<Answer>(path, {}, abort.signal), error: undefined }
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
