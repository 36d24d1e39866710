/**
 * Encodes a checkpoint over several turns if it has many leases: 100,000 at once would block the
 * thread for several heartbeats. MessagePack allows that, because a map or an array is a count
 * followed by its items.
 *
 * Saving a checkpoint copies it about ten times, mostly inside LevelDB, so its size decides the
 * peak memory. Leases are therefore msgpackr's records, which name their fields once. Every release
 * decodes them. They must come last, because a record's tag would be an integer in the other
 * fields.
 */

import { pack, Packr } from 'msgpackr'
import { PackBuffer } from '../../base/pack-buffer.ts'
import { assertDecodable, type Checkpoint } from '../apply/checkpoint.ts'
import { nextTurn } from '../turn.ts'

const SLICE_LEASES = 1000

export function needsSlices({ leases }: Checkpoint): boolean {
  return leases.length > SLICE_LEASES
}

export async function encodeInSlices(checkpoint: Checkpoint): Promise<Uint8Array> {
  assertDecodable(checkpoint)
  const { leases, ...others } = checkpoint
  const fields = Object.entries(others)
  const output = new PackBuffer()
  output.longMapHead(fields.length + 1)
  for (const [name, value] of fields) {
    output.append(pack(name))
    output.append(pack(value))
  }
  output.append(pack('leases'))
  output.arrayHead(leases.length)
  const records = new Packr({ sequential: true })
  for (let start = 0; start < leases.length; start += SLICE_LEASES) {
    await nextTurn()
    for (const lease of leases.slice(start, start + SLICE_LEASES))
      output.append(records.pack(lease))
  }
  return output.bytes
}
