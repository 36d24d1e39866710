/**
 * Recent HashKV results, kept so that compacting at a revision does not change its hash. etcd
 * achieves this by hashing the whole store during every compaction. We skip that scan, so a member
 * can only repeat a result that it has already computed.
 */

export interface HistoryHash {
  readonly hash: number
  /** -1 when never compacted. */
  readonly compactRevision: number
  readonly hashRevision: number
}

const KEPT_MAX = 1000

export class RecentHashes {
  /** Results since the last compaction, by revision, oldest first. */
  readonly #answers = new Map<number, HistoryHash>()
  #atCompaction: HistoryHash | undefined

  /** The result for the compacted revision, if one was computed before the compaction. */
  get atCompaction(): HistoryHash | undefined {
    return this.#atCompaction
  }

  add(answer: HistoryHash): void {
    this.#answers.set(answer.hashRevision, answer)
    const [oldest] = this.#answers.keys()
    if (oldest !== undefined && this.#answers.size > KEPT_MAX) this.#answers.delete(oldest)
  }

  onCompacted(revision: number): void {
    this.#atCompaction = this.#answers.get(revision)
    this.#answers.clear()
  }

  clear(): void {
    this.#atCompaction = undefined
    this.#answers.clear()
  }
}
