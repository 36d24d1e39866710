/** Turns the connection flags of a source cluster into the options of a client. */

import type { ClientOptions } from '../../client/etcd-client.ts'
import { clientOptions, type ClientFlags } from './client-options.ts'

export interface SourceFlags extends ClientFlags {
  readonly from: readonly string[]
  readonly fromCacert?: string
  readonly fromCert?: string
  readonly fromKey?: string
  readonly fromUser?: string
  readonly fromPassword?: string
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
