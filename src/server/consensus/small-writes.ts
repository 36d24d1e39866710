/**
 * Small writes may exceed the limits that stop large ones, so that a heavy writer does not hold up
 * locks and registrations.
 */

const SMALL_WRITE_BYTES = 4 * 1024

/** The reserve beyond each limit, as a share of that limit. */
const RESERVE_SHARES = {
  /** The proposals that wait for a leader or a disk. */
  held: 1 / 8,
  /** The records that wait for the state disk. */
  unwritten: 1 / 2,
}

export function isSmallWrite(bytes: number): boolean {
  return bytes <= SMALL_WRITE_BYTES
}

/** Returns the bytes by which a write of this size may exceed `limit`. */
export function reserveFor(
  bytes: number,
  kind: keyof typeof RESERVE_SHARES,
  limit: number,
): number {
  return isSmallWrite(bytes) ? limit * RESERVE_SHARES[kind] : 0
}
