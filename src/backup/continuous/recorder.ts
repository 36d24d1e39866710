/** Records one chain: follows the source, polls its leases, and writes the log. */

import type { AuthState } from '../../auth/auth-state.ts'
import { FeedBreak } from '../../client/revision-feed.ts'
import type { BackupStore } from '../backup-store.ts'
import { CLOCK_SKEW_MS } from '../chain/catalog.ts'
import type { ChainId } from '../chain/chain-names.ts'
import { usersEntry } from '../chain/ledger.ts'
import { isBeyond, type Position } from '../chain/position.ts'
import type { BackupClock, BackupSource } from '../ports.ts'
import type { FailureLog } from './failure-log.ts'
import { LeaseTracker } from './lease-tracker.ts'
import { LogWriter } from './log-writer.ts'

export interface RecorderParts {
  readonly source: BackupSource
  readonly clock: BackupClock
  readonly store: BackupStore
  readonly writer: string
  readonly failures: FailureLog
  /** The pause between two polls of the leases. Half of it is the pause between progress requests. */
  readonly pollMs: number
}

export interface RecorderStart {
  readonly chain: ChainId
  readonly position: Position
  /** The records of the position's revision, unless it has been compacted. */
  readonly records: readonly Uint8Array[] | undefined
  readonly usersVersion: string
}

/** Listing this many leases costs the source enough to double the pause between polls. */
const MANY_LEASES = 2000

export class Recorder {
  readonly chain: ChainId
  readonly log: LogWriter
  /** Says why the source cannot continue this chain. */
  breakReason: string | undefined
  readonly #parts: RecorderParts
  readonly #leases: LeaseTracker
  readonly #stop = new AbortController()
  readonly #loops: Promise<unknown>
  #records: readonly Uint8Array[] | undefined
  #sourceRevision = 0
  /** The last time at which everything that the source had was received. */
  #inStepMs: number
  /** The last such time at which it was stored too. An idle source's last file may be older. */
  #idleMs = 0
  #hasFollowed = false

  constructor(parts: RecorderParts, { chain, position, records, usersVersion }: RecorderStart) {
    const { source, failures } = parts
    const { signal } = this.#stop
    const onWrite = (error: unknown): void => failures.set('write', error)
    this.#parts = parts
    this.chain = chain
    this.#records = records
    this.#inStepMs = position.timeMs
    this.log = new LogWriter({ ...parts, chain, signal, onWrite }, position, usersVersion)
    this.#leases = new LeaseTracker(source, this.log)
    this.#loops = Promise.all([this.#follow(signal), this.#write(signal)])
    // A poll may wait for a dead member, and nothing depends on its end.
    void this.#poll(signal)
  }

  /** The time up to which the backup has everything durably. */
  get safeUntilMs(): number {
    const storedMs = Math.max(this.log.stored.timeMs, this.#idleMs)
    return Math.min(this.#inStepMs, this.log.hasPending ? storedMs : Infinity)
  }

  /** Whether the source has sent a revision after the start. */
  get hasFollowed(): boolean {
    return this.#hasFollowed
  }

  get revisionsBehind(): number {
    return Math.max(0, this.#sourceRevision - this.log.received.revision)
  }

  /** Logs the parts of a new snapshot that a restore from an older one needs. */
  onSnapshot(auth: AuthState, usersVersion: string): void {
    this.log.add(usersEntry(auth))
    this.log.usersVersion = usersVersion
    this.#leases.restate()
  }

  /** Resolves when the durable log includes `position`, or with false if it does not get there. */
  async reach(position: Position, timeoutMs: number): Promise<boolean> {
    const { signal } = this.#stop
    const endMs = this.#parts.clock.nowMs() + timeoutMs
    let isFlushing = false
    while (this.breakReason === undefined && !signal.aborted && this.#parts.clock.nowMs() < endMs) {
      if (!isBeyond(position, this.log.stored)) return true
      if (!isFlushing && !isBeyond(position, this.log.received)) {
        isFlushing = true
        void this.log.flush()
      }
      await this.#parts.clock.sleep(10, signal)
    }
    return false
  }

  /** Stops, and makes one more attempt to write the rest. */
  async stop(isAbandoned: boolean): Promise<void> {
    this.#stop.abort()
    await this.#loops
    if (isAbandoned) this.log.abandon()
    await this.log.flush()
  }

  async #follow(signal: AbortSignal): Promise<void> {
    while (!signal.aborted && this.breakReason === undefined) {
      try {
        await this.#followOnce(signal)
      } catch (error) {
        this.#parts.failures.set('follow', error)
        if (error instanceof FeedBreak) this.breakReason = error.message
        else await this.#parts.clock.sleep(this.#parts.pollMs, signal)
      }
    }
  }

  async #followOnce(signal: AbortSignal): Promise<void> {
    const { source, failures, pollMs } = this.#parts
    const { revision } = this.log.received
    const from = { revision, records: this.#records, clusterId: this.chain.clusterId }
    const onOutage = (error: unknown): void => failures.set('follow', error)
    const options = { signal, onOutage, progressMs: pollMs / 2 }
    for await (const batch of source.follow(from, options)) {
      const nowMs = this.#parts.clock.wallMs()
      if (nowMs < this.log.received.timeMs - CLOCK_SKEW_MS) {
        this.breakReason = 'the clock has been set back'
        return
      }
      failures.set('follow', undefined)
      this.#sourceRevision = batch.sourceRevision
      this.#hasFollowed ||= batch.revisions.length > 0
      if (!this.log.hasPending) this.#idleMs = this.#inStepMs
      this.#leases.notice(batch.revisions)
      await this.log.addRevisions(batch.revisions)
      if (signal.aborted) return
      this.#records = batch.revisions.at(-1)?.changes.map(({ record }) => record) ?? this.#records
      if (batch.revision >= batch.sourceRevision) this.#inStepMs = nowMs
    }
  }

  async #write(signal: AbortSignal): Promise<void> {
    const { writeIntervalMs } = this.#parts.store
    while (!signal.aborted) {
      const startMs = this.#parts.clock.nowMs()
      await this.log.flushIfDue()
      await this.#parts.clock.sleep(
        Math.max(1, startMs + writeIntervalMs - this.#parts.clock.nowMs()),
        signal,
      )
    }
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const { pollMs, failures } = this.#parts
    for (;;) {
      await this.#parts.clock.sleep(pollMs * (1 + this.#leases.count / MANY_LEASES), signal)
      if (signal.aborted || this.breakReason !== undefined) return
      // An entry counts as contact, so none may be logged while the watch is down.
      if (this.log.isFull || failures.has('follow')) continue
      const error: unknown = await this.#leases.poll().catch((failure: unknown) => failure)
      if (!signal.aborted && !failures.has('follow')) failures.set('leases', error)
    }
  }
}
