/** The console's API for undo and for past states. Keys and values are base64. */

/**
 * `api/preview` compares one step of a range, and `api/revert` writes one transaction. Each returns
 * where the next starts.
 */
export interface RevertRequest {
  readonly key: string
  readonly isFolder: boolean
  /** Undoes what these revisions did. Keys that changed again later are left. */
  readonly revisions?: readonly number[]
  /** Without `revisions`: goes back to this revision. */
  readonly to?: number
  /** Without either: gives these keys, in order, these values. Null deletes a key. */
  readonly entries?: readonly (readonly [key: string, value: string | null])[]
  /**
   * With `to` or `entries`: keys that changed after this revision are left. Defaults to the current
   * one.
   */
  readonly base?: number
  /**
   * A revision from just before the write. A request compares the keys as they were then, so its
   * repeat after a lost response finds the same keys, and reports them. Defaults to now.
   */
  readonly since?: number
  /** The `next` of the previous response. */
  readonly after?: string
  /** One transaction cannot hold the write, and the user has agreed to several. */
  readonly inParts?: boolean
}

/**
 * In the order of a preview, the most harmful first. The first three are written. `denied` means
 * that the user may not write the key, and `badValue` that its value would break a schema.
 */
export const KINDS = [
  'delete',
  'change',
  'restore',
  'conflict',
  'leased',
  'denied',
  'badValue',
  'tooLarge',
] as const
export type Kind = (typeof KINDS)[number]

/** The most keys that one step compares. */
export const STEP_KEYS = 2000

/** The most entries of one write, and the most bytes of their keys and values. */
export const WRITE_KEYS = 10_000
export const WRITE_BYTES = 2 * 1024 * 1024

/** The most keys of one kind that a response names. */
export const SAMPLES_MAX = 50

export interface PreviewResponse {
  /** The store's revision when the step began; the `base` for all later requests. */
  readonly revision: number
  readonly counts: Readonly<Record<Kind, number>>
  readonly samples: readonly RevertSample[]
  /** The size of the changes in a transaction, and the most that one holds. */
  readonly bytes: number
  readonly limit: { readonly keys: number; readonly bytes: number }
  /** The entries of an import that would be written. The write needs no others. */
  readonly writtenKeys: readonly string[]
  readonly quotas: readonly QuotaNeed[]
  /** Whether the user's permissions hide a part of the folder. */
  readonly isPartial: boolean
  readonly next: string | null
}

/** The room in a quota, and how much of it the writes would take; see `room-forecast.ts`. */
export interface QuotaNeed {
  /** Empty for the cluster's quota. */
  readonly prefix: string
  /** -1 for no limit. */
  readonly room: { readonly keys: number; readonly bytes: number }
  readonly keys: number
  readonly peakKeys: number
  readonly bytes: number
  readonly peakBytes: number
}

export interface RevertSample {
  readonly kind: Kind
  readonly key: string
  /** Null if the key did not exist. */
  readonly past: Excerpt | null
  readonly now: Excerpt | null
  /** The schema's reason for refusing the value. */
  readonly problem?: string | undefined
}

export interface Excerpt {
  /** The start of the value. */
  readonly value: string
  /** The excerpt shows a password or a token. */
  readonly hasSecret?: true
  readonly size: number
  /** A revision at which the whole value can be read. */
  readonly revision: number
}

/** `needs-parts`: nothing was written, because the request lacks `inParts`. */
export type RevertResponse = RevertResult | { readonly type: 'needs-parts' }

export interface RevertResult {
  readonly type: 'written'
  readonly reverted: number
  /** The keys that somebody else changed first, and those too large for a guarded write. */
  readonly conflict: LeftKeys
  readonly tooLarge: LeftKeys
  readonly badValue: LeftKeys
  /** The keys that the user may not write. */
  readonly denied: LeftKeys
  /** The revisions that the request wrote. */
  readonly revisions: readonly number[]
  readonly next: string | null
}

export interface LeftKeys {
  readonly count: number
  readonly keys: readonly string[]
}

/** Lists a folder at `revision`, or else at the time `at`, or else before its latest change. */
export interface PastRequest {
  readonly prefix: string
  readonly revision?: number
  /** Unix milliseconds. */
  readonly at?: number
  readonly after?: string
}

export type PastResponse =
  | PastFolder
  /** The time has no certain revision. `knownTime` is the nearest one that has, if any. */
  | { readonly type: 'compacted' | 'future' | 'unknown'; readonly knownTime: number | null }

export interface PastFolder {
  readonly type: 'found'
  readonly revision: number
  /** When that revision was written, if known. */
  readonly time: number | null
  readonly count: number
  readonly entries: readonly (Excerpt & { readonly key: string; readonly isLeased: boolean })[]
  readonly isPartial: boolean
  readonly next: string | null
}
