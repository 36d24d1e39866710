/** Writes Raft's entries to the log, one synced block at a time, and notices a disk that stalls. */

import type { Clock } from '../../base/ports.ts'
import type { RawNode } from '../../raft/raw-node.ts'
import type { Entry } from '../../raft/types.ts'
import type { LogBlock, RaftLogStore } from '../../storage/ports.ts'
import { LoneWriter } from './lone-writer.ts'
import { WriteDelay } from './write-delay.ts'
import { BlockWrites } from './write-stages.ts'

export interface BlockWriterPorts {
  readonly clock: Clock
  /** Receives the duration and the entry bytes of each synced write. */
  readonly onSynced: (seconds: number, bytes: number) => void
  /** Returns the number of client calls so far. */
  readonly callCount: () => number
  /** A write that takes this long counts as a stall. */
  readonly electionTimeoutMs: number
}

export interface BlockWriterEvents {
  /** The block is on disk, and Raft knows it. */
  readonly onWritten: () => void
  /** The next write has waited long enough for more entries. */
  readonly onDelayEnded: () => void
}

export class BlockWriter {
  readonly timings = new BlockWrites()
  readonly #raw: RawNode
  readonly #log: RaftLogStore
  readonly #ports: BlockWriterPorts
  readonly #events: BlockWriterEvents
  readonly #loneWriter = new LoneWriter()
  readonly #delay = new WriteDelay()
  /** Runs while the next write waits for more entries. */
  #timer: NodeJS.Timeout | undefined
  #writing: Promise<void> | undefined
  #writingSinceMs: number | undefined

  constructor(raw: RawNode, log: RaftLogStore, ports: BlockWriterPorts, events: BlockWriterEvents) {
    this.#raw = raw
    this.#log = log
    this.#ports = ports
    this.#events = events
  }

  get isIdle(): boolean {
    return this.#writing === undefined
  }

  /** The disk has not completed a write for an election timeout. */
  get isStalled(): boolean {
    if (this.#writingSinceMs === undefined) return false
    return this.#ports.clock.nowMs() - this.#writingSinceMs > this.#ports.electionTimeoutMs
  }

  /** The write may have finished long ago, while this process could not notice it. */
  onPause(pausedMs: number, nowMs: number): void {
    if (this.#writingSinceMs === undefined) return
    this.#writingSinceMs = Math.min(nowMs, this.#writingSinceMs + pausedMs)
  }

  /** Runs before each Ready. Holds back the next write while more entries are expected for it. */
  updateDelay(): void {
    const waitMs = this.#delay.remainingMs(this.#raw.queuedEntries, this.#ports.clock.nowMs())
    this.#raw.delayAppend(waitMs > 0)
    if (waitMs > 0) {
      this.#timer ??= setTimeout(() => {
        this.#timer = undefined
        this.#events.onDelayEnded()
      }, Math.ceil(waitMs))
    } else if (this.#timer !== undefined) {
      clearTimeout(this.#timer)
      this.#timer = undefined
    }
  }

  write(block: LogBlock, startMs: number): void {
    const { clock, onSynced, callCount } = this.#ports
    const isAlone = this.#loneWriter.isAlone(callCount()) && this.#raw.isOnlyVoter
    this.#writingSinceMs = startMs
    this.#writing = this.#log.append(block, isAlone).then(() => {
      this.#writing = undefined
      this.#writingSinceMs = undefined
      const endMs = clock.nowMs()
      this.#loneWriter.onWritten(endMs - startMs)
      const bytes = entryBytes(block.entries)
      onSynced((endMs - startMs) / 1000, bytes)
      const last = block.entries.at(-1)
      if (last !== undefined) this.timings.onWritten(last.index, startMs, endMs)
      this.#raw.appended()
      const write = { startMs, endMs, entries: block.entries.length, bytes }
      if (this.#raw.isOnlyVoter) this.#delay.onWritten(write, this.#raw.queuedEntries)
      this.#events.onWritten()
    })
  }

  /** Resolves when the write in flight is done. */
  async stop(): Promise<void> {
    clearTimeout(this.#timer)
    await this.#writing
  }
}

function entryBytes(entries: readonly Pick<Entry, 'data'>[]): number {
  let bytes = 0
  for (const { data } of entries) bytes += data.length
  return bytes
}
