/** The messages that a watch stream queues for its client. */

import type { SharedEvents } from './shared-events.ts'
import type { StoredEvents } from './stored-events.ts'
import type { EncodedEvents } from './watch-event.ts'

export type WatchRejection =
  | 'compacted'
  | 'empty-range'
  | 'duplicate-id'
  // The caller is not authenticated, or may not read the keys.
  | 'permission-denied'
  | 'user-empty'
  | 'auth-old-revision'
  | 'invalid-auth-token'

export interface EventsOutput {
  readonly type: 'events'
  readonly watchId: bigint
  /** Every event of the watch up to this revision is in this output or came before it. */
  revision: number
  events: EncodedEvents
  /** The same list as `events`, once it has been copied and may be appended to. */
  ownEvents: Uint8Array[] | undefined
  bytes: number
  /** Whether it was queued as its watcher's tail, which later events may join. */
  readonly mayGrow: boolean
  /** Set for a revision that streams share. It has an output to itself. */
  readonly shared: SharedEvents | undefined
  readonly fragment: boolean
}

/** The events of a large revision, if the watch has any. The taker must release them. */
export interface StoredOutput {
  readonly type: 'stored'
  readonly watchId: bigint
  readonly revision: number
  readonly events: StoredEvents
  readonly fragment: boolean
}

export interface ProgressOutput {
  readonly type: 'progress'
  /** Undefined means all watches of the stream. */
  readonly watchId: bigint | undefined
  revision: number
}

export type WatchOutput =
  | { readonly type: 'created'; readonly watchId: bigint; readonly revision: number }
  | { readonly type: 'rejected'; readonly reason: WatchRejection; readonly revision: number }
  | { readonly type: 'cancelled'; readonly watchId: bigint; readonly revision: number }
  /** The user lost read permission. Earlier queued output for the watch is dropped. */
  | { readonly type: 'revoked'; readonly watchId: bigint; readonly revision: number }
  | { readonly type: 'compacted'; readonly watchId: bigint; readonly compactRevision: number }
  | EventsOutput
  | StoredOutput
  | ProgressOutput
