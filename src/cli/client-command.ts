/**
 * What the commands for clients have in common: the flags that say which server is meant, by
 * etcdctl's names and variables, and how an outcome is told.
 */

import { Command, CommanderError, InvalidArgumentError, Option } from 'commander'
import { endOfPrefix } from '../base/key-range.ts'
import { ZERO_KEY, keyFromText, type Key } from '../base/key.ts'
import { reasonOf } from '../base/reason.ts'
import { parseDurationMs } from '../config/durations.ts'
import { HELP_LAYOUT } from '../config/help-layout.ts'
import { parseBoolean } from '../config/texts.ts'
import type { DialTls } from '../client/dial.ts'
import type { ClientOptions } from '../client/etcd-client.ts'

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

const INSECURE = 'ETCDCTL_INSECURE_SKIP_TLS_VERIFY'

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
  addConnectionFlags(command)
  // Whoever reads no further, as `| head` does, has seen enough.
  process.stdout.on('error', () => process.exit(0))
  forgetUnsetVariables()
  try {
    command.parse(words, { from: 'user' })
    return await run(await clientOptions(command.opts<ClientFlags>()), command.args)
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 2
    process.stderr.write(`Error: ${withHint(reasonOf(error), command)}\n`)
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

/** As in etcdctl: a variable that is set to nothing is not set. */
function forgetUnsetVariables(): void {
  for (const [name, value = ''] of Object.entries(process.env)) {
    if (name.startsWith('ETCDCTL_') && value === '') delete process.env[name]
  }
  // commander takes any value of it for a yes.
  if (parseBoolean(process.env[INSECURE] ?? '') !== true) delete process.env[INSECURE]
}

/** A flag that a variable may give too, by etcdctl's rule. */
export function option(flags: string, description: string): Option {
  const [, name = ''] = /--([a-z-]+)/.exec(flags) ?? []
  const variable = `ETCDCTL_${name.toUpperCase().replaceAll('-', '_')}`
  return new Option(flags, description).env(variable).helpGroup('Connection:')
}

function addConnectionFlags(command: Command): void {
  command
    .addOption(
      option('--endpoints <addresses>', 'servers, separated by commas; the first that answers')
        .argParser(parseEndpoints)
        .default(['127.0.0.1:2379'], '127.0.0.1:2379'),
    )
    .addOption(option('--cacert <file>', "authority that signed the server's certificate"))
    .addOption(option('--cert <file>', 'certificate to show to the server'))
    .addOption(option('--key <file>', 'its private key'))
    .addOption(
      option('--insecure-skip-tls-verify', "take any certificate of the server's: for tests"),
    )
    .addOption(option('--user <name:password>', 'who asks'))
    .addOption(option('--password <text>', 'the password, when --user has none'))
    .addOption(
      option('--dial-timeout <duration>', 'for a connection')
        .argParser(parseDuration)
        .default(2000, '2s'),
    )
    .addOption(
      option('--command-timeout <duration>', 'for an answer')
        .argParser(parseDuration)
        .default(5000, '5s'),
    )
}

export function parseEndpoints(text: string): string[] {
  return text.split(',').map((part) => part.trim())
}

export function parseDuration(text: string): number {
  const value = parseDurationMs(text)
  if (value !== undefined && value > 0) return Math.ceil(value)
  throw new InvalidArgumentError('It is not a duration, such as 5s.')
}

export function parseWholeNumber(text: string): number {
  const value = Number(text)
  if (/^\d+$/.test(text) && Number.isSafeInteger(value)) return value
  throw new InvalidArgumentError('It is not a whole number.')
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
