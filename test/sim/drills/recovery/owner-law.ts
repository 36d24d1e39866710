/** Law 9, judged only by the writes that clients get through and the files that reach a repository. */

import type { Generation } from './generation.ts'
import type { Repository } from './repository.ts'
import type { Site } from './site.ts'
import type { Stage } from './stage.ts'

/** A cluster that runs reads its repository every 10 seconds. */
const NOTICE_MS = 15_000
/** A log file and a snapshot may be on their way when the repository changes hands. */
const LATE_FILES_MAX = 2

export class OwnerLaw {
  readonly #stage: Stage
  /** The generation whose backup each repository has last begun to get. */
  readonly #savers = new Map<Repository, Generation>()
  /** The generations that another has replaced, with the time from which they must not serve. */
  readonly #replaced = new Map<Generation, { silentFromMs: number; lateFiles: number }>()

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
    if (former !== undefined && former !== generation) this.onReplaced(former, NOTICE_MS)
  }

  /** Also for data that is known to be old before it starts. */
  onReplaced(generation: Generation, graceMs: number): void {
    this.#replaced.set(generation, { silentFromMs: this.#stage.nowMs + graceMs, lateFiles: 0 })
  }

  /** A cluster that has stood still has not been able to read its repository. */
  onResumed(generation: Generation): void {
    if (this.#replaced.has(generation)) this.onReplaced(generation, NOTICE_MS)
  }

  onChosen(generation: Generation): void {
    this.#replaced.delete(generation)
  }

  onServed({ name, generation }: Site): void {
    const silentFromMs = generation && this.#replaced.get(generation)?.silentFromMs
    if (silentFromMs !== undefined && this.#stage.nowMs >= silentFromMs)
      this.#stage.breach(9, `${name} accepts writes, although another cluster owns its repository`)
  }
}
