/** Builds the `revert` command that a write prints for its undo. */

import { shellBytes } from '../formats/revert-text.ts'
import type { Invocation } from '../syntax/command-spec.ts'

/** The flags that an undo repeats. --token-command is left out, because it may hold a secret. */
const KEPT_FLAGS = {
  context: '--context',
  cacert: '--cacert',
  cert: '--cert',
  key: '--key',
  passwordFile: '--password-file',
  tokenFile: '--token-file',
}
const TLS_SWITCHES = {
  insecureTransport: '--insecure-transport',
  insecureSkipTlsVerify: '--insecure-skip-tls-verify',
}

/** Includes --endpoints, so that the command goes to the same cluster, but never a password. */
export function revertLine(
  { command, options }: Invocation<unknown>,
  key: string,
  flags: readonly string[],
): string {
  const isGiven = (name: string): boolean => command.getOptionValueSource(name) === 'cli'
  // --user would hide the password in the variable, so the line would fail in a CI job.
  const isInVariable = command.getOptionValue('user') === process.env['ETCDCTL_USER']
  const words = [
    ...flags,
    ...(isGiven('endpoints') || isGiven('discoverySrv')
      ? ['--endpoints', options.endpoints.join()]
      : []),
    ...Object.entries(KEPT_FLAGS).flatMap(([name, flag]) => {
      return isGiven(name) ? [flag, String(command.getOptionValue(name))] : []
    }),
    ...Object.entries(TLS_SWITCHES).flatMap(([name, flag]) => {
      return isGiven(name) ? [`${flag}=${String(command.getOptionValue(name))}`] : []
    }),
    ...(isGiven('user') && !isInVariable && options.user ? ['--user', options.user.name] : []),
  ]
  const all = key.startsWith('-') ? [...words, '--', key] : [key, ...words]
  return `quorate revert ${all.map(shellBytes).join(' ')}`
}
