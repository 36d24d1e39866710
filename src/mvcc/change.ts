/** One change of a write transaction, as the watch hub and the applier receive it. */

import type { Key } from '../base/key.ts'
import type { EncodedKeyValue } from './kv.ts'
import type { Revision } from './revision.ts'

export type Change =
  | {
      readonly type: 'put'
      readonly key: Key
      readonly record: EncodedKeyValue
      /** The version replaced; absent when the key was created. */
      readonly previous?: Revision
    }
  | {
      readonly type: 'delete'
      readonly key: Key
      /** Key and mod_revision, as in a delete event. This is not the stored tombstone. */
      readonly record: EncodedKeyValue
      /** The version deleted; absent only in changes read back from history. */
      readonly previous?: Revision
    }
