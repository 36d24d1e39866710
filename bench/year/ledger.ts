/**
 * Finds lost writes. Each key has one writer, which reads the key before each write and once at the
 * end, so every acknowledged write is checked before the next one hides it.
 */

import { count } from '../report/table.ts'
import type { Reading } from './level-verdict.ts'
import { judged, type Check } from './verdict.ts'

/** Undefined means that the key is absent. */
type Value = string | undefined

export class Ledger {
  /** The milliseconds that each acknowledged write took. */
  readonly latencies: Reading[] = []
  /** The last acknowledged value of each key, and the later ones whose outcome is unknown. */
  readonly #possible = new Map<string, Value[]>()
  readonly #unread = new Set<string>()
  readonly #losses: string[] = []
  #failures = 0

  get keys(): string[] {
    return [...this.#possible.keys()]
  }

  /** `send` must write only if the key is unchanged since its read, and reject unless it has. */
  async write(key: string, value: Value, send: () => Promise<unknown>): Promise<boolean> {
    const startMs = performance.now()
    try {
      await send()
    } catch {
      this.#failures++
      this.#possible.set(key, [...this.#possibleFor(key), value])
      return false
    }
    this.latencies.push({ atMs: Date.now(), value: performance.now() - startMs })
    this.#possible.set(key, [value])
    this.#unread.add(key)
    return true
  }

  /** Records the result of a linearizable read. */
  read(key: string, value: Value): void {
    this.#unread.delete(key)
    const possible = this.#possibleFor(key)
    if (possible.includes(value)) return
    this.#losses.push(`${key} is ${value ?? 'absent'} instead of ${possible[0] ?? 'absent'}`)
    this.#possible.set(key, [value])
  }

  /** Returns the longest stretch of a period without an acknowledged write. */
  longestPauseMs(fromMs: number, toMs: number): number {
    const times = this.latencies.map(({ atMs }) => atMs).filter((ms) => fromMs < ms && ms < toMs)
    return [...times, toMs].reduce(
      (most, ms, i) => Math.max(most, ms - (times[i - 1] ?? fromMs)),
      0,
    )
  }

  judge(name: string): Check {
    const acknowledged = this.latencies.length
    const unread = this.#unread.size
    const readBack = unread === 0 ? 'all read back' : `${count(unread)} not read back`
    const evidence = `${count(acknowledged)} acknowledged, ${readBack}; ${count(this.#failures)} got an error`
    return judged(name, this.#losses, unread === 0 ? acknowledged : 0, evidence)
  }

  #possibleFor(key: string): Value[] {
    return this.#possible.get(key) ?? [undefined]
  }
}
