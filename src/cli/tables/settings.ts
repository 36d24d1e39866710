/** The commands for applications' settings. */

import type { CommandEntry, FlagSpec, ValueSpec } from '../command-spec.ts'
import type * as Schemas from '../actions/schemas.ts'
import type * as Files from '../files/file-commands.ts'
import { append } from '../value-parsers.ts'
import { DIFF_FLAGS } from './shared.ts'

const files = (): Promise<typeof Files> => import('../files/file-commands.ts')
const schemas = (): Promise<typeof Schemas> => import('../actions/schemas.ts')

const PATTERN: ValueSpec = {
  syntax: '<pattern>',
  help: 'keys, with * for any part of a name and a final ** for any rest; a final / for whole folders',
  kind: 'key',
}
const OWN = { formats: ['simple'], isExtension: true } as const
const FOLDER: ValueSpec = {
  syntax: '<folder>',
  help: 'a key prefix; a missing final / is added',
  kind: 'key',
}
const FORMATS = ['yaml', 'json', 'env', 'properties', 'dir']
const FORMAT: FlagSpec = {
  syntax: '--format <format>',
  help: "the file's format, if its name does not tell",
  choices: FORMATS,
}
const SOURCE = {
  args: [
    FOLDER,
    { syntax: '[file]', help: 'a file, a directory, or - for standard input', kind: 'file' },
  ],
  flags: [
    {
      syntax: '--from-prefix <folder>',
      help: 'take the keys of this folder, in the cluster or in the file',
      kind: 'key',
    },
    { ...FORMAT, choices: [...FORMATS, 'consul', 'key-list'] },
    {
      syntax: '--profile <names>',
      help: "merge a Spring file's documents for these profiles, separated by commas",
      parse: appendNames,
    },
    {
      syntax: '--lock-keys <action>',
      help: 'how to treat names in a JSON list of keys that look like locks',
      choices: ['skip', 'write'],
    },
    {
      syntax: '--schema <file>',
      help: 'check the resulting folder against this JSON Schema',
      kind: 'file',
    },
    ...DIFF_FLAGS,
  ],
} as const

function appendNames(text: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, ...text.split(',').map((name) => name.trim())]
}

export const SETTINGS_COMMANDS = {
  export: {
    summary: 'Write a folder of keys as a file',
    details:
      'Prints YAML by default. It skips keys with a lease. ' +
      "Several folders are merged: a later folder's key replaces the same key of an earlier one.",
    args: [{ ...FOLDER, syntax: '<folder...>' }],
    flags: [
      {
        syntax: '-o, --output <path>',
        help: 'write this file, or a directory if it ends in /',
        kind: 'file',
      },
      FORMAT,
      {
        syntax: '--optional <folder>',
        help: 'let this one of the folders have no keys; may be repeated',
        kind: 'key',
        parse: append,
      },
    ],
    ...OWN,
    load: async () => (await files()).exportFolder,
  },
  diff: {
    summary: 'Compare a folder of keys with a file',
    details:
      'Shows what "apply --prune" would do. Exits with 0 if they are equal, 1 if not, and 2 on an error.',
    ...SOURCE,
    ...OWN,
    failureCode: 2,
    load: async () => (await files()).diffFolder,
  },
  apply: {
    summary: 'Make a folder of keys equal to a file',
    details:
      'Shows the difference, asks, writes it, and prints the command that undoes it. ' +
      'It leaves keys that have a lease or that somebody changes in the meantime, and then exits with 3.',
    args: SOURCE.args,
    flags: [
      ...SOURCE.flags,
      { syntax: '--prune', help: 'also delete the keys that the file lacks' },
      {
        syntax: '--force',
        help: 'accept a source without keys, and let --prune shrink the folder by more than half',
      },
      { syntax: '--dry-run', help: 'only show the difference' },
      { syntax: '-y, --yes', help: 'do not ask; required without a terminal' },
    ],
    ...OWN,
    load: async () => (await files()).applyToFolder,
  },
  schema: {
    summary: 'Make the server refuse values that break a JSON Schema',
    isExtension: true,
    subcommands: {
      set: {
        summary: 'Put a schema on the keys that match a pattern',
        details:
          'Lists the stored values that break it, and the members that do not check it. If there are any, it exits with 3.',
        args: [
          PATTERN,
          { syntax: '<file>', help: 'the schema, or - for standard input', kind: 'file' },
        ],
        flags: [
          { syntax: '--force', help: 'accept a schema without a type, or with an unknown keyword' },
        ],
        ...OWN,
        load: async () => (await schemas()).setSchema,
      },
      get: {
        summary: 'Print a schema',
        args: [PATTERN],
        ...OWN,
        load: async () => (await schemas()).getSchema,
      },
      list: {
        summary: 'List the patterns that have a schema',
        flags: [
          { syntax: '--pretty', help: 'quote patterns with control characters, as on a terminal' },
        ],
        ...OWN,
        load: async () => (await schemas()).listSchemas,
      },
      delete: {
        summary: 'Delete a schema',
        args: [PATTERN],
        ...OWN,
        load: async () => (await schemas()).deleteSchema,
      },
      check: {
        summary: 'List the stored values that break a schema',
        details: 'Exits with 3 if there are any.',
        args: [{ ...PATTERN, syntax: '[pattern]' }],
        ...OWN,
        load: async () => (await schemas()).checkSchemas,
      },
    },
  },
  watchers: {
    summary: 'List the clients that watch a key, and whether they have its latest change',
    args: [{ syntax: '<key>', help: 'the key', kind: 'key' }],
    ...OWN,
    formats: ['simple', 'json'],
    load: async () => (await import('../actions/watchers.ts')).listWatchers,
  },
} satisfies Record<string, CommandEntry>
