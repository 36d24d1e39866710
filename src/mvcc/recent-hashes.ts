/**
 * The latest answers to HashKV, kept so that a compaction at a revision does not change the answer for it.
 * etcd gets the same effect by hashing the whole store during every compaction. We spare compactions that
 * scan, so a member repeats only an answer that it has given.
 */

export interface HistoryHash {
  readonly hash: number
  /** -1 when never compacted. */
  readonly compactRevision: number
  readonly hashRevision: number
}

const KEPT_MAX = 1000

export class RecentHashes {
  /** Answers since the last compaction, by revision, oldest first. */
  readonly #answers = new Map<number, HistoryHash>()
  #atCompaction: HistoryHash | undefined

  /** The answer for the compacted revision from before the compaction, if there was one. */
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
