/**
 * The loop behind `watchConfig`, `run` and `export --watch`: it reads and watches some folders
 * through any outage, and passes their states on to a consumer.
 */

import { reasonOf } from '../../base/reason.ts'
import { EtcdClient } from '../etcd-client.ts'
import { wirePrefix } from '../reads/key-pages.ts'
import { decodeKey } from '../library/key-text.ts'
import { OutageCauses } from '../retries/outage-causes.ts'
import { ONE_SERVER, RetryPauses } from '../retries/retry-pauses.ts'
import { isTemporary } from '../retries/retry-policy.ts'
import { sleep } from '../time/signals.ts'
import { cancelReasonOf, watchOnce } from '../watches/watch.ts'
import { FolderCache, type FolderState } from './config-layers.ts'
import type { FollowerOptions, SettingsConsumer } from './follower-types.ts'
import { Reporter } from './reporter.ts'
import { StateKeeper, type StateVerdict } from './state-keeper.ts'

/** Without a cache file, the start keeps trying for this long, which outlasts an election. */
const START_MS = 7000

export class ConfigFollower {
  readonly #options: FollowerOptions
  /** Names the folders in problems and in the cache file. */
  readonly #label: string
  readonly #client: EtcdClient
  readonly #consumer: SettingsConsumer
  readonly #keeper: StateKeeper
  readonly #reporter: Reporter
  readonly #stop = new AbortController()
  #start: { resolve(): void; reject(error: unknown): void } | undefined
  #following: Promise<void> | undefined
  #hasRead = false
  /** The revision of the rejection that has been said. */
  #rejected: number | undefined
  /** Both count since a watch last worked. A read does not reset them: the watch may fail again. */
  readonly #pauses = new RetryPauses(ONE_SERVER)
  #cancellations = 0
  readonly #causes = new OutageCauses()

  constructor(options: FollowerOptions, consumer: SettingsConsumer) {
    const { folders, connection } = options
    this.#options = options
    this.#consumer = consumer
    this.#label = folders.map(decodeKey).join(' + ')
    this.#client = new EtcdClient(connection)
    this.#reporter = new Reporter(options.name)
    const origin = { folder: this.#label, endpoints: connection.endpoints }
    this.#keeper = new StateKeeper(options, origin, consumer, {
      onVerdict: (verdict) => this.#onVerdict(verdict),
      onProblem: (problem) => this.warn(problem),
    })
  }

  /**
   * Resolves once the consumer has applied a state: the cluster's, or else that of the cache file.
   * Without a good state it closes the follower, and rejects. It also rejects after `close`.
   */
  async start(): Promise<void> {
    try {
      await new Promise<void>((resolve, reject) => {
        this.#start = { resolve, reject }
        this.#following = this.#follow().catch(reject)
      })
    } catch (error) {
      await this.close()
      throw error
    }
  }

  /**
   * Gives the consumer the newest state again, in its turn, even if it has rejected that state. The
   * outcome replaces the earlier one. Use it to retry, or when another input has changed. While the
   * follower itself rejects the newest state, the consumer gets the last good one.
   */
  async reapply(): Promise<void> {
    if (this.#hasRead || this.#keeper.hasStarted) await this.#keeper.reapply()
  }

  /** Rejects a state that the consumer has applied, and has it apply the last good one again. */
  retract(state: FolderState, reason: string): void {
    this.#keeper.retract(state, reason)
  }

  /** Waits for a running `apply`, so the consumer must not await it there. */
  async close(): Promise<void> {
    this.#stop.abort()
    this.#start?.reject(new Error('stopped before any settings were applied'))
    await Promise.all([this.#keeper.close(), this.#client.shutDown(), this.#following])
  }

  /** Passes a problem to `onProblem`, with the names of the folders. */
  warn(problem: unknown): void {
    this.#options.onProblem(`${this.#label}: ${reasonOf(problem)}`)
  }

  async #follow(): Promise<void> {
    const { signal } = this.#stop
    const deadline = AbortSignal.timeout(START_MS)
    await this.#keeper.loadCache()
    while (!signal.aborted) {
      try {
        await this.#readAndWatch().finally(() => this.#reporter.useStream())
      } catch (error) {
        if (signal.aborted) return
        // One attempt proves little: this process may have been held up.
        const isOverdue = deadline.aborted && this.#pauses.failures > 0
        await this.#onFailure(error, !isTemporary(error) || isOverdue)
      }
      if (this.#pauses.isSteady) this.#resetBackoff()
      await sleep(this.#pauses.nextMs(), signal)
    }
  }

  /** Every attempt reads again, which covers a compaction and a restored cluster alike. */
  async #readAndWatch(): Promise<void> {
    const { folders } = this.#options
    const cache = new FolderCache(this.#client, folders)
    const ranges = folders.map(wirePrefix)
    const { header } = await this.#client.kv.range({ ...ranges[0], countOnly: true })
    const startRevision = header?.revision ?? 0
    await cache.load(startRevision)
    let state = cache.state(startRevision)
    await this.#offer(state)
    // Starting at the next revision could miss a deletion: see watch.ts.
    const watches = ranges.map((range) => ({ ...range, startRevision }))
    const updates = cache.follow({
      answers: watchOnce(this.#client, watches, {
        signal: this.#stop.signal,
        onOpen: (send) => this.#reporter.useStream(send),
      }),
      withProgress: true,
      onWatching: () => this.#causes.reset(),
      onCancel: (response) => {
        // A single cancellation is routine: a compaction, or an expired login.
        if (++this.#cancellations !== 2) return
        this.warn(`the server keeps cancelling the watch: ${cancelReasonOf(response)}`)
      },
    })
    for await (const update of updates) {
      const { revision, changes } = update
      // A member sends progress to learn whether the follower is current as of that revision.
      if (update.isProgress && revision > state.revision) {
        state = { ...state, revision }
        await this.#offer(state)
      }
      if (changes.length === 0) continue
      // The folders' watches are not in step, so all are read again at this revision.
      if (ranges.length > 1) await cache.load(revision)
      state = cache.state(revision, ranges.length > 1 ? 0 : state.writtenAt)
      this.#resetBackoff()
      await this.#offer(state)
    }
  }

  async #offer(state: FolderState): Promise<void> {
    this.#hasRead = true
    const settled = this.#keeper.offer(state)
    if (this.#options.appliesEachRevision) await settled
  }

  #resetBackoff(): void {
    this.#pauses.reset()
    this.#cancellations = 0
  }

  #onVerdict(verdict: StateVerdict): void {
    const { rejection } = verdict
    const isNew = rejection?.revision !== this.#rejected
    this.#rejected = rejection?.revision
    this.#reporter.report(verdict)
    const problem = rejection && `revision ${rejection.revision} is rejected: ${rejection.reason}`
    if (this.#keeper.hasStarted || this.#consumer.hasEarlierState?.()) {
      this.#start?.resolve()
      if (problem && isNew) this.warn(problem)
    } else if (problem) this.#start?.reject(new Error(problem))
  }

  /** Before the first state it tries the cache file, and else may fail the start. */
  async #onFailure(error: unknown, isFinal: boolean): Promise<void> {
    const isNew = this.#causes.isNew(error)
    await this.#keeper.startFromCache()
    const mayWait = isTemporary(error) && this.#consumer.hasEarlierState?.()
    if (this.#keeper.hasStarted || this.#hasRead || mayWait) {
      if (isNew) this.warn(`${reasonOf(error)}; the settings stay as they are`)
    } else if (isFinal) this.#start?.reject(error)
  }
}
