/** The connection flags of a source cluster, for commands that call two clusters. */

import type { Command } from 'commander'
import { DialError } from '../client/dial.ts'
import type { ClientOptions } from '../client/etcd-client.ts'
import { clientOptions, option, parseEndpoints, type ClientFlags } from './client-command.ts'

export interface SourceFlags extends ClientFlags {
  readonly from: readonly string[]
  readonly fromCacert?: string
  readonly fromCert?: string
  readonly fromKey?: string
  readonly fromUser?: string
  readonly fromPassword?: string
}

/** `other` is the name of the cluster at --endpoints. */
export function withSourceFlags(command: Command, other: string): Command {
  return command
    .addOption(
      option('--from <addresses>', `servers of the source cluster; --endpoints names the ${other}`)
        .argParser(parseEndpoints)
        .makeOptionMandatory(),
    )
    .addOption(option('--from-cacert <file>', 'like --cacert, for the source'))
    .addOption(option('--from-cert <file>', 'like --cert, for the source'))
    .addOption(option('--from-key <file>', 'like --key, for the source'))
    .addOption(option('--from-user <name:password>', 'like --user, for the source'))
    .addOption(option('--from-password <text>', 'like --password, for the source'))
}

export async function sourceOptions(flags: SourceFlags): Promise<ClientOptions> {
  const { insecureSkipTlsVerify, dialTimeout, commandTimeout } = flags
  const options = await clientOptions({
    endpoints: flags.from,
    dialTimeout,
    commandTimeout,
    cacert: flags.fromCacert,
    cert: flags.fromCert,
    key: flags.fromKey,
    user: flags.fromUser,
    password: flags.fromPassword,
    ...(insecureSkipTlsVerify !== undefined && { insecureSkipTlsVerify }),
  })
  return { ...options, flagNames: { endpoints: '--from', prefix: '--from-' } }
}

/** Makes the advice in a connection's failure name the source's flags. */
export function withSourceFlagNames(reason: string): string {
  return reason.replaceAll(/--(cacert|cert|key)\b/g, '--from-$1')
}

/** Rethrows an error of the source. A dial error names --from instead of --endpoints. */
export function blameSource(error: unknown): never {
  if (!(error instanceof DialError)) throw error
  throw new DialError(withSourceFlagNames(error.reason), '--from')
}
