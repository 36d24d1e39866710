/** Parses an untrusted request target into its path and query. */

import { posix } from 'node:path'

export interface RequestTarget {
  readonly pathname: string
  readonly searchParams: URLSearchParams
}

/** Plain values are served below this path. */
export const KEY_PATH = '/kv/'

const WHOLE_URL = /^https?:\/\/[^/?]*/i

export function readTarget(target: string): RequestTarget {
  const mark = target.indexOf('?')
  const query = mark === -1 ? '' : target.slice(mark + 1)
  return { pathname: pathOf(target), searchParams: new URLSearchParams(query) }
}

/** Clients that treat the server as a proxy send an absolute URL (RFC 9112 §3.2.2). */
export function pathOf(target: string): string {
  const url = target.startsWith('/') ? target : target.replace(WHOLE_URL, '')
  const mark = url.indexOf('?')
  return mark === -1 ? url : url.slice(0, mark)
}

/**
 * Returns the normalized target to redirect to, or undefined if it is already normal. For example,
 * a base URL that ends with a slash produces `//health`.
 */
export function plainTarget(target: string): string | undefined {
  const pathname = pathOf(target)
  const plain = posix.normalize(pathname)
  if (plain === pathname || !pathname.startsWith('/')) return undefined
  const mark = target.indexOf('?')
  return mark === -1 ? plain : plain + target.slice(mark)
}
