/**
 * Reads the records of one long read without blocking on a slow disk. It stops at a record that may
 * be cold, and the read prefetches that one and the next few before its next slice:
 *
 *     read ─► read ─► undefined ─► prefetch, on other threads ─► read ─► …
 *
 * A prefetch only brings records into the operating system's cache. They are then read in place as
 * always, so no result depends on it, and a read that waits for the disk holds no records.
 */

import { assert } from '../base/assert.ts'
import type { KeyVersion } from './key-index.ts'
import type { EncodedKeyValue } from './kv.ts'
import type { Revision } from './revision.ts'
import type { Store } from './store.ts'

/** A round runs this many jobs at once. Each reads its records one by one, on one thread. */
const ROUND_JOBS = 4
/** A job should be short, and the sizes of its records are unknown until it has read them. */
const FIRST_JOB_RECORDS = 4
const JOB_RECORDS_MAX = 16
const JOB_BYTES = 128 * 1024

/** Runs a job when it is the read's turn at the disk. */
export type DiskTurn = (job: () => Promise<number>) => Promise<number>

const NONE: readonly Revision[] = []

export class RecordReader {
  readonly #store: Store
  readonly #mayBlock: boolean
  #cold = NONE
  #prefetched: Set<Revision> | undefined
  #jobRecords = FIRST_JOB_RECORDS

  /** The applier cannot wait, so its readers may block. */
  constructor(store: Store, mayBlock: boolean) {
    this.#store = store
    this.#mayBlock = mayBlock
  }

  /** Whether the last `read` returned undefined, and no `prefetch` has followed. */
  get isCold(): boolean {
    return this.#cold.length > 0
  }

  /**
   * Returns the record of `versions[at]`, or undefined if it must be prefetched first. The caller
   * reads the versions in order. `isKept` adds the record to the store's cache.
   */
  read(
    versions: readonly Pick<KeyVersion, 'modRevision'>[],
    at: number,
    isKept = true,
  ): EncodedKeyValue | undefined {
    const store = this.#store
    const revision = versions[at]?.modRevision
    assert(revision !== undefined, 'a version to read is missing')
    if (this.#mayBlock || !store.isDiskSlow || this.#prefetched?.has(revision) === true) {
      return isKept ? store.record(revision) : store.recordOnce(revision)
    }
    const cached = store.cachedRecord(revision)
    if (cached !== undefined) return cached
    const next = versions.slice(at, at + ROUND_JOBS * this.#jobRecords)
    this.#cold = next.map(({ modRevision }) => modRevision)
    return undefined
  }

  async prefetch(inTurn: DiskTurn): Promise<void> {
    const cold = this.#cold
    const bytes = await prefetchRound(this.#store, cold, inTurn)
    const fitting = Math.floor((JOB_BYTES * cold.length) / Math.max(1, bytes))
    this.#jobRecords = Math.min(Math.max(1, fitting), 2 * this.#jobRecords, JOB_RECORDS_MAX)
    this.#prefetched = new Set(cold)
    this.#cold = NONE
  }
}

/** The records that one round takes while nothing is known of their sizes. */
export const FIRST_ROUND_RECORDS = ROUND_JOBS * FIRST_JOB_RECORDS
export const ROUND_RECORDS_MAX = ROUND_JOBS * JOB_RECORDS_MAX

/** Divides the records among a few jobs, and resolves with their total size. */
export async function prefetchRound(
  store: Store,
  revisions: readonly Revision[],
  inTurn: DiskTurn = (job) => job(),
): Promise<number> {
  const jobRecords = Math.ceil(revisions.length / ROUND_JOBS)
  const jobs: Promise<number>[] = []
  for (let at = 0; at < revisions.length; at += jobRecords) {
    jobs.push(inTurn(() => store.prefetch(revisions.slice(at, at + jobRecords))))
  }
  return (await Promise.all(jobs)).reduce((sum, bytes) => sum + bytes, 0)
}
