/**
 * A small file next to the log that records how far the log was durable. LevelDB assumes that a
 * truncated or damaged tail comes from a crash, and silently drops it. Only a separate record can
 * show that the dropped writes had been acknowledged.
 *
 *   0 magic 'QDM1'   4 CRC-32 of the rest   8 sequence (u64)   16 last index (u64)
 *   24 checksum of that block
 *
 * The thread that has synced a block writes the mark next, without a sync. Invariant: it may lag
 * the log after a power loss, but is never ahead of it.
 */

import { crc32 } from 'node:zlib'

import type { Files } from '../files.ts'
import { MARK_BYTES } from '../leveldb/page-write.ts'
import { readUint64, writeUint64 } from '../uint64.ts'

export const MARKER_NAME = 'durable-mark'

const MAGIC = 0x5144_4d31
const CHECKED_FROM = 8

export interface DurableMark {
  readonly sequence: number
  readonly lastIndex: number
  readonly checksum: number
}

export type RecoveredMark =
  | { readonly kind: 'found'; readonly mark: DurableMark }
  | { readonly kind: 'missing' }
  | { readonly kind: 'garbled' }

export async function readMarker(files: Files, path: string): Promise<RecoveredMark> {
  const bytes = await files.read(path)
  if (bytes === undefined) return { kind: 'missing' }
  if (bytes.length !== MARK_BYTES || bytes.readUInt32BE(0) !== MAGIC) return { kind: 'garbled' }
  if (crc32(bytes.subarray(CHECKED_FROM)) !== bytes.readUInt32BE(4)) return { kind: 'garbled' }
  const sequence = readUint64(bytes, 8)
  const lastIndex = readUint64(bytes, 16)
  return { kind: 'found', mark: { sequence, lastIndex, checksum: bytes.readUInt32BE(24) } }
}

export function encodeMark({ sequence, lastIndex, checksum }: DurableMark): Buffer {
  const bytes = Buffer.allocUnsafe(MARK_BYTES)
  bytes.writeUInt32BE(MAGIC, 0)
  writeUint64(bytes, sequence, 8)
  writeUint64(bytes, lastIndex, 16)
  bytes.writeUInt32BE(checksum, 24)
  bytes.writeUInt32BE(crc32(bytes.subarray(CHECKED_FROM)), 4)
  return bytes
}
