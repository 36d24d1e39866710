/**
 * The intended differences from the last release. Each is as narrow as it can be, and says why
 * users are better off with it. The list is emptied at each release.
 */

import type { ReleaseName } from '../support/programs/releases.ts'
import type { Loss } from './comparison.ts'

export interface Exception {
  readonly name: string
  readonly reason: string
  readonly covers: (loss: Loss) => boolean
}

/** The release that the exceptions refer to. */
export const EXCEPTIONS_SINCE: ReleaseName = '0.12.0'

export const EXCEPTIONS: readonly Exception[] = []
