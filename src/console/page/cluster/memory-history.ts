/** The members' memory over time. The tab records it, so that it costs an idle member nothing. */

import type { MemoryResponse } from '../../api-types.ts'

const SPAN_MS = 300_000
/** A chart draws no line across a longer pause between two samples. */
const GAP_MS = 10_000

/** Returns the samples of the last five minutes, oldest first. */
export function withSample(
  history: readonly MemoryResponse[],
  sample: MemoryResponse,
): MemoryResponse[] {
  const kept = history.filter(({ time }) => time < sample.time && time >= sample.time - SPAN_MS)
  const { time } = kept.at(-1) ?? sample
  const gap = sample.time - time > GAP_MS ? [{ time: time + 1, members: {} }] : []
  return [...kept, ...gap, sample]
}
