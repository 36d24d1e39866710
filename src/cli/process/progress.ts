/**
 * Shows the progress of long work in one line that updates in place. It writes only to a terminal,
 * so logs and pipes stay clean.
 *
 *     copying ███████░░░░░░░░░░░░░  35%  350,000 of 1,000,000 keys, 14 s left
 */

import { grouped, keysText, roughDurationText, sizeText } from '../../base/amounts.ts'
import type { ProgressPort } from '../../base/progress.ts'

const BAR_WIDTH = 20
/** Also the delay before the first line, so that quick work shows none. */
const REDRAW_MS = 100
/** An earlier estimate of the remaining time would be far off. */
const ESTIMATE_AFTER_MS = 1000
const CLEAR = '\u001b[K'

export interface ProgressTerminal {
  readonly isTTY?: boolean
  readonly columns?: number
  write(text: string): unknown
}

interface Stage {
  readonly label: string
  readonly total: number
  readonly unit: 'keys' | 'versions' | 'bytes'
  readonly startMs: number
  done: number
}

export class Progress implements ProgressPort {
  readonly #output: ProgressTerminal
  readonly #nowMs: () => number
  #stage: Stage | undefined
  #drawnAtMs: number
  #isDrawn = false

  constructor(output: ProgressTerminal = process.stderr, nowMs = () => performance.now()) {
    this.#output = output
    this.#nowMs = nowMs
    this.#drawnAtMs = nowMs()
  }

  get isShown(): boolean {
    return this.#output.isTTY === true
  }

  add(label: string, amount: number, total: number, unit: Stage['unit'] = 'bytes'): void {
    if (!this.isShown) return
    const nowMs = this.#nowMs()
    if (this.#stage?.label !== label) this.#stage = { label, total, unit, startMs: nowMs, done: 0 }
    this.#stage.done += amount
    if (nowMs - this.#drawnAtMs < REDRAW_MS) return
    this.#drawnAtMs = nowMs
    this.#isDrawn = true
    // A line that wraps cannot be overwritten.
    const line = lineOf(this.#stage, nowMs).slice(0, (this.#output.columns || 80) - 1)
    this.#output.write(`\r${line}${CLEAR}`)
  }

  async during<Result>(work: (progress: this) => Promise<Result>): Promise<Result> {
    this.#stage = undefined
    this.#drawnAtMs = this.#nowMs()
    try {
      return await work(this)
    } finally {
      if (this.#isDrawn) this.#output.write(`\r${CLEAR}`)
      this.#isDrawn = false
    }
  }
}

function lineOf({ label, total, unit, startMs, done: counted }: Stage, nowMs: number): string {
  const done = Math.min(counted, total)
  const share = total === 0 ? 1 : done / total
  const full = Math.round(BAR_WIDTH * share)
  const bar = '█'.repeat(full) + '░'.repeat(BAR_WIDTH - full)
  const percent = `${Math.floor(share * 100)}%`.padStart(4)
  const amounts = {
    keys: `${grouped(done)} of ${keysText(total)}`,
    versions: `${grouped(done)} of ${grouped(total)} versions`,
    bytes: `${sizeText(done)} of ${sizeText(total)}`,
  }[unit]
  const leftMs = ((nowMs - startMs) * (1 - share)) / share
  const isKnown = nowMs - startMs >= ESTIMATE_AFTER_MS && share > 0 && share < 1
  const left = isKnown ? `, ${roughDurationText(leftMs)} left` : ''
  return `${label} ${bar} ${percent}  ${amounts}${left}`
}
