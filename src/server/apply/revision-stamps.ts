/**
 * The time and the user of each revision, taken from the entry that made it. Stamps only describe
 * the state: no outcome and no hash depends on them, so a member may lack some.
 *
 * Invariant: blocks and runs ascend without overlap, and the open runs follow the sealed blocks.
 */

import type { InternalRequest } from '../../codec/generated/quoratepb.ts'
import { blockOf, EXPIRY, runsOf, UNSTAMPED } from './stamp-block.ts'
import type { Author, StampedRevisions, StampBlock } from './stamp-block.ts'

/** Decoding a block for a lookup takes about 20 µs. */
const BLOCK_RUNS = 256
/**
 * Members' clocks differ a little, and their proposals overtake each other. So a time that is up to
 * this far behind the previous one is raised to it. A larger step back is kept, or one wrong clock
 * would hold all later times in the future.
 */
export const CLOCK_TOLERANCE_MS = 10_000

export class RevisionStamps {
  #sealed: StampBlock[] = []
  #open: StampedRevisions[] = []
  #newest: StampedRevisions | undefined
  #decoded: { readonly block: StampBlock; readonly runs: readonly StampedRevisions[] } | undefined

  /** The newest revision that has a stamp, or 0. */
  get lastRevision(): number {
    return this.#newest?.last ?? 0
  }

  /** Stamps the revisions that an entry made: those after `before`, up to `after`. */
  onEntry(proposed: InternalRequest, before: number, after: number): void {
    const { timeMs } = proposed
    if (timeMs <= 0 || timeMs > Number.MAX_SAFE_INTEGER) return
    // Any entry shows that the earlier revisions existed by its time.
    this.#extend(before, timeMs, UNSTAMPED)
    if (after > before) this.#extend(after, timeMs, authorOf(proposed))
  }

  get(revision: number): Readonly<StampedRevisions> | undefined {
    const block = this.#sealed[firstReaching(this.#sealed, revision, ([, last]) => last)]
    const runs = block === undefined ? this.#open : this.#runsOf(block)
    const run = runs[firstReaching(runs, revision, ({ last }) => last)]
    return run !== undefined && run.first <= revision ? run : undefined
  }

  /** Returns Unix milliseconds, or undefined unless the exact time is known. */
  timeOf(revision: number): number | undefined {
    const run = this.get(revision)
    return run?.author === UNSTAMPED ? undefined : run?.timeMs
  }

  /** Returns '' if the user is unknown, or there was none. */
  userOf(revision: number): string {
    const author = this.get(revision)?.author
    return typeof author === 'string' ? author : ''
  }

  /** Returns all stamps, oldest first. Later entries do not change the result. */
  blocks(): StampBlock[] {
    return this.#open.length === 0 ? [...this.#sealed] : [...this.#sealed, blockOf(this.#open)]
  }

  /** Drops the blocks that end before `revision`. */
  compact(revision: number): void {
    const kept = firstReaching(this.#sealed, revision, ([, last]) => last)
    this.#sealed.splice(0, kept)
  }

  /**
   * Continues from saved or received stamps, without those after `revision`. This member's own
   * stamps are kept for the revisions before them.
   */
  adopt(blocks: readonly StampBlock[], revision: number): void {
    const start = blocks[0]?.[0] ?? Infinity
    const sealed: StampBlock[] = []
    for (const block of [...this.blocks().filter(([, last]) => last < start), ...blocks]) {
      const [first, last] = block
      if (first > (sealed.at(-1)?.[1] ?? 0) && first <= Math.min(last, revision)) sealed.push(block)
    }
    const newest = sealed.pop()
    this.#sealed = sealed
    this.#open = (newest === undefined ? [] : runsOf(newest))
      .filter(({ first }) => first <= revision)
      .map((run) => ({ ...run, last: Math.min(run.last, revision) }))
    this.#newest = this.#open.at(-1)
    if (this.#newest === undefined) this.#sealed = []
  }

  #extend(last: number, proposedMs: number, author: Author): void {
    const newest = this.#newest
    const first = this.lastRevision + 1
    if (last < first) return
    const behindMs = (newest?.timeMs ?? 0) - proposedMs
    const timeMs = proposedMs + (behindMs > 0 && behindMs <= CLOCK_TOLERANCE_MS ? behindMs : 0)
    if (newest?.timeMs === timeMs && newest.author === author) {
      newest.last = last
      return
    }
    if (this.#open.length >= BLOCK_RUNS) {
      this.#sealed.push(blockOf(this.#open))
      this.#open = []
    }
    this.#newest = { first, last, timeMs, author }
    this.#open.push(this.#newest)
  }

  #runsOf(block: StampBlock): readonly StampedRevisions[] {
    if (this.#decoded?.block !== block) this.#decoded = { block, runs: runsOf(block) }
    return this.#decoded.runs
  }
}

function authorOf({ request, username }: InternalRequest): Author {
  if (request?.case === 'leaseRevoke') return request.value.grantIndex === 0 ? username : EXPIRY
  const isWrite =
    request?.case === 'put' || request?.case === 'txn' || request?.case === 'deleteRange'
  // Other entries copy or skip revisions, so their time is not when the keys changed.
  return isWrite ? username : UNSTAMPED
}

/** Returns the position of the first item that ends at or after `revision`. */
function firstReaching<Item>(
  items: readonly Item[],
  revision: number,
  lastOf: (item: Item) => number,
): number {
  let low = 0
  let high = items.length
  while (low < high) {
    const middle = (low + high) >>> 1
    const item = items[middle]
    if (item !== undefined && lastOf(item) < revision) low = middle + 1
    else high = middle
  }
  return low
}
