/**
 * Checksums with the CPU's own instructions. CRC-32C is five times as fast as in JavaScript, where
 * it is a fifth of a 10 KiB put, and CRC-32 three times as fast as zlib's. Systems without a
 * prebuilt binary fall back to those.
 *
 * Storage code imports the checksums from here, so that every thread that reads files installs
 * them.
 */

import { createRequire } from 'node:module'
import { crc32 as zlibCrc32 } from 'node:zlib'

import { portableCrc32c, setLongChecksum, type Checksum } from '../base/crc32c.ts'

export { crc32c, rangeCrc32c, viewOf } from '../base/crc32c.ts'

interface Checksums {
  readonly crc32: Checksum
  readonly crc32c: Checksum
}

/** Below this length, zlib's cheaper call makes up for its speed. */
const LONG_CRC32_BYTES = 2048

const require = createRequire(import.meta.url)

let checksums: Checksums | undefined

/** The first call loads the binary, so an idle server never does. */
export function fastestChecksums(): Checksums {
  try {
    checksums ??= require('@node-rs/crc32') as Checksums
  } catch {
    checksums = { crc32: zlibCrc32, crc32c: portableCrc32c }
  }
  return checksums
}

/** zlib's CRC-32. */
export function crc32(bytes: Uint8Array, previous = 0): number {
  return (bytes.length < LONG_CRC32_BYTES ? zlibCrc32 : fastestChecksums().crc32)(bytes, previous)
}

setLongChecksum((bytes, previous) => fastestChecksums().crc32c(bytes, previous))
