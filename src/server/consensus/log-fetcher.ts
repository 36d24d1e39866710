/**
 * Reads the entries that Raft requests from the disk. A failed read is not fatal. If it was for a
 * follower, the log then begins after those entries, and the follower gets a snapshot. If this
 * member was to apply them, it tries again.
 */

import type { Clock, Logger } from '../../base/ports.ts'
import { reasonOf } from '../../base/reason.ts'
import type { RawNode } from '../../raft/raw-node.ts'
import type { Entry, LogFetch } from '../../raft/types.ts'
import type { RaftLogStore } from '../../storage/ports.ts'

export interface LogFetcherPorts {
  readonly raw: RawNode
  readonly log: Pick<RaftLogStore, 'read'>
  readonly clock: Clock
  readonly logger: Logger
}

export class LogFetcher {
  readonly #ports: LogFetcherPorts
  /** The start time of each read in flight. */
  readonly #pending = new Map<LogFetch, number>()
  /** Set from a failed read until one succeeds. */
  #failure: { readonly term: number; readonly sinceMs: number } | undefined

  constructor(ports: LogFetcherPorts) {
    this.#ports = ports
  }

  /** For how long the disk has not delivered. Failures of earlier terms do not count. */
  get diskWaitMs(): number {
    const { raw, clock } = this.#ports
    const nowMs = clock.nowMs()
    const failedMs = this.#failure?.term === raw.term ? this.#failure.sinceMs : nowMs
    return nowMs - Math.min(failedMs, ...this.#pending.values())
  }

  /** Resolves when Raft has the result. */
  async fetch(request: LogFetch): Promise<void> {
    const { raw, log, clock } = this.#ports
    this.#pending.set(request, clock.nowMs())
    let entries: readonly Entry[] = []
    try {
      entries = await log.read(request.first, request.last)
      this.#failure = undefined
    } catch (error) {
      const isNeeded = request.first >= raw.status().firstIndex && raw.pendingSnapshot === undefined
      if (isNeeded) this.#onFailed(request, error)
    }
    this.#pending.delete(request)
    raw.fetched(request, entries)
  }

  #onFailed({ to, first }: LogFetch, error: unknown): void {
    const { raw, clock, logger } = this.#ports
    const fields = { index: first, error: reasonOf(error) }
    const isNew = this.#failure?.term !== raw.term
    if (isNew) this.#failure = { term: raw.term, sinceMs: clock.nowMs() }
    // A snapshot has only the entries that this member has applied.
    if (first > raw.status().applied) {
      if (isNew) logger.error('failed to read unapplied entries of the raft log; retrying', fields)
      return
    }
    logger.warn('failed to read old entries of the raft log; the member gets a snapshot', {
      'remote-peer-id': to,
      ...fields,
    })
    raw.compactLog(first)
  }
}
