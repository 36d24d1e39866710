/** The commands that measure and limit folders. */

import type * as Quotas from './quotas.ts'
import type { CommandEntry, ValueSpec } from '../syntax/command-spec.ts'
import { parseByteSize, parseWholeNumber } from '../syntax/value-parsers.ts'
import { CONSISTENCY } from '../syntax/shared-flags.ts'

const quotas = (): Promise<typeof Quotas> => import('./quotas.ts')

const OWN = { formats: ['simple', 'json'], isExtension: true } as const
const PREFIX: ValueSpec = { syntax: '<prefix>', help: 'a folder, such as /batch/', kind: 'key' }

export const USAGE_COMMANDS = {
  du: {
    summary: 'Show the largest keys and folders directly below a prefix',
    details: 'History is the old versions and deleted keys that a compaction would free.',
    args: [{ ...PREFIX, syntax: '[prefix]', help: `${PREFIX.help}; without it, the top level` }],
    flags: [
      {
        syntax: '--limit <count>',
        help: 'show this many entries instead of 20, up to 1000',
        parse: parseWholeNumber,
      },
      CONSISTENCY,
    ],
    ...OWN,
    load: async () => (await import('./folder-sizes.ts')).du,
  },
  quota: {
    summary: 'Limit the keys and bytes of a folder',
    isExtension: true,
    subcommands: {
      set: {
        summary: 'Set or replace the quota of a prefix',
        details: 'Lists the members that do not enforce it. If there are any, it exits with 3.',
        args: [PREFIX],
        flags: [
          { syntax: '--keys <count>', help: 'the limit for keys', parse: parseWholeNumber },
          {
            syntax: '--bytes <size>',
            help: 'the limit for bytes, including history, such as 100MB or 1GiB',
            parse: parseByteSize,
          },
        ],
        ...OWN,
        load: async () => (await quotas()).setQuota,
      },
      list: {
        summary: 'List the quotas and their use',
        ...OWN,
        load: async () => (await quotas()).listQuotas,
      },
      delete: {
        summary: 'Delete the quota of a prefix',
        args: [PREFIX],
        ...OWN,
        load: async () => (await quotas()).deleteQuota,
      },
    },
  },
} satisfies Record<string, CommandEntry>
