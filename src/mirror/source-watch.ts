/** Turns the source's watch responses into changes, with keys renamed for the target. */

import { CallError } from '../client/transport/client-call.ts'
import type { WatchResponse } from '../codec/generated/etcdserverpb.ts'
import { decodeKeyValue, Event_EventType } from '../codec/generated/mvccpb.ts'
import { STATUS } from '../rpc/status.ts'
import type { SourceStep } from './backlog.ts'
import type { TargetChange } from './differences.ts'
import { isPositionKey } from './position-key.ts'
import { targetKey, type Section } from './sections.ts'

/** A larger revision fits in no transaction of the default size, so it is copied in parts. */
export const WHOLE_REVISION_BYTES = 2 * 1024 * 1024

/** The source has compacted history that has not been copied yet. */
export class CompactedError extends Error {
  override readonly name = 'CompactedError'
}

export function stepOf(response: WatchResponse, sections: readonly Section[]): SourceStep {
  const { header, events, canceled, compactRevision, cancelReason, fragment } = response
  if (compactRevision > 0) throw new CompactedError()
  if (canceled) throw new CallError(STATUS.UNAVAILABLE, `the watch was cancelled: ${cancelReason}`)
  const changes: TargetChange[] = []
  // The header has the current revision, which may be ahead of the events.
  let revision = events.length === 0 ? (header?.revision ?? 0) : 0
  for (const { type, kv } of events) {
    if (kv === undefined) continue
    const { key: sourceKey, value, modRevision } = decodeKeyValue(kv)
    revision = Math.max(revision, modRevision)
    const key = isPositionKey(sourceKey) ? undefined : targetKey(sections, sourceKey)
    if (key === undefined) continue
    changes.push({ key, value: type === Event_EventType.DELETE ? undefined : value })
  }
  return { changes, revision: fragment ? revision - 1 : revision, isPartial: fragment }
}
