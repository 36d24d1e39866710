/** The name of a token in the log and in checkpoints. It does not reveal the token. */

import { createHash } from 'node:crypto'

/**
 * Hashes the text before the last dot: a simple token's secret, or the signed part of a JWT. The
 * signature is left out, because its holder can derive other valid spellings of it.
 */
export function tokenIdOf(token: string): string {
  return createHash('sha256')
    .update(token.slice(0, token.lastIndexOf('.')))
    .digest('base64url')
}
