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
export const EXCEPTIONS_SINCE: ReleaseName = '0.10.0'

/** Whether a loss is in the output of one of these commands, and the old output had such a line. */
function hadLine({ kind, path, old }: Loss, commands: readonly string[], line: RegExp): boolean {
  const lines = [old].flat()
  return (
    commands.includes(kind) &&
    path.startsWith('.stdout') &&
    lines.some((one) => line.test(String(one)))
  )
}

export const EXCEPTIONS: readonly Exception[] = [
  {
    name: 'no CNAME in place of records',
    reason:
      'A program cannot follow the CNAME, so its lookup failed although the member had records.',
    covers: ({ kind, path }) =>
      /^(A|AAAA|SRV) for a (program|balancer)$/.test(kind) && /^\.(ever|always)\.CNAME$/.test(path),
  },
  {
    name: 'no quotes in a pipe',
    reason: 'A script could not pass a quoted name to the next command, as it could before 0.10.0.',
    covers: (loss) => hadLine(loss, ['ls', 'schema list'], /^".*\\.*"$/),
  },
  {
    name: 'no tags or escaped line breaks in a pipe',
    reason: 'A script that reads the rest of the line as the address got the tags too.',
    covers: (loss) => hadLine(loss, ['service list'], / \[.*\]$| \{.*\}$|<U\+000[9AD]>/),
  },
  {
    name: 'no totals in a pipe',
    reason: 'A script that adds up a column counted every client twice.',
    covers: (loss) => hadLine(loss, ['clients'], / addresses /),
  },
  {
    name: 'no exit code 0 after a real-time signal',
    reason: 'A job that was killed looked successful.',
    covers: ({ question, path, old, now }) =>
      question.endsWith('it gets a real-time signal') &&
      path === '.exit' &&
      old === 0 &&
      now === 162,
  },
  {
    name: 'no null for an empty value in YAML',
    reason: 'Other programs read `name:` as null, although the key holds an empty text.',
    covers: ({ path, old, now }) =>
      path === '.exported.stdout' && String(now).replaceAll(/: ''$/gm, ':') === old,
  },
  {
    name: 'no death by SIGHUP under nohup',
    reason: 'The job died when its terminal was closed.',
    covers: ({ question, path, old, now }) =>
      /under nohup.*SIGHUP$/.test(question) && path === '.exit' && old === 129 && now === 7,
  },
]
