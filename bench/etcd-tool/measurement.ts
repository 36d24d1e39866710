/**
 * Measures running clusters with etcd's `benchmark` program, load by load. They take short turns,
 * because the speed of a shared machine changes by a third within a minute.
 *
 * Work that a server puts off until after its turn counts in its CPU time, but not against its
 * rate, and may slow the next server's turn.
 */

import { reasonOf } from '../../src/base/reason.ts'
import type { Options } from '../options.ts'
import { figureText, MICROS, RATE, type Unit } from '../report/row.ts'
import { median } from '../report/table.ts'
import { backAndForth } from '../turns.ts'
import {
  callsFor,
  WARM_UP,
  WATCH_PUTS_PER_SECOND,
  watchWords,
  wordsOf,
  type Load,
} from './loads.ts'
import { Runs, type Contender } from './runs.ts'
import { warmUp } from './warm-up.ts'

export interface RowName extends Unit {
  readonly name: string
  readonly aim: number
}

export interface Figure {
  readonly value: number
  readonly cpuMicros?: number
}

export interface Sample {
  readonly row: RowName
  readonly target: string
  /** Undefined if a call failed. */
  readonly figure: Figure | undefined
}

/** One server's part in a measurement. */
export interface Trial {
  takeTurn(): Promise<unknown>
  /** Returns one figure for each row, after the last turn. */
  figures(): readonly Figure[]
}

type Settings = Pick<Options, 'seconds' | 'warmUpSeconds' | 'rowPattern'>

const TURN_SECONDS = 0.35
/** A fresh server and a single client warm up this many times as long as other rows. */
const LONG_WARM_UP = 3
/** The tool sends the first second's puts without a pause, so a turn has two more. */
const WATCH_TURN_SECONDS = 2

export const WATCH_ROWS: readonly RowName[] = ['mean', 'p99'].map((figure) => {
  return { name: `event to 100 watchers, ${figure}`, aim: 1, ...MICROS }
})

export class Measurement {
  readonly samples: Sample[] = []
  readonly contenders: readonly Contender[]
  readonly #settings: Settings

  constructor(contenders: readonly Contender[], settings: Settings) {
    this.contenders = contenders
    this.#settings = settings
  }

  /** A failure is not reported here: the rows that follow show it. */
  async warmUp(): Promise<void> {
    const seconds = LONG_WARM_UP * this.#settings.warmUpSeconds
    for (const load of WARM_UP) await warmUp(this.contenders, load, seconds, () => undefined)
  }

  async rates(loads: readonly Load[]): Promise<void> {
    for (const load of loads) await this.#rate(load)
  }

  /** Measures the time from a put's response to its event. */
  watchLatency(): Promise<void> {
    const { seconds, warmUpSeconds } = this.#settings
    const turns = Math.ceil(seconds / WATCH_TURN_SECONDS)
    return this.record(WATCH_ROWS, turns, async (contender) => {
      await contender.run(watchWords(Math.ceil(warmUpSeconds * WATCH_PUTS_PER_SECOND)))
      const puts = (WATCH_TURN_SECONDS + 1) * WATCH_PUTS_PER_SECOND
      const runs = new Runs(contender)
      return {
        takeTurn: () => runs.add(watchWords(puts), puts),
        figures: () => [
          { value: runs.medianMicros('meanSeconds'), cpuMicros: runs.cpuMicros },
          { value: runs.medianMicros('p99Seconds') },
        ],
      }
    })
  }

  /**
   * Adds a sample for each row and server. A server that fails gets no figure, and no more turns.
   */
  async record(
    rows: readonly RowName[],
    turns: number,
    prepare: (contender: Contender) => Promise<Trial>,
  ): Promise<void> {
    if (!rows.some(({ name }) => this.#settings.rowPattern.test(name))) return
    const trials = new Map<Contender, Trial>()
    const drop = (contender: Contender) => (error: unknown) => {
      console.error(`${contender.target.label}: ${reasonOf(error)}`)
      trials.delete(contender)
    }
    for (const contender of this.contenders) {
      await prepare(contender).then((trial) => trials.set(contender, trial), drop(contender))
    }
    for (const contender of backAndForth(this.contenders, turns)) {
      await trials.get(contender)?.takeTurn().catch(drop(contender))
    }
    for (const contender of this.contenders) {
      const figures = trials.get(contender)?.figures() ?? []
      for (const [i, row] of rows.entries()) this.#add(row, contender.target.label, figures[i])
    }
  }

  #add(row: RowName, target: string, figure: Figure | undefined): void {
    this.samples.push({ row, target, figure })
    const cpu = figure?.cpuMicros === undefined ? '' : `, ${figureText(MICROS, figure.cpuMicros)}`
    const text = figure === undefined ? 'failed' : figureText(row, figure.value) + cpu
    console.error(`${target}: ${row.name}: ${text}`)
  }

  async #rate(load: Load): Promise<void> {
    const { seconds, warmUpSeconds, rowPattern } = this.#settings
    if (!rowPattern.test(load.name)) return
    const warmSeconds = warmUpSeconds * (load.clients === 1 ? LONG_WARM_UP : 1)
    const turns = Math.ceil(seconds / TURN_SECONDS)
    const failures = new Map<Contender, unknown>()
    const rates = await warmUp(this.contenders, load, warmSeconds, (one, error) =>
      failures.set(one, error),
    )
    const estimates: number[] = []
    // All servers get the same calls, so that the start and the end of a turn weigh the same.
    const calls = (): number =>
      Math.max(load.clients, Math.round(callsFor(load, median(estimates), seconds) / turns))
    await this.record([{ name: load.name, aim: load.aim, ...RATE }], turns, async (contender) => {
      const estimate = rates.get(contender)
      if (estimate === undefined) throw failures.get(contender)
      if (estimate > (load.perSecondMax ?? Infinity)) {
        throw new Error(`${Math.round(estimate)} puts/s are too many for a slow disk`)
      }
      estimates.push(estimate)
      const runs = new Runs(contender)
      return {
        takeTurn: () => runs.add(wordsOf(load, calls()), calls()),
        figures: () => [{ value: runs.perSecond, cpuMicros: runs.cpuMicros }],
      }
    })
  }
}
