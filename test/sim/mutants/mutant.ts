/** A known bug that is patched into the sources. */

import type { ProfileName } from '../faults/fault-profiles.ts'
import type { Patch } from './patch.ts'

export interface Mutant extends Patch {
  readonly name: string
  /** The symptom, and the source that the bug is known from. */
  readonly bug: string
  /** More patches of the same mutant. */
  readonly also?: readonly Patch[]
  /** The profile that exposes the bug. Defaults to the usual mix of profiles. */
  readonly profile?: ProfileName
  /** Replaces the schedules, for a bug that they rarely reach. */
  readonly test?: DirectedTest
}

export interface DirectedTest {
  /** The path below `test`. */
  readonly file: string
  readonly name: string
}

export function patchesOf(mutant: Mutant): Patch[] {
  return [mutant, ...(mutant.also ?? [])]
}
