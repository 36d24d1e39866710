/**
 * Markers tell the readers of a folder that a write of several transactions has not finished. They
 * extend a written key, so every permission and watch of that key's folder covers them:
 *
 *     /config/shop/db/host.quorate-writing-04d2         lasts until a write finishes
 *     /config/shop/db/host.quorate-writing-694d7c1f2a   has that lease, and ends with its writer
 *
 * So a lasting marker on its own means that the folder is half-written. It ends in 0 and the
 * revision at which its write began, so a write never takes over the marker of an earlier one. A
 * marker is not data, and schemas, quotas, exports and reverts leave it out.
 */

const INFIX = '.quorate-writing-'
const MARKER = /\.quorate-writing-[\da-f]{1,16}$/

export function leasedMarkerOf<Key extends string>(key: Key, lease: bigint): Key {
  return `${key}${INFIX}${lease.toString(16)}` as Key
}

/** Without a revision, returns the prefix of all the key's lasting markers. */
export function lastingMarkerOf<Key extends string>(key: Key, start?: number): Key {
  return `${key}${INFIX}0${start?.toString(16) ?? ''}` as Key
}

export function markedKeyOf<Key extends string>(marker: Key): Key {
  return marker.replace(MARKER, '') as Key
}

export function isMarkerKey(key: string): boolean {
  return MARKER.test(key)
}

/** Returns the revision before the first of these markers, or undefined if there are none. */
export function revisionBefore(
  markers: readonly { readonly createRevision: number }[],
): number | undefined {
  const first = markers.reduce((min, one) => Math.min(min, one.createRevision), Infinity)
  return markers.length === 0 ? undefined : first - 1
}

export function halfWrittenText(before: number): string {
  const ways = `run it again, revert to revision ${before}, or accept the keys with "apply --force"`
  return `an apply or a revert has stopped halfway; ${ways}`
}
