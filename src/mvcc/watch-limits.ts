/** Limits on the memory that watches use, and on the work done at once. */

export interface WatchLimits {
  /** Bytes of events pending on one stream, in its queue and in the watch service. */
  readonly streamBytes: number
  /** The same for a stream that lets events gather. Each write to its socket should be large. */
  readonly gatheringBytes: number
  /** Bytes pending on all streams together. Above this, each stream gets one output at a time. */
  readonly totalBytes: number
  /** For a watcher that is behind or gathers, revisions share an output up to this size. */
  readonly outputBytes: number
  /** The newest revisions, kept in memory for watchers that are a little behind. */
  readonly recentRevisions: number
  readonly recentBytes: number
  /** If a revision's events take more memory than this, each stream reads them from the store. */
  readonly listedBytes: number
  /**
   * Such events are read this much at a time. A slice ends with the event that reaches the size.
   */
  readonly sliceBytes: number
  /** Revisions read from the store per round, so that other watchers do not wait long. */
  readonly roundRevisions: number
}

export const WATCH_LIMITS: WatchLimits = {
  streamBytes: 256 * 1024,
  gatheringBytes: 2 * 1024 * 1024,
  totalBytes: 256 * 1024 * 1024,
  outputBytes: 64 * 1024,
  recentRevisions: 4096,
  recentBytes: 8 * 1024 * 1024,
  listedBytes: 2 * 1024 * 1024,
  sliceBytes: 128 * 1024,
  roundRevisions: 10_000,
}

/** The member's memory, as the hub sees it. */
export interface WatchMemory {
  readonly spareBytes: number
  /**
   * The share of its usual size that a batch of history may have. It falls while memory is tight.
   */
  readonly cacheShare?: number
  adjustShared(bytes: number): void
}

/** The connection that pays for a stream. */
export interface StreamAccount {
  countWatch(bytes: number, change: 1 | -1): void
  adjust(charge: 'work' | 'transfer', bytes: number): void
  hasRoom(): boolean
  retry(attempt: () => boolean): void
}
