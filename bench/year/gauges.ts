/** Reads each member's memory, open files and disk space once a second. */

import { MEASURES, type Resources } from '../growth/levels.ts'
import { resourcesOf } from '../growth/scenario.ts'
import { median } from '../report/table.ts'
import type { Cleanup } from '../storm/cleanup.ts'
import { judgeLevel, type Period } from './level-verdict.ts'
import { Loops } from './loops.ts'
import type { Member } from './member.ts'
import type { Check } from './verdict.ts'

export class Gauges {
  /** By the member's name. */
  readonly readings: Record<string, (Resources & { readonly atMs: number })[]> = {}

  constructor(members: readonly Member[], cleanup: Cleanup) {
    const loops = new Loops()
    cleanup.add(() => void loops.stop())
    for (const member of members) {
      this.readings[member.name] = []
      loops.every(1000, () => this.#read(member))
    }
  }

  judge(period: Period): Check[] {
    return MEASURES.map(({ key, title, slack }) => {
      const series = Object.entries(this.readings).map(
        ([name, own]) => [name, own.map((it) => ({ atMs: it.atMs, value: it[key] }))] as const,
      )
      return judgeLevel({ title, slack, summary: median }, new Map(series), period)
    })
  }

  #read({ name, pid, dataDir }: Member): void {
    if (pid === undefined) return
    this.readings[name]!.push({ atMs: Date.now(), ...resourcesOf({ pid, dataDir }) })
  }
}
