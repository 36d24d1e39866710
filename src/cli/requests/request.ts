/** Helpers that most actions share: sending one request, and reading a range of keys. */

import { endOfPrefix } from '../../base/key-range.ts'
import { ZERO_KEY } from '../../base/key.ts'
import { UsageError } from '../../base/usage-error.ts'
import type { EtcdClient } from '../../client/etcd-client.ts'
import type { WireRange } from '../../client/reads/key-pages.ts'
import type { ClientMethod } from '../../client/transport/stubs.ts'
import type { Invocation, OutputFlags } from '../syntax/command-spec.ts'
import { type Line, print } from '../process/output.ts'
import { keyOfText } from '../process/raw-text.ts'

/** A decoded response with its bytes, which keep the 64-bit numbers that the formats print. */
export interface Received<Response> {
  readonly response: Response
  readonly bytes: Uint8Array
}

export async function receive<Request, Response>(
  client: EtcdClient,
  { path, client: codec }: ClientMethod<Request, Response>,
  request: NoInfer<Request>,
): Promise<Received<Response>> {
  const bytes = await client.call(path, codec.encode(request))
  return { response: codec.decode(bytes), bytes }
}

/** Calls `method` and prints the response. `simple` gives the lines of the default format. */
export async function callAndPrint<Request, Response>(
  { client, flags }: Invocation<unknown>,
  method: ClientMethod<Request, Response>,
  request: NoInfer<Request>,
  simple: string | ((response: Response) => readonly Line[]),
): Promise<void> {
  const { response, bytes } = await receive(client, method, request)
  await printLazily(flags, method, bytes, () =>
    typeof simple === 'string' ? [simple] : simple(response),
  )
}

/** Like `printResponse`, but loads the schema of the messages only for a format that needs it. */
export async function printLazily(
  flags: OutputFlags,
  method: ClientMethod,
  bytes: Uint8Array,
  simple: () => readonly Line[],
): Promise<void> {
  if (flags.writeOut === 'simple') return print(simple())
  const { printResponse } = await import('../formats/report.ts')
  printResponse(flags, method, bytes, { simple })
}

export type RangeArgs = readonly [key: string, end?: string | undefined]

export interface RangeFlags {
  readonly prefix?: boolean
  readonly fromKey?: boolean
}

export interface FromFlags {
  readonly from?: string
  readonly history?: number
  readonly clusterId?: string
  readonly s3Endpoint?: string
  readonly backupKeyFile?: string
}

/** Returns the backup that a command reads in place of the cluster, if any. */
export function backupOf(flags: FromFlags): string | undefined {
  const { from, history, clusterId, s3Endpoint, backupKeyFile } = flags
  if (from !== undefined) return from
  if (history !== undefined) throw new UsageError('--history needs --from')
  if (backupKeyFile !== undefined) throw new UsageError('--backup-key-file needs --from')
  if ((clusterId ?? s3Endpoint) === undefined) return undefined
  throw new UsageError('--cluster-id and --s3-endpoint need --from')
}

export function rangeOf([first, end]: RangeArgs, { prefix, fromKey }: RangeFlags): WireRange {
  const key = keyOfText(first)
  if (prefix && fromKey) throw new UsageError('--prefix and --from-key cannot be used together')
  if (!prefix && !fromKey) return { key, rangeEnd: keyOfText(end ?? '') }
  if (end !== undefined) {
    throw new UsageError('a range end cannot be used with --prefix or --from-key')
  }
  if (key === '') return { key: ZERO_KEY, rangeEnd: ZERO_KEY }
  return { key, rangeEnd: fromKey ? ZERO_KEY : (endOfPrefix(key) ?? ZERO_KEY) }
}
