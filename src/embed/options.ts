/**
 * The options of an embedded server: every flag of the command line under its name in camelCase,
 * typed and checked by the same table.
 */

import { readFileSync } from 'node:fs'
import { parseTexts, type Config } from '../config/config.ts'
import { isFlagName, type FLAGS, type FlagName, type Settings } from '../config/flags.ts'
import type { GivenText } from '../config/given-settings.ts'
import type { ServerUrl } from '../config/server-url.ts'
import { clientUrlOf } from '../config/short-address.ts'
import { StartError } from './start-error.ts'

/** `max-txn-ops` is the option `maxTxnOps`. */
type OptionName<Flag extends string> = Flag extends `${infer First}-${infer Rest}`
  ? `${First}${Capitalize<OptionName<Rest>>}`
  : Flag

/** What is written on a command line where the parsed value has another form. */
type TextOf<Flag extends FlagName> = (typeof FLAGS)[Flag]['placeholder'] extends
  'duration' | 'json' | 'version'
  ? string
  : (typeof FLAGS)[Flag]['placeholder'] extends 'members'
    ? string | readonly string[]
    : Settings[Flag] extends readonly (string | ServerUrl)[]
      ? string | readonly string[]
      : Settings[Flag]

/**
 * Every flag has its option, such as `autoCompactionRetention: '1h'` for
 * `--auto-compaction-retention 1h`.
 */
export type FlagOptions = {
  readonly [Flag in FlagName as OptionName<Flag>]?: TextOf<Flag> | undefined
}

/** What `startServer` takes beside the flags. */
export interface OwnOptions {
  /** Where clients connect; 127.0.0.1 when absent. */
  readonly host?: string | undefined
  /** Any free one when absent. */
  readonly port?: number | undefined
  /** Gives the start up, which may else wait for other members for ever. */
  readonly signal?: AbortSignal | undefined
}

export type ServerOptions = OwnOptions & FlagOptions

/** Flags by name, for which the options say nothing. */
export type Defaults = { readonly [Flag in FlagName]?: string }

/** The settings of a server that is about to start, and what is doubtful in them. */
export interface ParsedOptions {
  readonly config: Config
  readonly warnings: readonly string[]
}

/** Throws a StartError. */
export function parseOptions(options: ServerOptions, defaults: Defaults): ParsedOptions {
  const { host = '127.0.0.1', port = 0, signal: _signal, ...flags } = options
  const texts = new Map<string, GivenText>()
  for (const [option, value] of Object.entries(flags)) {
    const flag = option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
    if (!isFlagName(flag) || option.includes('-')) {
      throw new StartError('ERR_OPTION', `there is no option ${option}`)
    }
    if (value !== undefined) texts.set(flag, { value: textOf(value), label: option })
  }
  const url = clientUrlOf(host, port, texts)
  const listened = texts.get('listen-client-urls')?.value ?? url
  const all = { 'listen-client-urls': url, 'advertise-client-urls': listened, ...defaults }
  for (const [flag, value] of Object.entries(all)) {
    if (!texts.has(flag)) texts.set(flag, { value, label: `the default of --${flag}` })
  }
  const parsed = parseTexts(texts, (path) => readFileSync(path))
  if (parsed.type === 'fail') throw new StartError('ERR_OPTION', parsed.message)
  return parsed
}

function textOf(value: string | number | boolean | readonly string[]): string {
  return typeof value === 'object' ? value.join(',') : String(value)
}
