/** Revision stamps in blocks: the form in which they are kept, saved and sent to other members. */

import { pack, unpack } from 'msgpackr'
import { isBytes, isCount } from '../../base/field.ts'

/** The author of a revision that deleted the keys of an expired lease. */
export const EXPIRY = 0
/** The author of revisions whose entries had no time. Their time is only an upper bound. */
export const UNSTAMPED = 1

/** A string is a user's name, which is empty while authentication is off. */
export type Author = string | typeof EXPIRY | typeof UNSTAMPED

/** Consecutive revisions with the same time, author and message. */
export interface StampedRevisions {
  readonly first: number
  last: number
  /** Unix milliseconds. */
  readonly timeMs: number
  readonly author: Author
  /** Why they were written, or ''. */
  readonly message: string
}

/**
 * Consecutive runs. The numbers summarize `bytes`, so that a search can skip the block. The
 * messages are apart, so that they can be dropped alone, and release 0.11.0 can ignore them.
 */
export type StampBlock = readonly [
  first: number,
  last: number,
  earliestMs: number,
  latestMs: number,
  bytes: Uint8Array,
  messages?: Uint8Array,
]

/** `runs` must not be empty. Each costs three to seven bytes, and its message. */
export function blockOf(runs: readonly StampedRevisions[]): StampBlock {
  const authors = new Map<Author, number>()
  const numbers: number[] = []
  const times = runs.map(({ timeMs }) => timeMs)
  const earliestMs = Math.min(...times)
  let previousMs = earliestMs
  for (const { first, last, timeMs, author } of runs) {
    const position = authors.get(author) ?? authors.size
    authors.set(author, position)
    numbers.push(last - first, timeMs - previousMs, position)
    previousMs = timeMs
  }
  // Copy the bytes, which are a view of the packer's large buffer.
  const bytes = new Uint8Array(pack([[...authors.keys()], numbers]))
  const span = [runs[0]?.first ?? 0, runs.at(-1)?.last ?? 0] as const
  const block = [...span, earliestMs, Math.max(...times), bytes] as const
  return runs.some(({ message }) => message !== '') ? [...block, packMessages(runs)] : block
}

/** Lists each message once, followed by the positions of its runs. */
function packMessages(runs: readonly StampedRevisions[]): Uint8Array {
  const positions = new Map<string, number[]>()
  for (const [at, { message }] of runs.entries()) {
    if (message !== '') positions.set(message, [...(positions.get(message) ?? []), at])
  }
  return new Uint8Array(pack([...positions].flat(2)))
}

/** Maps the position of a run to its message. */
function unpackMessages(bytes: Uint8Array | undefined): Map<unknown, string> {
  const messages = new Map<unknown, string>()
  let message = ''
  for (const item of bytes === undefined ? [] : listIn(bytes)) {
    if (typeof item === 'string') message = item
    else messages.set(item, message)
  }
  return messages
}

export function messageBytesOf(block: StampBlock): number {
  return block[5]?.length ?? 0
}

export function withoutMessages([
  first,
  last,
  earliestMs,
  latestMs,
  bytes,
]: StampBlock): StampBlock {
  return [first, last, earliestMs, latestMs, bytes]
}

/** Returns no runs if the bytes are invalid. The times of those revisions are then unknown. */
export function runsOf([start, end, earliestMs, , bytes, texts]: StampBlock): StampedRevisions[] {
  const [authors, numbers] = listIn(bytes)
  if (!Array.isArray(authors) || !authors.every(isAuthor)) return []
  if (!Array.isArray(numbers) || !numbers.every(Number.isSafeInteger)) return []
  const messages = unpackMessages(texts)
  const runs: StampedRevisions[] = []
  let first = start
  let timeMs = earliestMs
  for (let at = 0; at < numbers.length; at += 3) {
    const [more = -1, afterMs = 0, position = -1] = numbers.slice(at, at + 3) as number[]
    const author = authors[position]
    if (author === undefined || more < 0) return []
    timeMs += afterMs
    runs.push({
      first,
      last: first + more,
      timeMs,
      author,
      message: messages.get(runs.length) ?? '',
    })
    first += more + 1
  }
  return first === end + 1 ? runs : []
}

export function encodeBlocks(blocks: readonly StampBlock[]): Uint8Array {
  return pack(blocks)
}

export function decodeBlocks(bytes: Uint8Array): StampBlock[] {
  return listIn(bytes).filter(isStampBlock)
}

export function isStampBlock(value: unknown): value is StampBlock {
  if (!Array.isArray(value) || !value.slice(0, 4).every(isCount)) return false
  return isBytes(value[4]) && (value[5] === undefined || isBytes(value[5]))
}

function isAuthor(value: unknown): value is Author {
  return typeof value === 'string' || value === EXPIRY || value === UNSTAMPED
}

function listIn(bytes: Uint8Array): unknown[] {
  try {
    const value: unknown = unpack(bytes)
    return Array.isArray(value) ? value : []
  } catch {
    return []
  }
}
