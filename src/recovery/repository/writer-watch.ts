/**
 * Finds out whether a cluster still writes to a repository. No file can tell a dead cluster from a
 * paused one, so whoever takes a repository without holding its number first watches it for some
 * time.
 */

import type { BackupStore } from '../../backup/backup-store.ts'
import { parseChainName } from '../../backup/chain/chain-names.ts'
import { parseOwnerFile, watcherOf } from '../../backup/ownership.ts'

export type WatchResult = 'watching' | 'live' | 'quiet'

/** The pause between two looks. */
export const LOOK_MS = 1000
/** An idle backup writes a file this often. */
const IDLE_FILE_MS = 10_000
/** Covers a slow write, and a change of leader. */
const SLACK_MS = 3000

export class WriterWatch {
  /** The clusters that may still write there. */
  readonly clusterIds: readonly string[]
  /** The longest pause between two files of a running backup. */
  readonly #quietMs: number
  readonly #startMs: number
  readonly #ownId: string | undefined
  readonly #known = new Set<string>()
  #changedMs: number
  #hasLooked = false

  /** `ownId` is the cluster that watches. A member without data has none. */
  constructor(store: BackupStore, clusterIds: readonly string[], nowMs: number, ownId?: string) {
    this.#ownId = ownId
    this.#quietMs = IDLE_FILE_MS + 2 * store.writeIntervalMs + SLACK_MS
    this.clusterIds = clusterIds
    this.#startMs = nowMs
    this.#changedMs = nowMs
  }

  get seconds(): number {
    return Math.ceil(this.#quietMs / 1000)
  }

  /**
   * Takes a listing that lasted from `beganMs` to `endedMs`. A writer is `live` if files keep
   * appearing, because a former leader may still add its last few.
   */
  onListing(names: Iterable<string>, beganMs: number, endedMs: number): WatchResult {
    const watched = [...names].filter((name) => this.#isSignOfLife(name))
    const added = watched.filter((name) => !this.#known.has(name))
    for (const name of added) this.#known.add(name)
    const isFirst = !this.#hasLooked
    this.#hasLooked = true
    if (isFirst && watched.every((name) => this.#isOwnNumber(name))) return 'quiet'
    if (added.length === 0) return beganMs - this.#changedMs >= this.#quietMs ? 'quiet' : 'watching'
    this.#changedMs = endedMs
    return !isFirst && beganMs - this.#startMs >= this.#quietMs ? 'live' : 'watching'
  }

  /** A member without data yields to any cluster that watches, and a running cluster to its rivals. */
  #isSignOfLife(name: string): boolean {
    const watcher = watcherOf(name)
    if (watcher === undefined) return this.clusterIds.includes(writerOf(name))
    if (this.#ownId === undefined) return true
    return watcher !== this.#ownId && this.clusterIds.includes(watcher)
  }

  #isOwnNumber(name: string): boolean {
    return this.#ownId !== undefined && parseOwnerFile(name)?.owner === this.#ownId
  }
}

function writerOf(name: string): string {
  return parseChainName(name)?.clusterId ?? parseOwnerFile(name)?.owner ?? ''
}
