/** The changes of the source as they come, under the names that the target has for its keys. */

import {
  decodeWatchResponse,
  encodeWatchRequest,
  WatchService,
  type WatchResponse,
} from '../../codec/etcdserverpb.ts'
import { decodeKeyValue, Event_EventType } from '../../codec/mvccpb.ts'
import { STATUS } from '../../rpc/status.ts'
import { CallError, type ClientCall } from '../../client/client-call.ts'
import type { Step } from './backlog.ts'
import type { Cluster } from './cluster.ts'
import type { Change } from './differences.ts'
import { isMarkKey } from './mark.ts'
import { sourceRange, targetKey, type Section } from './sections.ts'

/** The source has forgotten the history that is still to be copied. */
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
   * Of all changes after `revision`, and of that one's again: a source tells its progress only when it
   * has come to the revision where a watch begins.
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

  /** The source will tell a revision up to which it has sent everything. */
  askProgress(): void {
    const requestUnion = { case: 'progressRequest', value: {} } as const
    this.#call.send(encodeWatchRequest({ requestUnion }))
  }

  /** Each step ends between two revisions: a response has all changes of a revision, or none. */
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
    // A response with events tells the present revision, which may be ahead of them.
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
