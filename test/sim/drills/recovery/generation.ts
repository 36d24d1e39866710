/**
 * The drill's own record of the data that its clusters have had, and that their repositories have
 * stored.
 */

import { createHash } from 'node:crypto'
import type { AuthState } from '../../../../src/auth/auth-state.ts'
import type { Commit } from '../../../../src/mvcc/store.ts'
import type { AppliedState } from '../../../../src/server/member-view.ts'

/** The stored record of each key. */
export type Keys = ReadonlyMap<string, Uint8Array>

/**
 * A cluster as its clients know it: one generation after another, each restored from an earlier
 * one.
 */
export class Line {
  readonly name: string
  readonly generations: Generation[] = []
  /**
   * The newest state that any repository has stored, or the one that the operator has chosen since.
   */
  saved: SavedPoint | undefined
  /** The operator has undone everything that this point's generation wrote after it. */
  undoneAfter: SavedPoint | undefined

  constructor(name: string) {
    this.name = name
  }
}

export interface SavedPoint {
  readonly generation: Generation
  readonly revision: number
  readonly usersRank: number
}

/** The leader's state at one time. */
export interface Moment {
  readonly atMs: number
  readonly revision: number
  readonly auth: AuthState
  /** The TTL of each lease. */
  readonly leases: ReadonlyMap<bigint, number>
}

/** The life of a cluster's data, from its founding, its restore or its copy. */
export class Generation {
  readonly line: Line
  readonly number: number
  readonly clusterId: string
  /** By revision: the digest of all keys, and the time of the write. */
  readonly states = new Map<number, { readonly digest: string; readonly atMs: number }>()
  /**
   * By revision: the time that the cluster has recorded for it, if a leader was seen to have one.
   */
  readonly stamps = new Map<number, number>()
  readonly moments: Moment[] = []
  revision: number
  /** The newest of its states that a repository has stored. */
  saved: SavedPoint | undefined
  /** The operator has gone back to an earlier generation, and so to its revisions. */
  isGivenUp = false
  /** A repository was emptied after its start, so nothing may show that it has existed. */
  isUnrecorded = false
  readonly #keys: Map<string, Uint8Array>

  constructor(line: Line, clusterId: string, revision = 1, keys: Keys = new Map()) {
    this.line = line
    this.number = line.generations.push(this)
    this.clusterId = clusterId
    this.revision = revision
    this.#keys = new Map(keys)
    this.states.set(revision, { digest: digestOf(keys), atMs: 0 })
  }

  /** Every member reports every commit, some of them again after a restart. */
  onCommit({ revision, changes }: Commit, atMs: number): void {
    if (revision <= this.revision) return
    for (const { type, key, record } of changes) {
      if (type === 'delete') this.#keys.delete(key)
      else this.#keys.set(key, Buffer.from(record))
    }
    this.revision = revision
    this.states.set(revision, { digest: digestOf(this.#keys), atMs })
  }

  observe({ store, auth, leases, stamps }: AppliedState, atMs: number): Moment {
    for (let revision = store.currentRevision; !this.stamps.has(revision); revision--) {
      const timeMs = stamps.timeOf(revision)
      if (timeMs === undefined) break
      this.stamps.set(revision, timeMs)
    }
    const ttls = new Map(Array.from(leases.all(), ({ id, ttl }) => [id, ttl]))
    const moment = { atMs, revision: store.currentRevision, auth: auth.state(), leases: ttls }
    this.moments.push(moment)
    return moment
  }

  copyTo(line: Line): Generation {
    return new Generation(line, this.clusterId, this.revision, this.#keys)
  }
}

export function digestOf(keys: Keys): string {
  const hash = createHash('sha256')
  for (const key of [...keys.keys()].toSorted()) hash.update(keys.get(key) ?? '')
  return hash.digest('hex')
}

/** Rises with each change of users. Only `auth enable` leaves the auth revision as it is. */
export function usersRankOf({
  revision,
  enabled,
}: Pick<AuthState, 'revision' | 'enabled'>): number {
  return 2 * revision + Number(enabled)
}
