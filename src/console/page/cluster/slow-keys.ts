/** Describes the keys of a slow request, from the `key` and `range-end` of its log fields. */

import { endOfPrefix, fromText, NO_BYTES, type Bytes } from '../bytes.ts'

/** The log cuts keys at this length. */
const KEY_BYTES_MAX = 200

export interface SlowKeys {
  /** The key or folder that the request is about, if the fields give its exact name. */
  readonly place?: { readonly name: Bytes; readonly isFolder: boolean }
  /** The bounds that `place` does not imply. A page of a list starts `after` the previous one. */
  readonly bounds: readonly (readonly [kind: 'keyStart' | 'from' | 'after' | 'upTo', key: Bytes])[]
}

export function slowKeys(keyText: string, endText = ''): SlowKeys {
  const [key, end] = [fromText(keyText), fromText(endText)]
  const isExact = (name: Bytes): boolean =>
    name.length < KEY_BYTES_MAX && !name.includes(fromText('\ufffd'))
  if (end === '') {
    return isExact(key)
      ? { place: { name: key, isFolder: false }, bounds: [] }
      : { bounds: [['keyStart', key]] }
  }
  const start = key.endsWith('\0')
    ? (['after', key.slice(0, -1) as Bytes] as const)
    : (['from', key] as const)
  const prefix = end === '\0' ? NO_BYTES : (key.slice(0, end.length) as Bytes)
  if (endOfPrefix(prefix) !== end || !isExact(prefix)) return { bounds: [start, ['upTo', end]] }
  const isWhole = key === (prefix || '\0')
  return { place: { name: prefix, isFolder: true }, bounds: isWhole ? [] : [start] }
}
