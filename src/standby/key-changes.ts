/** Converts a source's revisions to the changes that a standby takes. */

import type { Key } from '../base/key.ts'
import type { FeedChange } from '../client/revision-feed.ts'
import { decodeKeyValue } from '../codec/generated/mvccpb.ts'
import { KeyChange_Kind as Kind, type KeyChangeInput } from '../codec/generated/standbypb.ts'
import { RANGES_MAX } from '../server/apply/append-check.ts'
import type { StandbyCluster } from './ports.ts'

export function keyChangeOf({ key, isDeletion, record }: FeedChange): KeyChangeInput {
  if (isDeletion) return { kind: Kind.DELETE, key }
  const { value, lease, version, createRevision } = decodeKeyValue(record)
  return { kind: Kind.PUT, key, value, lease, version, createRevision }
}

/**
 * Sends runs of deletions as ranges or as a lease, so that the standby can sweep them and any
 * number of them fits in an entry. The standby must be at the revision before these changes.
 */
export async function condensedChanges(
  standby: Pick<StandbyCluster, 'count' | 'leaseOf'>,
  changes: readonly FeedChange[],
): Promise<KeyChangeInput[]> {
  const keys = changes.map(({ key }) => key)
  const putKeys: Key[] = []
  /** Whether the keys from `start` to before `end` are all that the standby has in their range. */
  const isRange = async (start: number, end: number): Promise<boolean> => {
    const { key, rangeEnd } = rangeOf(keys, start, end)
    if (putKeys.some((put) => key <= put && put < rangeEnd)) return false
    return (await standby.count(key, rangeEnd)) === end - start
  }
  if (endOfRun(changes, 0) === changes.length && !(await isRange(0, changes.length))) {
    const lease = await standby.leaseOf(keys[0] as Key)
    if (lease?.keys.length === keys.length && lease.keys.every((key, i) => key === keys[i])) {
      return [{ kind: Kind.REVOKE, lease: lease.id, count: keys.length }]
    }
  }
  const condensed: KeyChangeInput[] = []
  for (let at = 0, ranges = 0; at < changes.length;) {
    const change = changes[at] as FeedChange
    const runEnd = ranges < RANGES_MAX ? endOfRun(changes, at) : at
    const end = await largest(at + 1, runEnd, (tried) => isRange(at, tried))
    if (end - at > 1) {
      condensed.push({ kind: Kind.DELETE_RANGE, ...rangeOf(keys, at, end), count: end - at })
      ranges++
    } else {
      condensed.push(keyChangeOf(change))
      if (!change.isDeletion) putKeys.push(change.key)
    }
    at = end
  }
  return condensed
}

/** Returns the index after the deletions of ascending keys that begin at `start`. */
function endOfRun(changes: readonly FeedChange[], start: number): number {
  let end = start
  for (let previous = ''; changes[end]?.isDeletion === true; end++) {
    const { key } = changes[end] as FeedChange
    if (key <= previous) break
    previous = key
  }
  return end
}

function rangeOf(keys: readonly Key[], start: number, end: number): { key: Key; rangeEnd: Key } {
  return { key: keys[start] as Key, rangeEnd: `${keys[end - 1]}\0` as Key }
}

/** Finds by bisection the largest number up to `max` that holds, or `min`. It tries `max` first. */
async function largest(
  min: number,
  max: number,
  holds: (tried: number) => Promise<boolean>,
): Promise<number> {
  let low = min
  let high = max
  for (let tried = high; low < high; tried = Math.ceil((low + high) / 2)) {
    if (await holds(tried)) low = tried
    else high = tried - 1
  }
  return low
}
