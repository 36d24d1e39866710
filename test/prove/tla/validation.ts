/** Lets TLC replay traces. One run takes many, because Java starts slowly. */

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isComplete, runTlc } from './tlc.ts'
import { moduleOf, textOf, type Trace } from './trace.ts'

export interface Validation {
  readonly type: 'accepted' | 'refused' | 'undecided'
  readonly detail: string
}

export async function validate(traces: readonly Trace[], folder: string): Promise<Validation[]> {
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'Traces.tla'), moduleOf(traces))
  return validationsOf(traces, await runTlc({ module: 'QuorateTrace', folder, isShort: true }))
}

/** Accepts a trace whose last line was consumed. A refusal needs a complete search. */
export function validationsOf(traces: readonly Trace[], output: string): Validation[] {
  const consumed = new Map<number, number>()
  for (const [, trace, position] of output.matchAll(/^<<"consumed", (\d+), (\d+)>>/gm)) {
    consumed.set(Number(trace), Math.max(consumed.get(Number(trace)) ?? 0, Number(position)))
  }
  return traces.map(({ lines }, i): Validation => {
    const count = consumed.get(i + 1) ?? 0
    if (count > 0 && count === lines.length) return { type: 'accepted', detail: `${count} lines` }
    const next = lines[count]
    if (next === undefined || !isComplete(output)) {
      return { type: 'undecided', detail: `TLC stopped after ${count} of ${lines.length} lines` }
    }
    const invariant = new RegExp(`^<<"violated", ${i + 1}, "(\\w+)">>`, 'm').exec(output)?.[1]
    const verb = invariant === undefined ? 'is refused' : `violates ${invariant}`
    return { type: 'refused', detail: `line ${count + 1} ${verb}: ${textOf(next)}` }
  })
}
