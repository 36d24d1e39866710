/**
 * What the commands for clients have in common: the flags that say which server is meant, by
 * etcdctl's names and variables, and how an outcome is told.
 */

import { Command, CommanderError, InvalidArgumentError, Option } from 'commander'
import { endOfPrefix } from '../base/key-range.ts'
import { ZERO_KEY, keyFromText, type Key } from '../base/key.ts'
import { reasonOf } from '../base/reason.ts'
import { MAX_TIMER_MS, parseDurationMs, timerMs } from '../config/durations.ts'
import { HELP_LAYOUT } from '../config/help-layout.ts'
import { invisibleIn, listItems, parseInteger, visible } from '../config/texts.ts'
import type { DialTls } from '../client/dial.ts'
import type { ClientOptions } from '../client/etcd-client.ts'
import { parseFlags } from './flag-forms.ts'

export interface ClientFlags {
  readonly endpoints: readonly string[]
  readonly cacert?: string
  readonly cert?: string
  readonly key?: string
  readonly insecureSkipTlsVerify?: boolean
  readonly user?: string
  readonly password?: string
  readonly dialTimeout: number
  readonly commandTimeout: number
}

const DEFAULT_ENDPOINTS: readonly string[] = ['127.0.0.1:2379']

/** The words and flags do not go together. */
export class UsageError extends Error {
  override readonly name = 'UsageError'
}

/** Throws a sentence, or resolves with the exit code. */
type Action = (client: ClientOptions, words: readonly string[]) => Promise<number>

export function clientCommand(name: string, description: string): Command {
  return new Command(`quorate ${name}`)
    .description(description)
    .exitOverride()
    .showSuggestionAfterError()
    .configureHelp(HELP_LAYOUT)
    .optionsGroup('Options:')
}

/** Reads `words` and runs the command. 0: it went well, 1: it did not, 2: the flags are wrong. */
export async function runClientCommand(
  command: Command,
  words: readonly string[],
  run: Action,
): Promise<number> {
  for (const one of connectionOptions()) command.addOption(one)
  // Whoever reads no further, as `| head` does, has seen enough.
  process.stdout.on('error', () => process.exit(0))
  try {
    parseFlags(command, words)
    return await run(await clientOptions(command.opts<ClientFlags>()), command.args)
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 2
    process.stderr.write(`Error: ${visible(withHint(reasonOf(error), command))}\n`)
    return error instanceof UsageError ? 2 : 1
  }
}

/** The reason with what to do about it, where the server's text does not say so. */
export function withHint(reason: string, command: Command): string {
  const hint = hintFor(reason, command)
  return hint === undefined ? reason : `${reason}: ${hint}`
}

function hintFor(reason: string, { options }: Command): string | undefined {
  if (reason.endsWith('user name is empty')) {
    const hasSource = options.some(({ long }) => long === '--from-user')
    const source = hasSource ? ', or --from-user where it is the source that asks' : ''
    return `log in with --user name:password${source}`
  }
  if (reason.endsWith('context deadline exceeded')) {
    return 'ask "quorate health --cluster" why, or wait longer by --command-timeout'
  }
  if (reason.endsWith('database space exceeded')) {
    return 'compact the history, then run "etcdctl alarm disarm"'
  }
  return undefined
}

/**
 * For commands that go on until they are ended: that is no failure then. The first process of a
 * container gets no signal at all that it does not listen for.
 */
export function endWhenAsked(): void {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => process.exit(0))
}

/** A flag that a variable may give too, by etcdctl's rule. */
export function option(flags: string, description: string): Option {
  const [, name = ''] = /--([a-z-]+)/.exec(flags) ?? []
  const variable = `ETCDCTL_${name.toUpperCase().replaceAll('-', '_')}`
  return new Option(flags, description).env(variable).helpGroup('Connection:')
}

/** Returns new options on each call: an option belongs to one command. */
export function connectionOptions(): readonly Option[] {
  return [
    option('--endpoints <addresses>', 'servers, separated by commas; the first that answers')
      .argParser(parseEndpoints)
      .default(DEFAULT_ENDPOINTS, DEFAULT_ENDPOINTS.join()),
    option('--cacert <file>', "authority that signed the server's certificate"),
    option('--cert <file>', 'certificate to show to the server'),
    option('--key <file>', 'its private key'),
    option('--insecure-skip-tls-verify', "take any certificate of the server's: for tests"),
    option('--user <name:password>', 'who asks'),
    option('--password <text>', 'the password, when --user has none'),
    option('--dial-timeout <duration>', 'for a connection; 0 is no limit')
      .argParser((text) => (parseDurationMs(text) === 0 ? MAX_TIMER_MS : parseTimeout(text)))
      .default(2000, '2s'),
    option('--command-timeout <duration>', 'for an answer')
      .argParser(parseTimeout)
      .default(5000, '5s'),
  ]
}

/** As in etcdctl, a repeated flag adds to the list. */
export function parseEndpoints(text: string, earlier: readonly string[] = []): readonly string[] {
  const endpoints = listItems(text)
  const found = endpoints.map(invisibleIn).find((one) => one !== undefined)
  if (found !== undefined) throw new InvalidArgumentError(`An endpoint has ${found}.`)
  return earlier === DEFAULT_ENDPOINTS ? endpoints : [...earlier, ...endpoints]
}

export function parseDuration(text: string): number {
  const value = parseDurationMs(text)
  if (value !== undefined && value > 0) return Math.ceil(value)
  throw new InvalidArgumentError('It is not a duration, such as 5s.')
}

/** A duration that goes to a timer. */
export function parseTimeout(text: string): number {
  return timerMs(parseDuration(text))
}

/** Zero or more. */
export function parseWholeNumber(text: string): number {
  const value = parseInteger(text)
  if (value !== undefined && value >= 0 && Number.isSafeInteger(value)) return value
  throw new InvalidArgumentError('It is not a whole number.')
}

/** For limits and revisions, which may be negative. None beyond 2^53 differs from 2^53 in effect. */
export function parseInt64(text: string): number {
  const value = parseInteger(text)
  if (value === undefined || Math.abs(value) > 2 ** 63) {
    throw new InvalidArgumentError('It is not a whole number.')
  }
  return Math.sign(value) * Math.min(Math.abs(value), Number.MAX_SAFE_INTEGER)
}

export async function clientOptions(flags: ClientFlags): Promise<ClientOptions> {
  return {
    endpoints: flags.endpoints,
    tls: await tlsOptions(flags),
    user: userOf(flags),
    dialTimeoutMs: flags.dialTimeout,
    callTimeoutMs: flags.commandTimeout,
  }
}

async function tlsOptions(flags: ClientFlags): Promise<DialTls | undefined> {
  const { cacert = '', cert = '', key = '', insecureSkipTlsVerify } = flags
  if ((cert === '') !== (key === '')) throw new UsageError('--cert and --key go together')
  const rejectUnauthorized = insecureSkipTlsVerify !== true
  if (cacert === '' && cert === '') return rejectUnauthorized ? undefined : { rejectUnauthorized }
  const { clientContext } = await import('../client/client-tls.ts')
  return { secureContext: clientContext(cacert, cert, key), rejectUnauthorized }
}

function userOf({ user, password }: ClientFlags): ClientOptions['user'] {
  if (user === undefined) return undefined
  if (password !== undefined) return { name: user, password }
  const colon = user.indexOf(':')
  if (colon < 0) {
    throw new UsageError('a password is missing: --user name:password, or --password')
  }
  return { name: user.slice(0, colon), password: user.slice(colon + 1) }
}

export interface RangeFlags {
  readonly prefix?: boolean
  readonly fromKey?: boolean
}

/** The range that a key, an optional end and the flags mean, as requests have it. */
export function rangeOf(
  [first = '', end]: readonly string[],
  { prefix, fromKey }: RangeFlags,
): { key: Key; rangeEnd: Key } {
  const key = keyFromText(first)
  if (prefix === true && fromKey === true)
    throw new UsageError('--prefix and --from-key exclude each other')
  if (prefix !== true && fromKey !== true) return { key, rangeEnd: keyFromText(end ?? '') }
  if (end !== undefined) {
    throw new UsageError('a range end is not taken with --prefix or --from-key')
  }
  if (key === '') return { key: ZERO_KEY, rangeEnd: ZERO_KEY }
  return { key, rangeEnd: fromKey === true ? ZERO_KEY : (endOfPrefix(key) ?? ZERO_KEY) }
}
