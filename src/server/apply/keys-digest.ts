/** Lets a standby's follower compare the keys of a lease without receiving them. */

import { crc32c } from '../../base/crc32c.ts'
import { keyToBytes, type Key } from '../../base/key.ts'

/** Extends a digest, which starts at 0, by the next key in byte order. */
export function addToKeysDigest(digest: number, key: Key): number {
  return crc32c(keyToBytes(key), digest ^ key.length)
}
