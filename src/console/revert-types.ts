/** The console's API for undo and for past states. Keys and values are base64. */

/** `api/preview` and `api/revert` cover a range in steps. Each returns where the next starts. */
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
   * A revision from just before the first step. A step compares the keys as they were then, so a
   * repeated step has the same work, and reports its earlier writes too. It also names the write's
   * markers, so every step must give the same one. Defaults to now.
   */
  readonly since?: number
  /** The `next` of the previous step. */
  readonly after?: string
  /** The `lease` of the previous step. */
  readonly lease?: string | undefined
  /** With `entries`: a later step has more of them. */
  readonly hasMore?: boolean
  /** With `entries`: the last key of all steps. */
  readonly lastKey?: string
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

/** The most keys of one kind that a response names. */
export const SAMPLES_MAX = 50

export interface PreviewResponse {
  /** The store's revision when the step began; the `base` for all later requests. */
  readonly revision: number
  readonly counts: Readonly<Record<Kind, number>>
  readonly samples: readonly RevertSample[]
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

export interface RevertResponse {
  readonly reverted: number
  /** The keys that somebody else changed first, and those too large for a guarded write. */
  readonly conflict: LeftKeys
  readonly tooLarge: LeftKeys
  readonly badValue: LeftKeys
  /** The keys that the user may not write. */
  readonly denied: LeftKeys
  /** The revisions that this step wrote. */
  readonly revisions: readonly number[]
  /** The step failed, and one of its transactions may still take effect. */
  readonly isInDoubt: boolean
  /** The reason why the step did not finish. `next` then repeats it. */
  readonly error: string | null
  /** Holds the markers that make followers wait for the last step; see `write-markers.ts`. */
  readonly lease?: string | undefined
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
