/** Runs one input through one decoder, and checks its time, memory and outcome. */

import { getHeapStatistics } from 'node:v8'
import { Finding, type Decoder } from './decoder.ts'

const INPUT_MS_MAX = 50
const FREE_BYTES = 1024 * 1024
const BYTES_PER_INPUT_BYTE = 4
/** An input must exceed a limit on every repetition, since a pause or GC is not its fault. */
const REPETITIONS = 20

/** Returns undefined if the input passes. */
export async function trial(
  decoder: Decoder,
  bytes: Buffer,
  repetitions = REPETITIONS,
): Promise<Finding | undefined> {
  let excess = await measured(decoder, bytes)
  for (let i = 0; i < repetitions && excess !== undefined && !excess.isFinal; i++) {
    excess = await measured(decoder, bytes)
  }
  return excess?.finding
}

interface Excess {
  readonly finding: Finding
  /** Repeating the input would show nothing new. */
  readonly isFinal: boolean
}

/** Not async, because most decoders are synchronous and cost less than a promise. */
export function measured(
  decoder: Decoder,
  bytes: Buffer,
): Excess | undefined | Promise<Excess | undefined> {
  const memory = allocatedBytes()
  const startMs = performance.now()
  try {
    const result = decoder.run(bytes)
    if (typeof result !== 'boolean') return later(result)
  } catch (error) {
    return { finding: findingOf(error), isFinal: true }
  }
  const tookMs = performance.now() - startMs
  const taken = allocatedBytes() - memory
  const { freeBytes = FREE_BYTES } = decoder
  const bound = BYTES_PER_INPUT_BYTE * bytes.length + freeBytes
  // Memory comes first, because a large allocation can also start a long GC.
  if (taken > bound) return excess(`an input took ${taken} bytes of memory`)
  return tookMs > INPUT_MS_MAX ? excess(`an input took ${Math.round(tookMs)} ms`) : undefined
}

/**
 * Asynchronous work shares its turns with timers and other calls, so its memory is not measured.
 */
async function later(result: Promise<boolean>): Promise<Excess | undefined> {
  try {
    await result
    return undefined
  } catch (error) {
    return { finding: findingOf(error), isFinal: true }
  }
}

function excess(text: string): Excess {
  return { finding: new Finding(text), isFinal: false }
}

function findingOf(error: unknown): Finding {
  if (error instanceof Finding) return error
  if (!(error instanceof Error)) return new Finding(`threw ${String(error)}`)
  const finding = new Finding(`${error.name}: ${error.message}`)
  if (error.stack !== undefined) finding.stack = error.stack
  return finding
}

/** Returns this thread's allocated bytes, including garbage. */
function allocatedBytes(): number {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics()
  return heap + external
}
