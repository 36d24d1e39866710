/** Watches that survive the loss of their member, without a gap or a repeated event. */

import { setTimeout as elapse } from 'node:timers/promises'
import {
  decodeWatchResponse,
  encodeWatchRequest,
  WatchService,
  type WatchCreateRequestInput,
  type WatchResponse,
} from '../codec/etcdserverpb.ts'
import { decodeKeyValue } from '../codec/mvccpb.ts'
import { STATUS } from '../rpc/status.ts'
import { CallError, type ClientCall } from './client-call.ts'
import { DialError } from './dial.ts'
import type { EtcdClient } from './etcd-client.ts'
import { isLearnerRefusal, isMemberFailure, retryPauseMs } from './retry-policy.ts'

export interface WatchAnswer {
  readonly response: WatchResponse
  /** The stream that delivered the response. It accepts progress requests. */
  readonly call: ClientCall
}

/** Runs the watches on one stream, until it fails. A watch's id is its index. */
export async function* watchOnce(
  client: EtcdClient,
  watches: readonly WatchCreateRequestInput[],
): AsyncGenerator<WatchAnswer, never> {
  const call = await client.open(WatchService.watch.path)
  for (const [index, watch] of watches.entries()) {
    const value = { ...watch, watchId: BigInt(index) }
    call.send(encodeWatchRequest({ requestUnion: { case: 'createRequest', value } }))
  }
  for await (const encoded of call.answers()) {
    yield { response: decodeWatchResponse(encoded), call }
  }
  throw new CallError(STATUS.UNAVAILABLE, 'the server has ended the watch')
}

/**
 * Like `watchOnce`, but resumes on any member that serves, however long that takes. `onBreak` runs
 * once for each outage. Throws if no server can be reached at the start.
 */
export async function* watchAndResume(
  client: EtcdClient,
  watches: readonly WatchCreateRequestInput[],
  onBreak: (error: unknown) => void,
): AsyncGenerator<WatchAnswer, never> {
  const remaining = [...watches]
  let hasStarted = false
  for (let failures = 0; ;) {
    try {
      for await (const answer of watchOnce(client, remaining)) {
        const index = Number(answer.response.watchId)
        const watch = remaining[index]
        if (watch !== undefined) {
          const startRevision = nextRevision(watch.startRevision ?? 0, answer.response)
          remaining[index] = { ...watch, startRevision }
        }
        hasStarted = true
        failures = 0
        yield answer
      }
    } catch (error) {
      const isHopeless = !hasStarted && isLearnerRefusal(error) && failures >= client.endpointCount
      const mayResume = error instanceof DialError ? hasStarted : isMemberFailure(error)
      if (!mayResume || isHopeless) throw error
      if (failures === 0 && !isLearnerRefusal(error)) onBreak(error)
      await elapse(retryPauseMs(++failures, client.endpointCount))
    }
  }
}

export function cancelReasonOf({ compactRevision, cancelReason }: WatchResponse): string {
  if (compactRevision === 0) return cancelReason
  return `the history before revision ${compactRevision} is compacted`
}

/** The first revision that a watch has not seen after this response. 0 means "from now". */
function nextRevision(before: number, { header, created, events }: WatchResponse): number {
  const last = events.at(-1)?.kv
  // The header of a response with events may be ahead of them.
  if (last !== undefined) return decodeKeyValue(last).modRevision + 1
  if (created && before !== 0) return before
  return Math.max(before, (header?.revision ?? 0) + 1)
}
