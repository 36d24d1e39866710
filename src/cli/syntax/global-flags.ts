/** The flags that all commands share. Each has a variable. */

import { FORMATS, type FlagSpec, type Format } from './command-spec.ts'
import {
  DEFAULT_ENDPOINTS,
  parseEndpoints,
  parseNonEmpty,
  parseOptionalTimeout,
  parseTimeout,
  parseWholeNumber,
} from './value-parsers.ts'

const FILE = { kind: 'file', parse: parseNonEmpty } as const

/** It is not an `ETCDCTL_*` variable, so that nobody expects etcdctl to obey it. */
export const CONTEXT_VARIABLE = 'QUORATE_CONTEXT'

export const CONNECTION_FLAGS: readonly FlagSpec[] = [
  {
    syntax: '--endpoints <addresses>',
    help: 'servers to try, separated by commas',
    kind: 'endpoint',
    parse: parseEndpoints,
    default: DEFAULT_ENDPOINTS,
    shownDefault: DEFAULT_ENDPOINTS.join(),
  },
  {
    syntax: '--context <name>',
    help: 'use a saved cluster, and ignore the ETCDCTL_* variables',
    kind: 'context',
    parse: parseNonEmpty,
  },
  { syntax: '-d, --discovery-srv <domain>', help: "find the servers in the domain's SRV records" },
  { syntax: '--discovery-srv-name <name>', help: 'suffix of the SRV service name' },
  {
    syntax: '--insecure-discovery',
    help: 'accept SRV records of servers without TLS',
    default: true,
  },
  {
    syntax: '--user <name[:password]>',
    help: 'log in; prompts for a missing password',
    kind: 'user',
  },
  { syntax: '--password <text>', help: 'password of --user' },
  { syntax: '--password-file <file>', help: 'file with the password of --user', ...FILE },
  { syntax: '--token-file <file>', help: 'log in with the identity token in this file', ...FILE },
  {
    syntax: '--token-command <command>',
    help: 'log in with the identity token that this shell command prints',
    parse: parseNonEmpty,
  },
  { syntax: '--auth-jwt-token <token>', help: 'use this token instead of logging in' },
  { syntax: '--cacert <file>', help: "CA that signed the server's certificate", ...FILE },
  { syntax: '--cert <file>', help: 'client certificate', ...FILE },
  { syntax: '--key <file>', help: 'private key of the client certificate', ...FILE },
  { syntax: '--insecure-transport', help: 'allow connections without TLS', default: true },
  { syntax: '--insecure-skip-tls-verify', help: 'accept any server certificate; for tests only' },
  {
    syntax: '--dial-timeout <duration>',
    help: 'time limit for connecting; 0 is none',
    parse: parseOptionalTimeout,
    default: 2000,
    shownDefault: '2s',
  },
  {
    syntax: '--command-timeout <duration>',
    help: 'time limit for a response',
    parse: parseTimeout,
    default: 5000,
    shownDefault: '5s',
  },
  {
    syntax: '--keepalive-time <duration>',
    help: 'time between pings, at least 10s; 0 disables them',
    parse: parseOptionalTimeout,
  },
  {
    syntax: '--keepalive-timeout <duration>',
    help: 'time limit for the response to a ping',
    parse: parseOptionalTimeout,
    default: 6000,
    shownDefault: '6s',
  },
  {
    syntax: '--max-request-bytes <bytes>',
    help: 'refuse to send a larger request',
    parse: parseWholeNumber,
  },
  { syntax: '--max-recv-bytes <bytes>', help: 'refuse a larger response', parse: parseWholeNumber },
  { syntax: '--debug', help: 'log connections and calls to standard error' },
]

/** The variables that hold a login. A program that gets its settings from us does not get them. */
export const LOGIN_VARIABLES = [
  'ETCDCTL_USER',
  'ETCDCTL_PASSWORD',
  'ETCDCTL_PASSWORD_FILE',
  'ETCDCTL_TOKEN_FILE',
  'ETCDCTL_TOKEN_COMMAND',
  'ETCDCTL_AUTH_JWT_TOKEN',
]

export const HEX_FLAG: FlagSpec = {
  syntax: '--hex',
  help: 'print keys, values and IDs in hexadecimal',
}

export function writeOutFlag(choices: readonly Format[] = FORMATS): FlagSpec {
  return { syntax: '-w, --write-out <format>', help: 'output format', choices, default: 'simple' }
}

export function withVariableInHelp(flag: FlagSpec): FlagSpec {
  return { ...flag, help: `${flag.help} [${variableOf(flag)}]` }
}

/** `--dial-timeout` has `ETCDCTL_DIAL_TIMEOUT`. */
export function variableOf({ syntax }: FlagSpec): string {
  const [, name = ''] = /--([a-z-]+)/.exec(syntax) ?? []
  if (name === 'context') return CONTEXT_VARIABLE
  return `ETCDCTL_${name.toUpperCase().replaceAll('-', '_')}`
}
