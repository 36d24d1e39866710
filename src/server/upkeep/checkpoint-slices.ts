/**
 * Encodes a checkpoint over several turns if it has many leases: 100,000 at once would block the
 * thread for several heartbeats. MessagePack allows that, because a map or an array is a count
 * followed by its items.
 */

import { pack } from 'msgpackr'
import { storedCheckpoint, type Checkpoint } from '../apply/checkpoint.ts'
import { nextTurn } from '../turn.ts'

const SLICE_LEASES = 1000
/** MessagePack's markers for containers with a 32-bit count. */
const MAP_32 = 0xdf
const ARRAY_32 = 0xdd

export function needsSlices({ leases }: Checkpoint): boolean {
  return leases.length > SLICE_LEASES
}

export async function encodeInSlices(checkpoint: Checkpoint): Promise<Uint8Array> {
  const { leases, ...others } = storedCheckpoint(checkpoint)
  const fields = Object.entries(others)
  const parts = [containerHeader(MAP_32, fields.length + 1)]
  for (const [name, value] of fields) parts.push(pack(name), pack(value))
  parts.push(pack('leases'), containerHeader(ARRAY_32, leases.length))
  for (let start = 0; start < leases.length; start += SLICE_LEASES) {
    await nextTurn()
    const slice = leases.slice(start, start + SLICE_LEASES)
    parts.push(Buffer.concat(slice.map((lease) => pack(lease))))
  }
  return Buffer.concat(parts)
}

function containerHeader(marker: number, count: number): Buffer {
  const header = Buffer.alloc(5)
  header.writeUInt8(marker)
  header.writeUInt32BE(count, 1)
  return header
}
