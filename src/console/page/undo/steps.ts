/** Drives the server's steps of a preview and of a revert, and adds up their results. */

import {
  KINDS,
  SAMPLES_MAX,
  type Kind,
  type LeftKeys,
  type PreviewResponse,
  type RevertRequest,
  type RevertResponse,
} from '../../revert-types.ts'
import { toBase64 } from '../bytes.ts'
import { ask } from '../server.ts'
import type { RevertTarget } from './undo-button.tsx'

export const NO_PROGRESS: RevertResponse = {
  reverted: 0,
  conflict: { count: 0, keys: [] },
  tooLarge: { count: 0, keys: [] },
  revisions: [],
  error: null,
  next: '',
}

/** Yields the sum after each step. Only the last one has no `next`. */
export async function* previewSteps(
  target: RevertTarget,
  abort: AbortSignal,
): AsyncGenerator<PreviewResponse, void> {
  let sum = await ask<PreviewResponse>('api/preview', requestOf(target), abort)
  yield sum
  while (sum.next !== null) {
    const request: RevertRequest = { ...requestOf(target), base: sum.revision, after: sum.next }
    sum = addPreview(sum, await ask<PreviewResponse>('api/preview', request, abort))
    yield sum
  }
}

/** Runs the step after `sum`, and returns the new sum. */
export async function revertStep(
  target: RevertTarget,
  { revision: base }: PreviewResponse,
  sum: RevertResponse,
): Promise<RevertResponse> {
  const request: RevertRequest = { ...requestOf(target), base, after: sum.next ?? '' }
  const step = await ask<RevertResponse>('api/revert', request)
  return {
    ...step,
    reverted: sum.reverted + step.reverted,
    conflict: addLeft(sum.conflict, step.conflict),
    tooLarge: addLeft(sum.tooLarge, step.tooLarge),
    revisions: sum.revisions && step.revisions && [...sum.revisions, ...step.revisions],
  }
}

export function writtenCount({ counts }: PreviewResponse): number {
  return counts.restore + counts.change + counts.delete
}

export function differentCount({ counts }: PreviewResponse): number {
  return KINDS.reduce((sum, kind) => sum + counts[kind], 0)
}

function requestOf(target: RevertTarget): RevertRequest {
  const keys = { key: toBase64(target.name), isFolder: target.isFolder === true }
  return 'revisions' in target
    ? { ...keys, revisions: target.revisions }
    : { ...keys, to: target.revision }
}

function addPreview(sum: PreviewResponse, step: PreviewResponse): PreviewResponse {
  const counts: Record<Kind, number> = { ...sum.counts }
  for (const kind of KINDS) counts[kind] += step.counts[kind]
  const all = [...sum.samples, ...step.samples]
  const samples = KINDS.flatMap((kind) =>
    all.filter((one) => one.kind === kind).slice(0, SAMPLES_MAX),
  )
  return { ...sum, counts, samples, next: step.next }
}

function addLeft(sum: LeftKeys, step: LeftKeys): LeftKeys {
  return { count: sum.count + step.count, keys: [...sum.keys, ...step.keys].slice(0, SAMPLES_MAX) }
}
