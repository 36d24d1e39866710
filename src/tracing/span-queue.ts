/**
 * Holds finished spans, and exports one batch at a time. The SDK's own queue drops spans silently, and
 * only after they are built. This one reports that it is full, so that no further trace starts.
 */

import type { ReadableSpan, SpanProcessor } from '@opentelemetry/sdk-trace'
import { reasonOf } from '../base/reason.ts'

/** A span takes about 1 kB. */
export const SPANS_MAX = 2048
/** The rest of the queue is for the traces that have started. */
const FULL_SPANS = 1536
/** A batch is encoded in one turn. */
const BATCH_SPANS = 256
/** The wait for a batch to fill, and after a failure. */
const PAUSE_MS = 200

export const BEHIND = 'the collector does not keep up'

export interface ExportPorts {
  /** It must settle within a time limit. */
  readonly send: (spans: ReadableSpan[]) => Promise<unknown>
  readonly onDropped: (reason: string) => void
}

export class SpanQueue implements SpanProcessor {
  readonly #ports: ExportPorts
  readonly #spans: ReadableSpan[] = []
  #timer: NodeJS.Timeout | undefined
  #isSending = false
  #hasFailed = false

  constructor(ports: ExportPorts) {
    this.#ports = ports
  }

  get isFull(): boolean {
    return this.#spans.length >= FULL_SPANS
  }

  onStart(): void {}

  onEnd(span: ReadableSpan): void {
    if (this.#spans.length >= SPANS_MAX) return this.#ports.onDropped(BEHIND)
    this.#spans.push(span)
    this.#schedule()
  }

  /** A member never waits for its collector, not even when it stops. */
  async forceFlush(): Promise<void> {}

  async shutdown(): Promise<void> {}

  #schedule(): void {
    if (this.#isSending || this.#spans.length === 0) return
    if (this.#spans.length >= BATCH_SPANS && !this.#hasFailed) void this.#send()
    else this.#timer ??= setTimeout(() => void this.#send(), PAUSE_MS).unref()
  }

  async #send(): Promise<void> {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#isSending = true
    try {
      await this.#ports.send(this.#spans.splice(0, BATCH_SPANS))
      this.#hasFailed = false
    } catch (error) {
      this.#hasFailed = true
      this.#ports.onDropped(reasonOf(error))
    }
    this.#isSending = false
    this.#schedule()
  }
}
