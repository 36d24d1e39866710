/** Drives the server's steps of a preview and of a revert, and adds up their results. */

import {
  KINDS,
  SAMPLES_MAX,
  STEP_KEYS,
  type Kind,
  type LeftKeys,
  type PreviewResponse,
  type QuotaNeed,
  type RevertRequest,
  type RevertResponse,
} from '../../revert-types.ts'
import { fromBase64, toBase64 } from '../bytes.ts'
import { ask, write } from '../server.ts'
import type { Apply, RevertTarget } from './revert-target.ts'

const STEP_BYTES = 1024 * 1024

type Place = Pick<RevertRequest, 'base' | 'since' | 'after' | 'lease'>

export const NO_PROGRESS: RevertResponse = {
  reverted: 0,
  conflict: { count: 0, keys: [] },
  tooLarge: { count: 0, keys: [] },
  badValue: { count: 0, keys: [] },
  denied: { count: 0, keys: [] },
  revisions: [],
  isInDoubt: false,
  error: null,
  next: '',
}

/** Yields the sum after each step. The last has no `next`. Changes after `base` are conflicts. */
export async function* previewSteps(
  target: RevertTarget,
  abort?: AbortSignal,
  base?: number,
): AsyncGenerator<PreviewResponse, void> {
  const send = (request: object) => ask<PreviewResponse>('api/preview', request, abort)
  let sum = await askStep(send, target, base === undefined ? {} : { base })
  yield sum
  while (sum.next !== null) {
    const place = { base: base ?? sum.revision, after: sum.next }
    sum = addPreview(sum, await askStep(send, target, place))
    yield sum
  }
}

export function revertStep(
  target: RevertTarget,
  place: Place,
  message: string,
): Promise<RevertResponse> {
  return askStep((request) => write<RevertResponse>('api/revert', request, message), target, place)
}

export function addStep(sum: RevertResponse, step: RevertResponse): RevertResponse {
  return {
    ...step,
    reverted: sum.reverted + step.reverted,
    conflict: addLeft(sum.conflict, step.conflict),
    tooLarge: addLeft(sum.tooLarge, step.tooLarge),
    badValue: addLeft(sum.badValue, step.badValue),
    denied: addLeft(sum.denied, step.denied),
    revisions: [...sum.revisions, ...step.revisions],
  }
}

export function writtenCount({ counts }: PreviewResponse): number {
  return counts.restore + counts.change + counts.delete
}

/** Returns the prefixes of the quotas that have too little room. */
export function exceededQuotas({ quotas }: PreviewResponse): string[] {
  const exceeds = (needed: number, left: number): boolean => left >= 0 && needed > left
  return quotas
    .filter((one) => exceeds(one.peakKeys, one.room.keys) || exceeds(one.peakBytes, one.room.bytes))
    .map(({ prefix }) => prefix)
}

export function differentCount({ counts }: PreviewResponse): number {
  return KINDS.reduce((sum, kind) => sum + (counts[kind] ?? 0), 0)
}

async function askStep<Response extends { readonly next: string | null }>(
  send: (request: object) => Promise<Response>,
  target: RevertTarget,
  place: Place,
): Promise<Response> {
  const request = { ...place, key: toBase64(target.name), isFolder: target.isFolder === true }
  if ('revisions' in target) return send({ ...request, revisions: target.revisions })
  if ('revision' in target) return send({ ...request, to: target.revision })
  const after = fromBase64(place.after)
  const start = target.entries.findIndex(({ key }) => key >= after)
  const entries = entriesFrom(target.entries, start)
  const next = target.entries[start + entries.length]
  const lastKey = toBase64(target.entries.at(-1)?.key ?? after)
  const step = await send({ ...request, entries, lastKey, hasMore: next !== undefined })
  return { ...step, next: step.next ?? (next ? toBase64(next.key) : null) }
}

/** Encodes as many entries as fit in one request. */
export function entriesFrom(entries: Apply['entries'], start: number): (string | null)[][] {
  let bytes = 0
  return entries
    .slice(start, start + STEP_KEYS)
    .filter(
      ({ key, value }, i) => (bytes += key.length + (value?.length ?? 0)) <= STEP_BYTES || i === 0,
    )
    .map(({ key, value }) => [toBase64(key), value === undefined ? null : toBase64(value)])
}

function addPreview(sum: PreviewResponse, step: PreviewResponse): PreviewResponse {
  const counts: Record<Kind, number> = { ...sum.counts }
  for (const kind of KINDS) counts[kind] = (counts[kind] ?? 0) + (step.counts[kind] ?? 0)
  const all = [...sum.samples, ...step.samples]
  const samples = KINDS.flatMap((kind) =>
    all.filter((one) => one.kind === kind).slice(0, SAMPLES_MAX),
  )
  const quotas = new Map(sum.quotas.map((need) => [need.prefix, need]))
  for (const need of step.quotas) quotas.set(need.prefix, addNeed(quotas.get(need.prefix), need))
  return { ...sum, counts, samples, quotas: [...quotas.values()], next: step.next }
}

function addNeed(sum: QuotaNeed | undefined, step: QuotaNeed): QuotaNeed {
  if (sum === undefined) return step
  return {
    ...step,
    keys: sum.keys + step.keys,
    peakKeys: Math.max(sum.peakKeys, sum.keys + step.peakKeys),
    bytes: sum.bytes + step.bytes,
    peakBytes: step.peakBytes > 0 ? sum.bytes + step.peakBytes : sum.peakBytes,
  }
}

function addLeft(sum: LeftKeys, step: LeftKeys): LeftKeys {
  return { count: sum.count + step.count, keys: [...sum.keys, ...step.keys].slice(0, SAMPLES_MAX) }
}
