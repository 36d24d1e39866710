/** The loads that etcd's `benchmark` program puts on a server, and the ratio to aim for. */

import { count } from '../report/table.ts'
import { SYNC_MS } from './slow-disk.ts'

export interface Load {
  readonly name: string
  readonly aim: number
  /** The tool's arguments, without `--total`. */
  readonly words: readonly string[]
  readonly clients: number
  /** The value bytes that one call writes. */
  readonly writtenBytes: number
  /** A higher rate shows that the disk was not slowed down. */
  readonly perSecondMax?: number
}

/** The keys that the gets read, and the sizes of their values. */
export const READ_KEYS = { small: 256, large: 20_000 } as const
export const FULL_STORE_KEYS = 800_000
const KEY_SPACE = '--key-space-size=100000'

function load(what: string, words: readonly string[], clients: number, aim: number): Load {
  const connections = clients >= 1000 ? 100 : 1
  return {
    name: `${what}, ${count(clients)} ${clients === 1 ? 'client' : 'clients'}`,
    aim,
    words: [...words, `--clients=${clients}`, `--conns=${connections}`],
    clients,
    writtenBytes: 0,
  }
}

function sizeText(bytes: number): string {
  if (bytes >= 1e6) return `${bytes / 1e6} MB`
  return bytes >= 1000 ? `${bytes / 1000} kB` : `${bytes} B`
}

export function put(bytes: number, clients: number, aim: number): Load {
  const words = ['put', KEY_SPACE, `--val-size=${bytes}`]
  return { ...load(`put ${sizeText(bytes)}`, words, clients, aim), writtenBytes: bytes }
}

function get(key: keyof typeof READ_KEYS, clients: number, aim: number): Load {
  return load(`get ${sizeText(READ_KEYS[key])}`, ['range', key], clients, aim)
}

function slowPut(clients: number, aim: number): Load {
  const fast = put(256, clients, aim)
  const perSecondMax = (clients * 1000) / SYNC_MS
  return { ...fast, name: `${fast.name}, ${SYNC_MS} ms syncs`, perSecondMax }
}

/**
 * Runs first on every fresh server, so that V8 has compiled the write path. Many clients warm up
 * the code that runs for each put, and few clients the code that runs for each sync.
 */
export const WARM_UP: readonly Load[] = [put(256, 100, 1), put(256, 4, 1)]

export const SMALL_VALUES: readonly Load[] = [
  put(256, 1, 1.3),
  put(256, 4, 1.7),
  put(256, 100, 2.2),
  put(256, 1000, 2.2),
  load('txn of 8 puts', ['txn-put', KEY_SPACE, '--val-size=256', '--txn-ops=8'], 64, 2),
  get('small', 1, 1.4),
  get('small', 1000, 2.5),
]

export const LARGE_VALUES: readonly Load[] = [
  get('large', 16, 1.4),
  put(2000, 16, 1.8),
  put(20_000, 16, 1.5),
  put(200_000, 16, 1.3),
  put(1_000_000, 16, 1.3),
]

export const SLOW_DISK: readonly Load[] = [slowPut(1, 1.1), slowPut(4, 1.5), slowPut(100, 2)]

export const FULL_STORE: Load = {
  ...put(20_000, 16, 1.5),
  name: `put 20 kB, 16 clients, ${count(FULL_STORE_KEYS)} keys`,
}

/** Writes every key of the full store once. */
export const FILL: readonly string[] = [
  'txn-put',
  '--clients=16',
  '--val-size=256',
  '--txn-ops=100',
  `--key-space-size=${FULL_STORE_KEYS}`,
  `--total=${FULL_STORE_KEYS / 100}`,
]

export const WATCH_PUTS_PER_SECOND = 500

/** 10 streams of 10 watchers each. The tool sends the first second's puts without a pause. */
export function watchWords(puts: number): readonly string[] {
  return ['watch-latency', `--put-rate=${WATCH_PUTS_PER_SECOND}`, `--put-total=${puts}`]
}

/** Limits the data of one row, so that all rows together stay within the quota. */
const WRITTEN_BYTES_MAX = 1e9

export function callsFor(
  { clients, writtenBytes }: Load,
  perSecond: number,
  seconds: number,
): number {
  const calls = Math.min(perSecond * seconds, WRITTEN_BYTES_MAX / writtenBytes)
  return Math.max(clients, Math.round(calls))
}

export function wordsOf({ words }: Load, calls: number): readonly string[] {
  return [...words, `--total=${calls}`]
}
