/**
 * Reads the entries that Raft requests for followers. The state has them too, so a failed read is
 * not fatal: the log then begins after them, and the follower gets a snapshot.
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
      if (request.first >= raw.status().firstIndex) this.#onFailed(request, error)
    }
    this.#pending.delete(request)
    raw.fetched(request, entries)
  }

  #onFailed({ to, first }: LogFetch, error: unknown): void {
    const { raw, clock, logger } = this.#ports
    logger.warn('failed to read old entries of the raft log; the member gets a snapshot', {
      'remote-peer-id': to,
      index: first,
      error: reasonOf(error),
    })
    if (this.#failure?.term !== raw.term) this.#failure = { term: raw.term, sinceMs: clock.nowMs() }
    raw.compactLog(first)
  }
}
