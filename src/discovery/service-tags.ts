/** The tags and metadata of an instance: two optional fields of its entry, which DNS ignores. */

import { reasonOf } from '../base/reason.ts'
import { UsageError } from '../base/usage-error.ts'

export interface Tagged {
  /** Non-empty texts, such as `canary`. */
  readonly tags?: readonly string[] | undefined
  /** Texts by key, such as `{ version: '2' }`. */
  readonly meta?: Readonly<Record<string, string>> | undefined
}

/**
 * The size of both fields as JSON. It keeps an entry under 4 KiB, so that DNS can still read all
 * 500 entries of a name within its budget for a question.
 */
const BYTES_MAX = 3072

/** Reads the fields of a stored entry. Skips invalid items, and everything if it is too large. */
export function readTags(tags: unknown, meta: unknown): Tagged {
  const tagged = validPart(tags, meta)
  return sizeOf(tagged) > BYTES_MAX ? {} : tagged
}

/** Returns a copy of a caller's two fields, without empty ones. Throws if they are invalid. */
export function checkedTags({ tags = [], meta = {} }: Tagged): Tagged {
  if (!Array.isArray(tags) || !tags.every(isTag)) {
    throw new TypeError('tags must be a list of non-empty strings')
  }
  if (!isRecord(meta) || !Object.entries(meta).every(isPair)) {
    throw new TypeError('metadata must map non-empty keys without "=" to strings')
  }
  const tagged = validPart(tags, meta)
  const size = sizeOf(tagged)
  if (size <= BYTES_MAX) return tagged
  throw new RangeError(`tags and metadata take ${size} bytes as JSON; the limit is ${BYTES_MAX}`)
}

/**
 * Like `checkedTags`, for flags and query parameters. Metadata has the form `KEY=VALUE`. The last
 * value of a key wins.
 */
export function parseTags(tags: readonly string[] = [], pairs: readonly string[] = []): Tagged {
  const entries = pairs.map((pair) => {
    const at = pair.indexOf('=')
    if (at < 1) throw new UsageError(`metadata must have the form KEY=VALUE, not "${pair}"`)
    return [pair.slice(0, at), pair.slice(at + 1)] as const
  })
  const meta = Object.fromEntries(entries)
  const [repeated] = entries.find(([key, value]) => meta[key] !== value) ?? []
  if (repeated !== undefined) throw new UsageError(`the metadata key "${repeated}" has two values`)
  try {
    return checkedTags({ tags, meta })
  } catch (error) {
    throw new UsageError(reasonOf(error))
  }
}

/** Returns a filter for the instances that have every wanted tag and pair. */
export function havingTags({ tags = [], meta = {} }: Tagged): (instance: Tagged) => boolean {
  const pairs = Object.entries(meta)
  return (instance) =>
    tags.every((tag) => instance.tags?.includes(tag)) &&
    pairs.every(([key, value]) => instance.meta?.[key] === value)
}

/** Omits empty fields, so that an instance without tags is stored and printed without them. */
function validPart(givenTags: unknown, givenMeta: unknown): Tagged {
  const tags = Array.isArray(givenTags) ? [...new Set(givenTags.filter(isTag))] : []
  const pairs = isRecord(givenMeta) ? Object.entries(givenMeta).filter(isPair) : []
  return {
    ...(tags.length > 0 && { tags }),
    ...(pairs.length > 0 && { meta: Object.fromEntries(pairs) }),
  }
}

function sizeOf(tagged: Tagged): number {
  return Buffer.byteLength(JSON.stringify(tagged))
}

function isTag(tag: unknown): tag is string {
  return typeof tag === 'string' && tag !== ''
}

function isPair(pair: [string, unknown]): pair is [string, string] {
  return /^[^=]+$/.test(pair[0]) && typeof pair[1] === 'string'
}

/** False for an array or a Map, whose items are not its fields. */
function isRecord(value: unknown): value is Record<string, unknown> {
  return Object.prototype.toString.call(value) === '[object Object]'
}
