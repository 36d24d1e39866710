/** The console's own calls for guarded writes. Keys and values are base64. */

/** `api/written` finds a write whose response was lost. The read is linearizable. */
export interface WrittenRequest {
  readonly key: string
  /** The write deleted all keys with this prefix. */
  readonly isFolder: boolean
  /** Absent for a deletion. */
  readonly value?: string | undefined
  /** A revision from just before the write was sent. */
  readonly since: number
}

export interface WrittenResponse {
  /** Null if the caller has made no such write. */
  readonly written: Written | null
}

export interface Written {
  readonly revision: number
  /** The number of keys that the write changed. */
  readonly count: number
}

/** `api/lease` lists what a revocation would delete. Its request has the decimal ID in `lease`. */
export interface LeaseResponse {
  /** Null if there is no such lease. */
  readonly contents: LeaseContents | null
}

export interface LeaseContents {
  /** The first keys, in order. */
  readonly keys: readonly string[]
  readonly keyCount: number
  /** Covers the lease's grant, and the name and the create revision of each key. */
  readonly digest: string
}

/** `api/revoke` revokes `lease` only if it still has the request's `digest`. */
export interface RevokeResponse {
  readonly outcome: 'revoked' | 'changed' | 'gone'
}
