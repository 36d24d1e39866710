/**
 * The types of the command tables. A table is plain data, so help, completion and the manual can
 * read it without loading any command's code.
 */

import type { Command } from 'commander'
import type { ClientOptions, EtcdClient } from '../../client/etcd-client.ts'
import type { Input } from '../process/input.ts'

export const FORMATS = ['simple', 'json', 'table', 'fields', 'protobuf'] as const
export type Format = (typeof FORMATS)[number]

/** The sort of thing that an argument or a flag's value names. */
export type ValueKind =
  | 'key'
  | 'lease'
  | 'member'
  | 'user'
  | 'role'
  | 'endpoint'
  | 'context'
  | 'file'
  | 'folder'
  | 'program'

export interface ValueSpec {
  /** In commander's syntax: `<key>`, `[value]`, `[args...]`, `-i, --interactive`, `--rev <n>`. */
  readonly syntax: string
  readonly help: string
  readonly kind?: ValueKind
  readonly choices?: readonly string[]
  /** Throws an InvalidArgumentError. `earlier` is the value so far, for a repeated flag. */
  readonly parse?: (text: string, earlier: never) => unknown
}

export interface FlagSpec extends ValueSpec {
  readonly default?: unknown
  /** Replaces `default` in the help. */
  readonly shownDefault?: string
  readonly isRequired?: boolean
  /** Flags that cannot be given with this one, in camel case: `releaseLeases`. */
  readonly conflicts?: readonly string[]
  /** The help lists it with the connection flags, and its `ETCDCTL_*` variable works too. */
  readonly isConnection?: boolean
}

interface Described {
  /** One line for lists of commands: an imperative without a full stop. */
  readonly summary: string
  /** Follows the summary in the command's own help. Indented lines are not wrapped. */
  readonly details?: string
  /** Replaces the summary and the details in the command's own help. */
  readonly description?: string
  /** Marks a command that etcdctl lacks: it has no abbreviations, and a flag beats its variable. */
  readonly isExtension?: boolean
  /** A flag beats its variable, as it has since 0.2.0, although etcdctl rejects setting both. */
  readonly flagBeatsVariable?: boolean
  /** Omits the command from help, completion and the manual. */
  readonly isHidden?: boolean
}

export interface CommandSpec extends Described {
  readonly args?: readonly ValueSpec[]
  readonly flags?: readonly FlagSpec[]
  /** The values of `--write-out`. The flag is ignored if this is undefined, and absent if empty. */
  readonly formats?: readonly Format[]
  /**
   * Surplus arguments only cause a warning, because etcdctl ignores them. Set it only where no
   * argument could be meant to choose the keys, the value or the server.
   */
  readonly ignoresExtraArgs?: boolean
  /** The command calls no server: it accepts the connection flags and ignores them. */
  readonly isOffline?: boolean
  /** The command declares some of the connection flags itself, and accepts no others. */
  readonly hasOwnConnection?: boolean
  /** The exit code of a failure, for a command that uses code 1 to report a result. */
  readonly failureCode?: number
  /** Follows an error in the arguments or flags. */
  readonly usageHint?: string
  readonly load: () => Promise<Action>
}

export interface GroupSpec extends Described {
  readonly subcommands: CommandTable
  /** Replaces the generated help. */
  readonly usage?: string
}

export type CommandEntry = CommandSpec | GroupSpec
export type CommandTable = Readonly<Record<string, CommandEntry>>

export interface OutputFlags {
  readonly writeOut: Format
  readonly hex?: boolean
  readonly pretty?: boolean
}

/** One run of a command. `Args` and `Flags` are the results of the parsers in its table. */
export interface Invocation<Args = readonly [], Flags = object> {
  readonly args: Args
  readonly flags: Flags & OutputFlags
  /** The words after `--`, which `args` includes too; undefined without `--`. */
  readonly afterDashes: readonly string[] | undefined
  readonly command: Command
  readonly options: ClientOptions
  /** Connects on its first call, and is closed when the action returns. */
  readonly client: EtcdClient
  readonly input: Input
}

/** Resolves with the exit code, or with nothing for 0. An error's message is shown to the user. */
export type Action = (invocation: Invocation<never, never>) => Promise<number | void>

export function shownIn(table: CommandTable): [name: string, CommandEntry][] {
  return Object.entries(table).filter(([, entry]) => entry.isHidden !== true)
}
