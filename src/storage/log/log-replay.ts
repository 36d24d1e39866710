/**
 * Rebuilds a Raft log from its blocks, and tracks which block holds which live entries. The store
 * keeps one instance for its lifetime, so the same code decides what recovery rebuilds and what
 * compaction drops. A block is added only once it is durable, so compaction never drops entries
 * that a block in flight is about to replace.
 *
 *   blocks   #1 [1..4]   #2 [5..9]   #3 [7..8]      #3 overwrote 7..9 (Raft §5.3)
 *   log       1  2  3  4  5  6  7' 8'
 *
 * Invariant: live entries are contiguous and start at compacted + 1; terms never go down.
 */

import { assert } from '../../base/assert.ts'
import { EMPTY_HARD_STATE } from '../../raft/types.ts'
import type { HardState } from '../../raft/types.ts'
import type { DecodedBlock, LogAnchor, StoredBlock } from './log-block.ts'

/**
 * A block's place in the chain and its last index, or 0 if it has no entries. A later block that
 * overwrites entries lowers that index.
 */
interface BlockMark {
  readonly sequence: number
  readonly checksum: number
  lastIndex: number
}

export class LogReplay {
  /** Live blocks in sequence order, from #head on. */
  #blocks: BlockMark[]
  #head: number
  #anchor: LogAnchor
  #nextSequence: number
  #checksum: number
  #compacted: number
  #lastIndex: number
  #hardState: HardState

  constructor(anchor: LogAnchor) {
    this.#blocks = []
    this.#head = 0
    this.#anchor = anchor
    this.#nextSequence = anchor.sequence
    this.#checksum = anchor.previousChecksum
    this.#compacted = anchor.compacted
    this.#lastIndex = anchor.compacted
    this.#hardState = EMPTY_HARD_STATE
  }

  get nextSequence(): number {
    return this.#nextSequence
  }

  /** The newest block's checksum: the next one is seeded with it. */
  get checksum(): number {
    return this.#checksum
  }

  get compacted(): number {
    return this.#compacted
  }

  get lastIndex(): number {
    return this.#lastIndex
  }

  get hardState(): HardState {
    return this.#hardState
  }

  /** The point where recovery starts after the dropped blocks are deleted. */
  get anchor(): LogAnchor {
    return this.#anchor
  }

  /** The checksum of a block that is still kept. */
  checksumAt(sequence: number): number | undefined {
    const first = this.#blocks[this.#head]
    if (first === undefined) return undefined
    return this.#blocks[this.#head + sequence - first.sequence]?.checksum
  }

  /** Returns the reason why `block` cannot be added next, or undefined if it can. */
  problemWith(block: DecodedBlock): string | undefined {
    if (block.sequence !== this.#nextSequence) {
      const missing = `group commits ${this.#nextSequence} to ${block.sequence - 1} are missing`
      return `${missing} after index ${this.#lastIndex}`
    }
    if (block.previousChecksum !== this.#checksum) {
      return `group commit ${block.sequence} does not continue the one before, after index ${this.#lastIndex}`
    }
    const first = block.entries[0]
    const start = Math.max(block.compacted, block.reset ? 0 : this.#lastIndex)
    if (first !== undefined && first.index > start + 1) {
      return `entries ${start + 1} to ${first.index - 1} are missing`
    }
    return undefined
  }

  /** A block from the disk must pass `problemWith` first. */
  add(block: StoredBlock, checksum: number): void {
    assert(block.sequence === this.#nextSequence, 'blocks are added without gaps')
    assert(block.previousChecksum === this.#checksum, 'a block continues the chain of checksums')
    const first = block.entries[0]
    if (block.reset) this.#truncateAfter(block.compacted)
    else if (first !== undefined) this.#truncateAfter(first.index - 1)
    this.#lastIndex = this.lastIndexWith(block)
    if (block.compacted > this.#compacted) this.#compacted = block.compacted
    this.#hardState = block.hardState
    this.#checksum = checksum
    this.#nextSequence = block.sequence + 1
    const lastIndex = first === undefined ? 0 : this.#lastIndex
    this.#blocks.push({ sequence: block.sequence, checksum, lastIndex })
  }

  /** Returns the log's last index once the block is added. */
  lastIndexWith({ entries, reset, compacted }: StoredBlock): number {
    const lastIndex = entries.at(-1)?.index ?? (reset ? compacted : this.#lastIndex)
    return Math.max(lastIndex, compacted, this.#compacted)
  }

  /** Live entries up to `index` are no longer needed. */
  compactTo(index: number): void {
    if (index > this.#compacted) this.#compacted = index
  }

  /**
   * Drops the oldest blocks that have no live entries. They may be deleted once the returned anchor
   * is durable. The newest block always stays, because it carries the hard state and the chain.
   */
  drop(): LogAnchor {
    let count = 0
    while (this.#isDroppable(this.#head + count)) count++
    this.#anchor = { ...this.#anchor, compacted: this.#compacted }
    this.#forgetBefore(this.#head + count)
    assert(count === 0 || this.#anchor.sequence < this.#nextSequence, 'the newest block stays')
    return this.#anchor
  }

  #truncateAfter(index: number): void {
    if (index >= this.#lastIndex) return
    for (const block of this.#blocks) block.lastIndex = Math.min(block.lastIndex, index)
  }

  #isDroppable(position: number): boolean {
    const block = this.#blocks[position]
    const isNewest = position >= this.#blocks.length - 1
    return block !== undefined && !isNewest && block.lastIndex <= this.#compacted
  }

  #forgetBefore(position: number): void {
    const dropped = position > this.#head ? this.#blocks[position - 1] : undefined
    this.#head = position
    if (dropped !== undefined) {
      const { sequence, checksum } = dropped
      const compacted = this.#compacted
      this.#anchor = { sequence: sequence + 1, previousChecksum: checksum, compacted }
    }
    if (this.#head > 1024 && this.#head * 2 > this.#blocks.length) {
      this.#blocks = this.#blocks.slice(this.#head)
      this.#head = 0
    }
  }
}
