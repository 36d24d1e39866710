/**
 * Laws 9 and 10, judged only by the writes that clients get through and the files that reach a
 * repository.
 */

import type { Generation } from './generation.ts'
import type { Serving } from './member-run.ts'
import type { Repository } from './repository.ts'
import type { Site } from './site.ts'
import type { Stage } from './stage.ts'

/** A log file and a snapshot may be on their way when the repository changes hands. */
const LATE_FILES_MAX = 2

export class OwnerLaw {
  readonly #stage: Stage
  /** The generation whose backup each repository has last begun to get. */
  readonly #savers = new Map<Repository, Generation>()
  /** The generations that another has replaced. */
  readonly #replaced = new Map<Generation, { mayServe: boolean; lateFiles: number }>()
  /** The members that have run while their cluster accepted a write. */
  readonly #served = new WeakSet<Serving>()
  /** The members that have stood still together with their whole cluster. */
  readonly #frozen = new WeakSet<Serving>()
  /** The sites that must serve even after a start of all members. */
  readonly unfenced = new Set<Site>()

  constructor(stage: Stage) {
    this.#stage = stage
  }

  onSaved(generation: Generation, repository: Repository, name: string): void {
    const replaced = this.#replaced.get(generation)
    if (replaced !== undefined) {
      if (++replaced.lateFiles > LATE_FILES_MAX)
        this.#stage.breach(9, `a replaced cluster of ${generation.line.name} has saved ${name}`)
      return
    }
    const former = this.#savers.get(repository)
    this.#savers.set(repository, generation)
    if (former !== undefined && former !== generation) this.onReplaced(former)
  }

  /** Also for data that is known to be old before it starts. */
  onReplaced(generation: Generation): void {
    this.#replaced.set(generation, { mayServe: true, lateFiles: 0 })
  }

  /** All members are about to start, and have been down since before any replacement. */
  onReturn({ generation }: Site): void {
    const replaced = generation && this.#replaced.get(generation)
    if (replaced !== undefined) replaced.mayServe = false
  }

  onFrozen({ machines }: Site): void {
    for (const { serving } of machines) if (serving) this.#frozen.add(serving)
  }

  onChosen(generation: Generation): void {
    this.#replaced.delete(generation)
  }

  onServed({ name, generation, machines }: Site): void {
    for (const { serving } of machines) if (serving) this.#served.add(serving)
    if (generation && this.#replaced.get(generation)?.mayServe === false)
      this.#stage.breach(9, `${name} accepts writes, although it was replaced while it was down`)
  }

  onFenced(site: Site): void {
    const hasServed = site.machines.some(
      ({ serving }) => serving && this.#served.has(serving) && !this.#frozen.has(serving),
    )
    if (hasServed) this.#stage.breach(10, `${site.name} has stopped serving`)
    else if (this.unfenced.has(site)) this.#stage.breach(10, `${site.name} is fenced at its start`)
  }
}
