/**
 * Computes member and cluster ids as etcd does, so that tools and documents that mention etcd's
 * default ids still apply. Inside the program, an id is 16 lowercase hex digits.
 */

import { createHash } from 'node:crypto'

/**
 * Derives a member's id from its peer URLs, in any order, and the cluster token. A member added at
 * runtime uses an empty token and the time of its addition.
 */
export function memberIdOf(
  peerUrls: readonly string[],
  clusterToken: string,
  addedAtUnixSeconds?: number,
): string {
  const time = addedAtUnixSeconds === undefined ? '' : String(addedAtUnixSeconds)
  return firstEightBytes([[...peerUrls].toSorted(inByteOrder).join(''), clusterToken, time])
}

/** Derives a cluster's id from its founders' ids, in any order. */
export function clusterIdOf(memberIds: readonly string[]): string {
  return firstEightBytes([...memberIds].toSorted().map((id) => Buffer.from(id, 'hex')))
}

function firstEightBytes(parts: readonly (string | Uint8Array)[]): string {
  const hash = createHash('sha1')
  for (const part of parts) hash.update(part)
  return hash.digest('hex').slice(0, 16)
}

/** Go compares strings by their bytes. */
function inByteOrder(left: string, right: string): number {
  return Buffer.compare(Buffer.from(left), Buffer.from(right))
}
