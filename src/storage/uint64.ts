/**
 * Stores 64-bit unsigned integers as two big-endian halves. Indexes, terms and sequence numbers are
 * safe integers in memory, and converting through bigint costs a microsecond.
 */

const HALF = 0x1_0000_0000

export function writeUint64(bytes: Buffer, value: number, offset: number): void {
  bytes.writeUInt32BE(Math.floor(value / HALF), offset)
  bytes.writeUInt32BE(value % HALF, offset + 4)
}

/** Damaged bytes can give an unsafe integer, so check the result where that matters. */
export function readUint64(bytes: Buffer, offset: number): number {
  return bytes.readUInt32BE(offset) * HALF + bytes.readUInt32BE(offset + 4)
}

/** Returns a view, never a copy. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes)
    ? bytes
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
