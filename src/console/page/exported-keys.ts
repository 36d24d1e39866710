/**
 * The export format, which is meant to be read and edited by people:
 *
 *     [{ "key": "/a", "value": "text" }, { "key": "/b\\xff", "base64": "AAE=" }]
 *
 * Keys are written as the page shows them, and binary values as base64.
 */

import { fromBase64, fromShown, fromText, shown, toBase64, toText, type Bytes } from './bytes.ts'
import { problemWithJson } from './json-text.ts'

/** The default of --max-txn-ops. */
const BATCH_KEYS = 128
/** Stays below the default of --max-request-bytes. */
const BATCH_BYTES = 1024 * 1024

export interface KeyPair {
  readonly key: Bytes
  readonly value: Bytes
}

type ImportProblem =
  | 'importNotText'
  | 'importNotJson'
  | 'importNotList'
  | 'importEmpty'
  | 'importNoKey'
  | 'importNoValue'
  | 'importBadBase64'
  | 'importTwice'

/** Names the text that explains a malformed file, and the values for its placeholders. */
export class ImportError extends Error {
  readonly problem: ImportProblem
  readonly values: Readonly<Record<string, string | number>>

  constructor(problem: ImportProblem, values: ImportError['values'] = {}) {
    super(problem)
    this.problem = problem
    this.values = values
  }
}

/** Serializes one entry of the file's array. */
export function exportedKey({ key, value }: KeyPair): string {
  const text = toText(value)
  const told = text === undefined ? { base64: toBase64(value) } : { value: text }
  return JSON.stringify({ key: shown(key), ...told })
}

/** Names the file after the folder and the local time, as in `config-prod-2026-01-31-0941.json`. */
export function exportName(folder: Bytes, now: Date): string {
  const words = (toText(folder) ?? '').match(/[\p{L}\p{N}_]+/gu) ?? ['keys']
  const local = new Date(now.getTime() - now.getTimezoneOffset() * 60_000).toISOString()
  const time = local.slice(0, 16).replace('T', '-').replace(':', '')
  return `${Array.from(words.join('-')).slice(0, 60).join('')}-${time}.json`
}

/** Throws an ImportError if the file is malformed. */
export function importedKeys(file: Uint8Array): KeyPair[] {
  const text = decoded(file)
  const problem = problemWithJson(text)
  if (problem !== undefined) throw new ImportError('importNotJson', { problem })
  const list: unknown = JSON.parse(text)
  if (!Array.isArray(list)) throw new ImportError('importNotList')
  if (list.length === 0) throw new ImportError('importEmpty')
  const seen = new Set<Bytes>()
  return list.map((entry: unknown, i) => {
    const pair = pairOf(entry, i + 1)
    if (seen.has(pair.key)) throw new ImportError('importTwice', { key: shown(pair.key) })
    seen.add(pair.key)
    return pair
  })
}

/** Splits pairs into batches that each fit in a transaction. */
export function batchesOf<Pair extends KeyPair>(pairs: readonly Pair[]): Pair[][] {
  const batches: Pair[][] = []
  let bytes = 0
  for (const pair of pairs) {
    // The key is sent twice: in the comparison and in the put.
    const size = 2 * pair.key.length + pair.value.length
    const last = batches.at(-1)
    const fits = last !== undefined && last.length < BATCH_KEYS && bytes + size <= BATCH_BYTES
    if (fits) last.push(pair)
    else batches.push([pair])
    bytes = fits ? bytes + size : size
  }
  return batches
}

/** Reads UTF-8, or UTF-16 with a byte order mark, which Windows PowerShell writes. */
function decoded(file: Uint8Array): string {
  const mark = file.subarray(0, 2).join()
  const encoding = mark === '255,254' ? 'utf-16le' : mark === '254,255' ? 'utf-16be' : 'utf-8'
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(file)
  } catch {
    throw new ImportError('importNotText')
  }
}

function pairOf(entry: unknown, position: number): KeyPair {
  const { key, value, base64 } = (entry ?? {}) as Readonly<Record<string, unknown>>
  if (typeof key !== 'string' || key === '') throw new ImportError('importNoKey', { position })
  if (typeof value === 'string') return { key: fromShown(key), value: fromText(value) }
  if (typeof base64 !== 'string') throw new ImportError('importNoValue', { position, key })
  try {
    return { key: fromShown(key), value: fromBase64(base64) }
  } catch {
    throw new ImportError('importBadBase64', { position, key })
  }
}
