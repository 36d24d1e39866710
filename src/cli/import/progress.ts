/**
 * Shows the progress, rate and remaining time of a copy. A terminal gets one line that updates in
 * place; a log gets a new line every ten seconds.
 *
 *     ███████████▌ 35 % 350,000 of 1,000,000 keys, 48,000/s, 14 s left
 */

const BAR_WIDTH = 30
const TERMINAL_MS = 100
const LOG_MS = 10_000

export interface ProgressOutput {
  readonly isTTY?: boolean
  write(text: string): unknown
}

export class Progress {
  readonly #output: ProgressOutput
  readonly #nowMs: () => number
  readonly #startMs: number
  readonly #total: number
  #done = 0
  #shownAtMs: number

  constructor(total: number, output: ProgressOutput, nowMs: () => number) {
    this.#total = total
    this.#output = output
    this.#nowMs = nowMs
    this.#startMs = nowMs()
    this.#shownAtMs = this.#startMs
  }

  add(keys: number): void {
    this.#done += keys
    const isTerminal = this.#output.isTTY === true
    if (this.#nowMs() - this.#shownAtMs < (isTerminal ? TERMINAL_MS : LOG_MS)) return
    this.#shownAtMs = this.#nowMs()
    this.#output.write(
      isTerminal ? `\r${this.#bar()} ${this.#text()}\u001b[K` : `${this.#text()}\n`,
    )
  }

  /** Clears the line for the next output. */
  end(): void {
    if (this.#output.isTTY === true) this.#output.write('\r\u001b[K')
  }

  #bar(): string {
    const full = Math.round(BAR_WIDTH * this.#share)
    return '█'.repeat(full) + '░'.repeat(BAR_WIDTH - full)
  }

  #text(): string {
    const seconds = (this.#nowMs() - this.#startMs) / 1000
    const rate = this.#done / Math.max(seconds, 0.001)
    const leftSeconds = (this.#total - this.#done) / Math.max(rate, 0.001)
    const percent = `${Math.floor(this.#share * 100)} %`.padStart(5)
    const keys = `${grouped(this.#done)} of ${keysText(this.#total)}`
    return `${percent}  ${keys}, ${grouped(rate)}/s, ${durationText(leftSeconds)} left`
  }

  get #share(): number {
    return this.#total === 0 ? 1 : Math.min(1, this.#done / this.#total)
  }
}

/** "1 key", "1,234 keys" */
export function keysText(count: number): string {
  return `${grouped(count)} ${count === 1 ? 'key' : 'keys'}`
}

/** 1,234,567 */
export function grouped(value: number): string {
  return Math.round(value).toLocaleString('en-US')
}

function durationText(seconds: number): string {
  const whole = Math.max(0, Math.ceil(seconds))
  if (whole < 60) return `${whole} s`
  const minutes = Math.ceil(whole / 60)
  return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`
}
