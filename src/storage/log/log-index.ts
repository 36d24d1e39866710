/**
 * Finds entries on disk. A lone client writes one block for each put, so the index has one item for
 * a whole run of blocks, which is also the unit of reading.
 *
 *   blocks   #1 [1..4]  #2 [5..9] | #3 [7..8]  #4 [9]       #3 overwrote 7..9
 *   runs     1..6                 | 7..9
 *
 * Invariant: the runs ascend without overlap, and no block overwrites another one of its own run.
 */

import { assert } from '../../base/assert.ts'
import { bisect } from '../../base/bisect.ts'
import type { StoredBlock } from './log-block.ts'
import type { BlockSpan, LogSegment } from './log-segment.ts'

/** A run ends at either limit, so that decoding it takes about a millisecond. */
const RUN_BYTES = 1024 * 1024
const RUN_BLOCKS = 256

export interface BlockRun extends BlockSpan {
  readonly segment: LogSegment
  readonly firstIndex: number
  readonly lastIndex: number
  /** The size of all earlier runs, including those that were dropped. */
  readonly position: number
}

type GrowingRun = { -readonly [Field in keyof BlockRun]: BlockRun[Field] }

export class LogIndex {
  #runs: GrowingRun[] = []

  /** The oldest segment that has readable entries. */
  get firstSegment(): LogSegment | undefined {
    return this.#runs[0]?.segment
  }

  /** Adds a durable block. For the last three arguments, see BlockSpan. */
  add(
    block: StoredBlock,
    segment: LogSegment,
    form: BlockSpan['form'],
    start: number,
    end: number,
  ): void {
    if (block.reset) this.#runs = []
    const { sequence, entries } = block
    const firstIndex = entries[0]?.index
    if (firstIndex === undefined) return
    const lastIndex = firstIndex + entries.length - 1
    const run = this.#runs.at(-1)
    assert(run === undefined || run.lastSequence < sequence, 'blocks are indexed in order')
    const isAdjacent = run?.segment === segment && run.form === form
    if (isAdjacent && run.lastIndex + 1 === firstIndex && hasRoom(run, sequence)) {
      run.lastIndex = lastIndex
      run.lastSequence = sequence
      run.end = end
      return
    }
    this.#truncate(firstIndex)
    const span = { form, firstSequence: sequence, lastSequence: sequence, start, end }
    this.#runs.push({ ...span, segment, firstIndex, lastIndex, position: this.#endPosition })
  }

  /** Returns the run with this entry, as it is now. */
  find(index: number): BlockRun | undefined {
    const run = this.#runs[this.#countUpTo(index - 1)]
    return run !== undefined && run.firstIndex <= index ? { ...run } : undefined
  }

  /** An estimate, which takes the entries of a run to be of equal size. */
  bytesAfter(index: number): number {
    const run = this.#runs[this.#countUpTo(index)]
    if (run === undefined) return 0
    const { firstIndex, lastIndex, start, end, position } = run
    const share = Math.max(0, index + 1 - firstIndex) / (lastIndex + 1 - firstIndex)
    return this.#endPosition - position - Math.floor(share * (end - start))
  }

  /** Drops the runs that have no entry after `index`. */
  dropUpTo(index: number): void {
    this.#runs.splice(0, this.#countUpTo(index))
  }

  get #endPosition(): number {
    const last = this.#runs.at(-1)
    return last === undefined ? 0 : last.position + last.end - last.start
  }

  #countUpTo(index: number): number {
    const runs = this.#runs
    return bisect(0, runs.length, (at) => (runs[at] as GrowingRun).lastIndex > index)
  }

  #truncate(from: number): void {
    while ((this.#runs.at(-1)?.firstIndex ?? 0) >= from) this.#runs.pop()
    const last = this.#runs.at(-1)
    if (last !== undefined) last.lastIndex = Math.min(last.lastIndex, from - 1)
  }
}

function hasRoom({ firstSequence, start, end }: BlockSpan, sequence: number): boolean {
  return end - start < RUN_BYTES && sequence - firstSequence < RUN_BLOCKS
}
