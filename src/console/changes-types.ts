/**
 * The console's API for the summary of recent changes, `api/changes`. Keys and values are base64.
 */

import type { Excerpt } from './revert-types.ts'

export const CHANGES_LIMIT_MAX = 500

/** Without `withinMs` or `since`, it covers all history. */
export interface ChangesRequest {
  readonly prefix: string
  readonly withinMs?: number
  /** Unix milliseconds. */
  readonly since?: number
  /** The most groups, and the most keys in the group of `prefix` itself. */
  readonly limit?: number
}

export interface ChangesResponse {
  /** `unknown`: older changes may be included. `compacted`: the oldest changes are missing. */
  readonly start: 'exact' | 'unknown' | 'compacted' | 'future'
  /** With `compacted`: the time at which the history starts, if known. */
  readonly startTime: number | null
  /** The number of keys that changed, including the busy ones. */
  readonly keyCount: number
  /** Newest first. */
  readonly groups: readonly (FolderChanges | Deletion)[]
  readonly hasMoreGroups: boolean
  /** The keys that change all the time. They are in no group. */
  readonly busy: KeyChanges
  /** If nothing changed: the time of the latest earlier change, if known. */
  readonly latestTime: number | null
}

export interface KeyChanges {
  readonly keyCount: number
  readonly changeCount: number
  /** The keys that changed last, newest first. */
  readonly keys: readonly KeyChange[]
}

/** The keys in one folder; with those of its subfolders if many of these changed. */
export interface FolderChanges extends KeyChanges {
  readonly type: 'folder'
  readonly prefix: string
}

/** Many keys that one revision deleted. They are in no folder's group. */
export interface Deletion extends ChangeOrigin {
  readonly type: 'deletion'
  /** The deepest folder that held them all. */
  readonly prefix: string
  readonly keyCount: number
}

export interface ChangeOrigin {
  readonly revision: number
  readonly time: number | null
  /** Empty if unknown, and while authentication is off. */
  readonly user: string
  /** Why it was written; empty if the writer did not say. */
  readonly message: string
  readonly isExpiry: boolean
}

/** The latest change of a key. */
export interface KeyChange extends ChangeOrigin {
  readonly key: string
  /** How often the key changed in the period. */
  readonly count: number
  /** The users behind those changes, the latest first. Only the last 1,000 changes are read. */
  readonly users: readonly string[]
  /** 1 if the change created the key, and 0 if it deleted it. */
  readonly version: number
  /** Null if there is no such value, or it is compacted. */
  readonly before: Excerpt | null
  readonly after: Excerpt | null
  /** The excerpts leave out a start that the two values share. */
  readonly skipsStart: boolean
  readonly isLeased: boolean
}
