/**
 * An internal watch: a stream of the hub that is read one output at a time. A reader that pauses
 * costs no more than a slow client.
 */

import type { KeyRange } from '../../../base/key-range.ts'
import type { WatchHub } from '../../../mvcc/watch-hub.ts'
import type { WatchOutput } from '../../../mvcc/watch-output.ts'
import type { WatchStream } from '../../../mvcc/watch-stream.ts'

/** A `startRevision` of 0 means the next revision. */
export interface KeyWatchOptions {
  readonly startRevision: number
  readonly only: 'puts' | 'deletes' | 'both'
}

export class KeyWatch {
  readonly #stream: WatchStream
  #wake: (() => void) | undefined
  #isClosed = false

  constructor(hub: WatchHub) {
    // This runs during a commit, so it only wakes the reader, which continues later.
    this.#stream = hub.open(() => this.#wake?.())
  }

  add(range: KeyRange, { startRevision, only }: KeyWatchOptions): void {
    this.#stream.create(0n, {
      range,
      startRevision,
      withoutPuts: only === 'deletes',
      withoutDeletes: only === 'puts',
      withPrevious: false,
      progressNotify: false,
      fragment: false,
    })
  }

  /**
   * Resolves with events or a 'compacted' output, or with undefined once closed. Of a 'stored'
   * output, only the revision may be used.
   */
  async next(): Promise<WatchOutput | undefined> {
    while (!this.#isClosed) {
      const output = this.#stream.take()
      if (output === undefined) await new Promise<void>((resolve) => (this.#wake = resolve))
      else if (output.type !== 'created') {
        this.#stream.discard(output)
        return output
      }
    }
    return undefined
  }

  /** Idempotent. Must not be called during a commit. */
  close(): void {
    this.#isClosed = true
    this.#stream.close()
    this.#wake?.()
  }
}
