/**
 * The verdict of `quorate doctor`'s checks. The bar polls it, and Overview shows the same response.
 */

import { useSignalEffect } from '@preact/signals'
import type { DiagnosisResponse } from '../api-types.ts'
import { usePolled, type Polled } from './polled.ts'
import { userSignal } from './session.ts'

const POLL_MS = 2000
const PENDING = { response: undefined, error: undefined }

export const diagnosis = userSignal<Polled<DiagnosisResponse>>(PENDING)

/** Keeps `diagnosis` current while the calling component is mounted. */
export function useDiagnosisPoll(): void {
  const polled = usePolled<DiagnosisResponse>('api/diagnosis', POLL_MS)
  useSignalEffect(() => {
    diagnosis.value = polled.value
    return () => void (diagnosis.value = PENDING)
  })
}
