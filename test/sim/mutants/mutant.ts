/** A known bug, put back into one place of the sources. */

import type { ProfileName } from '../fault-profiles.ts'
import type { Patch } from './patch.ts'

export interface Mutant extends Patch {
  readonly name: string
  /** What goes wrong, and where the bug is known from. */
  readonly bug: string
  /** Further places that belong to it. */
  readonly also?: readonly Patch[]
  /** The faults among which it shows; all profiles, each as often as usual, when left out. */
  readonly profile?: ProfileName
}

export function patchesOf(mutant: Mutant): Patch[] {
  return [mutant, ...(mutant.also ?? [])]
}
