/**
 * Runs a confirmed revert or import. It first checks that the preview is still true. A step whose
 * response is lost runs again, and then reports the writes of both attempts.
 */

import { useSignal, type ReadonlySignal } from '@preact/signals'
import { useEffect, useRef } from 'preact/hooks'
import { KINDS, type PreviewResponse, type RevertResponse } from '../../revert-types.ts'
import { isInDoubt, pause } from '../guarded-write.ts'
import { rememberWrite } from './large-writes.tsx'
import type { RevertTarget } from './revert-target.ts'
import { addStep, NO_PROGRESS, previewSteps, revertStep } from './steps.ts'
import { openUndo, revertCount } from './undo-button.tsx'

export interface RevertRun {
  readonly state: ReadonlySignal<'idle' | 'running' | 'stopping'>
  /** Undefined until the first step is sent. */
  readonly progress: ReadonlySignal<RevertResponse | undefined>
  readonly error: ReadonlySignal<unknown>
  /** Starts the run, or continues it. */
  readonly start: (preview: PreviewResponse, message: string) => void
  readonly stop: () => void
}

export function useRevertRun(target: RevertTarget): RevertRun {
  const state = useSignal<RevertRun['state']['value']>('idle')
  const progress = useSignal<RevertResponse | undefined>(undefined)
  const error = useSignal<unknown>(undefined)
  /** The sum of the steps that are complete. A failed one is counted again when it is repeated. */
  const complete = useRef(NO_PROGRESS)
  const since = useRef<number | undefined>(undefined)
  const isRunning = (): boolean => state.peek() === 'running'
  const stop = (): void => void (isRunning() && (state.value = 'stopping'))
  // The dialog also goes away when the user logs out.
  useEffect(() => stop, [])
  useEffect(() => {
    if (state.value === 'idle') return undefined
    const warn = (event: Event): void => event.preventDefault()
    addEventListener('beforeunload', warn)
    return () => removeEventListener('beforeunload', warn)
  }, [state.value])

  const runSteps = async (base: number, start: number, message: string): Promise<void> => {
    progress.value ??= NO_PROGRESS
    while (complete.current.next !== null && isRunning()) {
      const { next: after, lease } = complete.current
      try {
        const step = await revertStep(target, { base, since: start, after, lease }, message)
        const sum = (progress.value = addStep(complete.current, step))
        complete.current = step.error === null ? sum : { ...complete.current, lease: step.lease }
        error.value = step.error === null ? undefined : new Error(step.error)
        rememberWrite(target, sum)
        if (step.error !== null && !step.isInDoubt) return
      } catch (thrown) {
        if (!isInDoubt(thrown)) throw thrown
        progress.value = { ...progress.value, isInDoubt: true }
      }
      if (progress.value.isInDoubt) await pause()
    }
  }
  const run = async (preview: PreviewResponse, message: string): Promise<void> => {
    if (since.current === undefined) {
      const { revision, changed } = await checked(target, preview)
      if (!isRunning()) return
      // Asking every time would never end in a folder that changes all the time.
      if (changed && target.again === undefined) return openUndo({ ...changed, again: { message } })
      since.current = revision
    }
    await runSteps(preview.revision, since.current, message)
  }
  const start = (preview: PreviewResponse, message: string): void => {
    error.value = undefined
    state.value = 'running'
    run(preview, message)
      .catch((thrown: unknown) => (error.value = thrown))
      .finally(() => {
        state.value = 'idle'
        revertCount.value++
      })
  }
  return { state, progress, error, start, stop }
}

/** Returns the current revision, and the target to preview again if the preview is out of date. */
async function checked(
  target: RevertTarget,
  preview: PreviewResponse,
): Promise<{ readonly revision: number; readonly changed: RevertTarget | undefined }> {
  let now = preview
  for await (const sum of previewSteps(target, undefined, preview.revision)) now = sum
  // Keys with leases come and go, and are never written.
  const isSame = KINDS.every(
    (kind) => kind === 'leased' || now.counts[kind] === preview.counts[kind],
  )
  const newer = 'entries' in target ? await target.reread?.() : undefined
  return { revision: now.revision, changed: newer ?? (isSame ? undefined : target) }
}
