/**
 * Manages the state's directory and its atomic replacement. Next to `state` there may be:
 *
 *   state.staging    a state that is being staged, or was when the process exited
 *   state.staged     a complete and durable state that is not live yet
 *   state.old        the previous live state
 *
 *   stage     state  state.staging
 *   publish   state  state.staged
 *   switch           state.staged  state.old      ◄─ a crash here: the start finishes the switch
 *             state                state.old
 *   remove    state
 *
 * Every step is one rename, synced before the next. Invariant: `state` is always complete. It is
 * absent only between the two renames of the switch, and then both other directories exist.
 */

import { basename, dirname } from 'node:path'

import type { Files } from '../files.ts'
import { hasMovable } from '../movable-directories.ts'

const STAGING = '.staging'
const STAGED = '.staged'
const OLD = '.old'

/** Whether a member directory that lists `names` holds a state, or one half switched. */
export function hasState(names: readonly string[]): boolean {
  return hasMovable(names, 'state') || isHalfSwitched(names, 'state')
}

function isHalfSwitched(names: readonly string[], state: string): boolean {
  return names.includes(state + STAGED) && names.includes(state + OLD)
}

export class StateDirectory {
  /** The state in use. */
  readonly live: string
  readonly staging: string
  readonly files: Files
  readonly #staged: string
  readonly #old: string
  readonly #parent: string
  readonly #name: string

  constructor(files: Files, path: string) {
    this.files = files
    this.live = path
    this.staging = path + STAGING
    this.#staged = path + STAGED
    this.#old = path + OLD
    this.#parent = dirname(path)
    this.#name = basename(path)
  }

  /**
   * Finishes a switch that a crash interrupted. Returns false if the state is missing although
   * there are traces of one.
   */
  async recover(): Promise<boolean> {
    await this.files.makeMovable?.(this.#parent, this.#name)
    const names = await this.files.names(this.#parent)
    if (names.includes(this.#name)) return true
    if (isHalfSwitched(names, this.#name)) {
      await this.files.move(this.#staged, this.live)
      return true
    }
    return ![STAGING, STAGED, OLD].some((ending) => names.includes(this.#name + ending))
  }

  /** Marks the staged state as complete, durably. Its files must be closed. */
  async publish(): Promise<void> {
    await this.files.syncTree(this.staging)
    await this.files.move(this.staging, this.#staged)
  }

  /** Makes the published state live. The files of both states must be closed. */
  async switch(): Promise<void> {
    await this.files.move(this.live, this.#old)
    await this.files.move(this.#staged, this.live)
  }

  async removeStaged(): Promise<void> {
    for (const path of [this.staging, this.#staged]) await this.files.remove(path)
  }

  async removeOld(): Promise<void> {
    await this.files.remove(this.#old)
  }
}
