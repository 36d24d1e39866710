/**
 * CRC-32C with the CPU's own instruction, which is five times as fast as JavaScript. That matters: in
 * JavaScript the checksums are a fifth of a 10 KiB put. Systems without a prebuilt binary fall back to
 * JavaScript.
 *
 * Storage code imports the checksum from here, so that every thread that reads files installs it.
 */

import { createRequire } from 'node:module'

import { portableCrc32c, setLongChecksum, type Checksum } from '../base/crc32c.ts'

export { rangeCrc32c, viewOf } from '../base/crc32c.ts'

const require = createRequire(import.meta.url)

let checksum: Checksum | undefined

/** The first call loads the binary, so an idle server never does. */
export function fastestCrc32c(): Checksum {
  try {
    checksum ??= (require('@node-rs/crc32') as { readonly crc32c: Checksum }).crc32c
  } catch {
    checksum = portableCrc32c
  }
  return checksum
}

setLongChecksum((bytes, previous) => fastestCrc32c()(bytes, previous))
