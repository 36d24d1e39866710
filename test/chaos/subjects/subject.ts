/** A process of ours that is a client of the cluster: a program, a command or a standby. */

import type { Child, ExitResult } from '../../support/processes/child-process.ts'
import type { Exit, ObservedProcess } from '../laws/lifetime.ts'
import type { Duty } from '../ports.ts'

export interface SubjectKind {
  /** Returns the newest revision that the process is known to have been served. */
  readonly revision: () => number | Promise<number>
  /** It resumes a watch from that revision, so a compaction must not overtake it. */
  readonly isWatching: boolean
  readonly exits?: readonly Exit[]
}

export class Subject implements ObservedProcess {
  readonly name: string
  readonly exits: readonly Exit[]
  readonly #child: Child
  readonly #kind: SubjectKind
  #revision = 1
  #isToEnd = false

  constructor(name: string, child: Child, kind: SubjectKind) {
    this.name = name
    this.exits = kind.exits ?? [0]
    this.#child = child
    this.#kind = kind
  }

  get pid(): number {
    return this.#child.pid
  }

  get output(): string {
    return this.#child.output
  }

  /** It runs, and has not been told to end. */
  get isActive(): boolean {
    return this.#child.running && !this.#isToEnd
  }

  get endedByItself(): boolean {
    return !this.#child.running && !this.#isToEnd
  }

  /** The highest revision that may be compacted without breaking its watch. */
  get compactable(): number {
    return this.#kind.isWatching && this.#child.running ? this.#revision : Infinity
  }

  /** Updates `compactable`. */
  async poll(): Promise<void> {
    if (this.#kind.isWatching && this.isActive) await this.#refresh().catch(() => undefined)
  }

  /** The subject must get past this revision. */
  dutyAfter(revision: number): Duty {
    const attempt = async (): Promise<void> => {
      await this.#refresh()
      // The law of lifetime reports a subject that has ended.
      if (this.#revision > revision || this.endedByItself) return
      const last = this.#child.stderr.trimEnd().split('\n').at(-1)
      throw new Error(`it is at revision ${this.#revision}, not past ${revision}: ${last}`)
    }
    return { party: this.name, attempt }
  }

  signal(name: NodeJS.Signals): void {
    this.#child.signal(name)
  }

  exited(): Promise<ExitResult> {
    return this.#child.exited
  }

  terminate(): Promise<ExitResult> {
    this.#isToEnd = true
    this.signal('SIGTERM')
    this.signal('SIGCONT')
    return this.exited()
  }

  async #refresh(): Promise<void> {
    if (!this.#child.running) return
    const revision = await this.#kind.revision()
    this.#revision = Math.max(this.#revision, revision)
  }
}
