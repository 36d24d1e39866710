/**
 * Reads etcd's write-ahead log. It is a row of files, each named by its number and the index of its
 * first entry, of frames:
 *
 *     length u64, little-endian │ record │ padding to 8 bytes
 *
 * The low 56 bits are the record's length; if the highest bit is set, bits 56 to 58 tell the padding.
 * Each record has a CRC-32C that goes on over the data of all records before it. The files are made
 * longer than they are used: a length of 0 is the end.
 *
 * A cut write at the very end was never acknowledged, and is left out. It is told from damage as etcd
 * tells it: a whole sector of the record is still zero.
 */

import { crc32c } from '../../base/crc32c.ts'
import { decodeWalRecord, type WalRecord } from '../../codec/etcdpb.ts'
import { CodecError } from '../../codec/wire.ts'
import { EtcdStateError } from './etcd-state.ts'

export const WAL_RECORD = { METADATA: 1, ENTRY: 2, STATE: 3, CRC: 4, SNAPSHOT: 5 } as const

const FILE_NAME = /^([0-9a-f]{16})-([0-9a-f]{16})\.wal$/
const LENGTH_BYTES = 8
const SECTOR_BYTES = 512

/** The log's files among `names`, in order; throws when one is missing between others. */
export function walFiles(names: readonly string[]): string[] {
  const files = names.filter((name) => FILE_NAME.test(name)).toSorted()
  const numbers = files.map((name) => Number.parseInt(name.slice(0, 16), 16))
  const gap = numbers.findIndex((number, i) => i > 0 && number !== (numbers[i - 1] ?? 0) + 1)
  if (gap > 0) throw new EtcdStateError(`a file of its log before ${files[gap]} is missing`)
  return files
}

/** Goes on from file to file: the checksum does. */
export class WalReader {
  #crc: number | undefined;

  /** The records of one file but those for the checksum. `isLast`: it may end in a cut write. */
  *records(file: Uint8Array, name: string, isLast: boolean): Generator<WalRecord, undefined> {
    const bytes = Buffer.from(file.buffer, file.byteOffset, file.length)
    for (let at = 0; at + LENGTH_BYTES <= bytes.length;) {
      const length = bytes.readUIntLE(at, 6) + (bytes[at + 6] ?? 0) * 2 ** 48
      const top = bytes[at + 7] ?? 0
      if (length === 0 && top === 0) return
      const start = at + LENGTH_BYTES
      const end = start + length
      const record = end <= bytes.length ? this.#decode(bytes.subarray(start, end)) : undefined
      if (record === undefined) {
        if (isLast && (end > bytes.length || hasEmptySector(bytes, start, end))) return
        throw new EtcdStateError(`its log is damaged at byte ${at} of ${name}`)
      }
      if (record.type !== WAL_RECORD.CRC) yield record
      at = end + (top >= 0x80 ? top & 7 : 0)
    }
  }

  /** Undefined when the checksum does not fit. */
  #decode(bytes: Uint8Array): WalRecord | undefined {
    const record = tryDecode(bytes)
    if (record === undefined) return undefined
    if (record.type === WAL_RECORD.CRC) {
      // The first file that is left says where the checksum stood when it began.
      if (this.#crc !== undefined && this.#crc !== record.crc) return undefined
      this.#crc = record.crc
      return record
    }
    const crc = crc32c(record.data, this.#crc ?? 0)
    if (crc !== record.crc) return undefined
    this.#crc = crc
    return record
  }
}

function tryDecode(bytes: Uint8Array): WalRecord | undefined {
  try {
    return decodeWalRecord(bytes)
  } catch (error) {
    if (error instanceof CodecError) return undefined
    throw error
  }
}

/** Whether [start, end) has a sector, or the part of one, that was never written. */
function hasEmptySector(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end;) {
    const next = Math.min(end, at - (at % SECTOR_BYTES) + SECTOR_BYTES)
    if (bytes.subarray(at, next).every((byte) => byte === 0)) return true
    at = next
  }
  return false
}
