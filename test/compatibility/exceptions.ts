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
export const EXCEPTIONS_SINCE: ReleaseName = '0.11.0'

export const EXCEPTIONS: readonly Exception[] = [
  {
    name: 'lock stops its job, and forwards signals to it',
    reason: 'A job that had lost its lock ran beside the next one.',
    covers: ({ question }) => /^lock, .*: (its key is deleted|the \w+ gets SIG)/.test(question),
  },
  {
    name: 'no helpers after a stop that ends with 143',
    reason: "A wrapper's server ran on after it was unlisted, or after its lock was released.",
    covers: ({ kind, question, path }) =>
      kind === 'a server that exits with 143' &&
      question.includes(' gets SIG') &&
      path === '.worked',
  },
  {
    name: 'apply refuses a source without keys',
    reason: 'The output of a program that had failed looked like a deployment.',
    covers: ({ kind, path, now }) =>
      kind === 'a source without keys' && path === '.exits.apply' && now === 1,
  },
  {
    name: 'a lower bound for the revision at a compacted time',
    reason: 'A search for the changes since that time skipped those that a compaction had kept.',
    covers: ({ kind, path, old, now }) =>
      kind.includes('/RevisionAt ') &&
      path.endsWith('earliest_revision') &&
      Number(now) < Number(old),
  },
]
