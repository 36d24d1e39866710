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
    name: 'a program shares a terminal in its foreground, or else leads its own session',
    reason: "A start script's `kill -- -$$` failed, and a second process doubled our memory.",
    covers: ({ kind, question }) =>
      ['a job that starts a process group', 'a job under setsid'].includes(kind) &&
      !question.includes(', on a terminal,'),
  },
  {
    name: 'exit code 0 after a real-time signal, as Node reports it',
    reason: 'The thread that read the real status took 10 MiB beside every program.',
    covers: ({ question, path }) => question.endsWith('a real-time signal') && path === '.exit',
  },
  {
    name: 'apply exits with 2 for a file that it cannot read',
    reason: 'A script could not tell a broken file from an outage, although the manual said so.',
    covers: ({ path, old, now }) => path === '.exits.apply' && old === 1 && now === 2,
  },
  {
    name: 'a .properties file in Latin-1 needs --encoding',
    reason: 'A file in GBK, or in UTF-8 with one foreign byte, was stored garbled.',
    covers: ({ question }) => /a\.properties.* in Latin-1: .*[^\0-\x7f]/.test(question),
  },
  {
    name: 'apply refuses a source without keys',
    reason: 'The output of a program that had failed looked like a deployment.',
    covers: ({ kind, path, now }) =>
      kind === 'a source without keys' && path === '.exits.apply' && now === 1,
  },
  {
    name: 'export refuses a .env value that its readers disagree about',
    reason: 'Node and dotenv cut or changed the value without a word.',
    covers: ({ path, old, now }) =>
      path === '.exported' && now === undefined && /\w=\\"[^=]*\\\\/.test(JSON.stringify(old)),
  },
  {
    name: 'a bare null in YAML is the empty value, so export quotes that text',
    reason: 'A program got the password "null".',
    covers: ({ question, path, old, now }) =>
      (/^\.stored\.\d+\.1$/.test(path) && /^(null|~)$/.test(String(old)) && now === '') ||
      (path.startsWith('.exported.') &&
        (question.startsWith('/a.yaml/') ? /null|~/ : /: (null|~)$/m).test(String(old))),
  },
  {
    name: 'a lower bound for the revision at a compacted time',
    reason: 'A search for the changes since that time skipped those that a compaction had kept.',
    covers: ({ kind, path, old, now }) =>
      kind.includes('/RevisionAt ') &&
      path.endsWith('earliest_revision') &&
      Number(now) < Number(old),
  },
  {
    name: 'a request for watchers may name a range and a revision',
    reason: '`apply --wait` asks about a folder. The last release ignored these new fields.',
    covers: ({ kind, question, path }) =>
      kind.includes('/Watchers ') &&
      /"(revision|range_?end)":/i.test(question) &&
      path === '.messages.0.revision',
  },
  {
    name: 'an invalid value for tracing or profiling stops the start',
    reason: 'A typo left the feature off with a warning, while every other flag refuses one.',
    covers: ({ kind, question }) =>
      /enable-(pprof|distributed-tracing)$|tracing-sampling-rate$/.test(kind) &&
      !/="(true|false|False|0|128|1000|\+200)"$/.test(question),
  },
]
