/** Streams the source's changes, with keys renamed for the target. */

import {
  decodeWatchResponse,
  encodeWatchRequest,
  WatchService,
  type WatchResponse,
} from '../codec/etcdserverpb.ts'
import { decodeKeyValue, Event_EventType } from '../codec/mvccpb.ts'
import { STATUS } from '../rpc/status.ts'
import { CallError, type ClientCall } from '../client/client-call.ts'
import type { Step } from './backlog.ts'
import type { Cluster } from './cluster.ts'
import type { Change } from './differences.ts'
import { isMarkKey } from './mark.ts'
import { sourceRange, targetKey, type Section } from './sections.ts'

/** The source has compacted history that has not been copied yet. */
export class CompactedError extends Error {
  override readonly name = 'CompactedError'
}

export class SourceWatch {
  readonly #call: ClientCall
  readonly #sections: readonly Section[]

  private constructor(call: ClientCall, sections: readonly Section[]) {
    this.#call = call
    this.#sections = sections
  }

  /**
   * Watches from `revision` itself instead of the next one, because a source reports progress only
   * after it has reached the watch's start revision.
   */
  static async open(
    source: Cluster,
    sections: readonly Section[],
    revision: number,
  ): Promise<SourceWatch> {
    const call = await source.open(WatchService.watch.path)
    const create = { ...sourceRange(sections), startRevision: revision }
    call.send(encodeWatchRequest({ requestUnion: { case: 'createRequest', value: create } }))
    return new SourceWatch(call, sections)
  }

  /** Asks the source for a revision up to which it has sent everything. */
  askProgress(): void {
    const requestUnion = { case: 'progressRequest', value: {} } as const
    this.#call.send(encodeWatchRequest({ requestUnion }))
  }

  /** Each step ends on a revision boundary: a response has all changes of a revision or none. */
  async *steps(): AsyncGenerator<Step, void> {
    for await (const answer of this.#call.answers()) {
      const response = decodeWatchResponse(answer)
      if (response.created) continue
      if (response.canceled) throw cancelError(response)
      yield this.#stepOf(response)
    }
    throw new CallError(STATUS.UNAVAILABLE, 'the server has ended the watch')
  }

  #stepOf({ header, events }: WatchResponse): Step {
    const changes: Change[] = []
    // The header has the current revision, which may be ahead of the events.
    let revision = events.length === 0 ? (header?.revision ?? 0) : 0
    for (const { type, kv } of events) {
      if (kv === undefined) continue
      const { key: sourceKey, value, modRevision } = decodeKeyValue(kv)
      revision = Math.max(revision, modRevision)
      const key = isMarkKey(sourceKey) ? undefined : targetKey(this.#sections, sourceKey)
      if (key === undefined) continue
      changes.push({ key, value: type === Event_EventType.DELETE ? undefined : value })
    }
    return { changes, revision }
  }
}

function cancelError({ compactRevision, cancelReason }: WatchResponse): Error {
  if (compactRevision > 0) return new CompactedError()
  return new CallError(STATUS.UNAVAILABLE, `the watch was cancelled: ${cancelReason}`)
}
