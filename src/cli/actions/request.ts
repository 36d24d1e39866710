/** Helpers that most actions share: sending one request, and reading a range of keys. */

import { endOfPrefix } from '../../base/key-range.ts'
import { ZERO_KEY, type Key } from '../../base/key.ts'
import type { Invocation } from '../command-spec.ts'
import { printResponse, type Method } from '../formats/report.ts'
import type { Line } from '../output.ts'
import { keyOfText } from '../raw-text.ts'
import { UsageError } from '../usage-error.ts'

/** The encoding of any request without fields. */
export const EMPTY_REQUEST = new Uint8Array(0)

/** Calls `method` and prints the response. `simple` gives the lines of the default format. */
export async function callAndPrint(
  { client, flags }: Invocation<unknown>,
  method: Method,
  request: Uint8Array,
  simple: string | ((response: Uint8Array) => readonly Line[]),
): Promise<void> {
  const response = await client.call(method.path, request)
  printResponse(flags, method, response, {
    simple: () => (typeof simple === 'string' ? [simple] : simple(response)),
  })
}

export type RangeArgs = readonly [key: string, end?: string | undefined]

export interface RangeFlags {
  readonly prefix?: boolean
  readonly fromKey?: boolean
}

export interface Range {
  readonly key: Key
  readonly rangeEnd: Key
}

export function rangeOf([first, end]: RangeArgs, { prefix, fromKey }: RangeFlags): Range {
  const key = keyOfText(first)
  if (prefix && fromKey) throw new UsageError('--prefix and --from-key cannot be used together')
  if (!prefix && !fromKey) return { key, rangeEnd: keyOfText(end ?? '') }
  if (end !== undefined) {
    throw new UsageError('a range end cannot be used with --prefix or --from-key')
  }
  if (key === '') return { key: ZERO_KEY, rangeEnd: ZERO_KEY }
  return { key, rangeEnd: fromKey ? ZERO_KEY : (endOfPrefix(key) ?? ZERO_KEY) }
}
