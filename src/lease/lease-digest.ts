import { crc32c } from '../base/crc32c.ts'

/** Summarizes the ids and TTLs of leases, in any order. Log entries contain this number. */
export function leaseDigest(
  leases: Iterable<{ readonly id: bigint; readonly ttl: number }>,
): number {
  let digest = 0
  for (const { id, ttl } of leases) {
    const text = Uint8Array.from(`${id}:${ttl}`, (digit) => digit.charCodeAt(0))
    digest = (digest + crc32c(text)) >>> 0
  }
  return digest
}
