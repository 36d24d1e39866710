/** What an error of the server means to a person. Texts are etcd's, and the same in every language. */

import type { TextName } from './texts-en.ts'

/** The first that fits counts. */
const MEANINGS: readonly (readonly [text: RegExp, meaning: TextName])[] = [
  [/no leader|leader changed|not leader/, 'noLeaderError'],
  [/timed out|deadline exceeded/, 'timeoutError'],
  [/permission denied/, 'permissionError'],
  [/console is read-only/, 'readOnlyError'],
  [/authentication failed/, 'passwordError'],
  [/invalid auth token/, 'tokenError'],
  [/has been compacted/, 'compactedError'],
  [/space exceeded/, 'spaceError'],
  [/too large|larger than/, 'sizeError'],
  [/too many (requests|operations)/, 'tooManyError'],
  [/name already exists/, 'existsError'],
  [/not found/, 'notFoundError'],
  [/not granted/, 'notGrantedError'],
  [/invalid auth management/, 'rootError'],
  [/corrupt/, 'corruptError'],
  [/server stopped/, 'stoppedError'],
  [/not supported for learner/, 'learnerError'],
]

/** Undefined where the text has to speak for itself. */
export function meaningOf(text: string): TextName | undefined {
  return MEANINGS.find(([pattern]) => pattern.test(text))?.[1]
}
