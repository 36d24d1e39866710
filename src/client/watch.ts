/** Watches, and the loop that resumes them on another member without a gap or a repeated event. */

import {
  WatchService,
  type WatchCreateRequestInput,
  type WatchRequestInput,
  type WatchResponse,
} from '../codec/etcdserverpb.ts'
import { decodeKeyValue } from '../codec/mvccpb.ts'
import { STATUS } from '../rpc/status.ts'
import { CallError } from './client-call.ts'
import type { EtcdClient } from './etcd-client.ts'
import {
  isLearnerRefusal,
  isMemberFailure,
  isStaleLogin,
  isTemporary,
  retryPauseMs,
} from './retry-policy.ts'
import { sleep } from './signals.ts'
import type { StreamOptions } from './stubs.ts'

export interface WatchAnswer {
  readonly response: WatchResponse
  /** Requests a progress notification on the stream that sent this response. */
  readonly askProgress: () => void
}

export interface WatchStreamOptions extends Pick<StreamOptions, 'metadata'> {
  /** Aborting it makes the stream throw. */
  readonly signal?: AbortSignal | undefined
  /** Set it if an abort means that the caller is done, and not that the member is too slow. */
  readonly keepsMember?: boolean
  /** Asks for progress this often, while the caller waits for a response. */
  readonly progressMs?: number
}

const PROGRESS_REQUEST: WatchRequestInput = { requestUnion: { case: 'progressRequest', value: {} } }

/** Runs the watches on one stream, until it fails. A watch's id is its index. */
export async function* watchOnce(
  client: EtcdClient,
  watches: readonly WatchCreateRequestInput[],
  { signal, keepsMember = false, progressMs, metadata }: WatchStreamOptions = {},
): AsyncGenerator<WatchAnswer, never> {
  const call = await client.service(WatchService).watch({ metadata })
  for (const [index, watch] of watches.entries()) {
    const value = { ...watch, watchId: BigInt(index) }
    call.send({ requestUnion: { case: 'createRequest', value } })
  }
  const askProgress = (): void => call.send(PROGRESS_REQUEST)
  // Requests would pile up while the caller is busy.
  let isWaiting = true
  const timer = progressMs && setInterval(() => isWaiting && askProgress(), progressMs)
  const abort = (): void => (keepsMember ? call.cancel() : call.expire())
  signal?.addEventListener('abort', abort)
  if (signal?.aborted === true) abort()
  try {
    for await (const response of call.answers()) {
      isWaiting = false
      yield { response, askProgress }
      isWaiting = true
    }
  } finally {
    clearInterval(timer)
    signal?.removeEventListener('abort', abort)
  }
  throw new CallError(STATUS.UNAVAILABLE, 'the server has ended the watch')
}

export interface ResumeOptions {
  /** Aborting it ends the loop without an error. */
  readonly signal?: AbortSignal | undefined
  /** Runs for each temporary failure, with the count of earlier failures in a row. It may throw. */
  readonly onFailure: (error: unknown, earlierFailures: number) => void
}

/** Yields from `attempt`, and starts it again whenever it returns or fails temporarily. */
export async function* resuming<Item>(
  client: EtcdClient,
  attempt: () => AsyncIterable<Item>,
  { signal, onFailure }: ResumeOptions,
): AsyncGenerator<Item, void> {
  const isAborted = (): boolean => signal?.aborted === true
  for (let failures = 0; !isAborted();) {
    try {
      for await (const item of attempt()) {
        failures = 0
        yield item
      }
    } catch (error) {
      if (isAborted()) return
      if (!isTemporary(error)) throw error
      onFailure(error, failures)
      const pauseMs = retryPauseMs(++failures, client.serverCount)
      await sleep(pauseMs, signal)
    }
  }
}

/**
 * Like `watchOnce`, but resumes on any member that serves, however long that takes. `onBreak` runs
 * once for each outage. Throws if no server can be reached at the start.
 */
export function watchAndResume(
  client: EtcdClient,
  watches: readonly WatchCreateRequestInput[],
  onBreak: (error: unknown) => void,
): AsyncGenerator<WatchAnswer, void> {
  const remaining = [...watches]
  let hasStarted = false
  let mayLogIn = true
  async function* attempt(): AsyncGenerator<WatchAnswer> {
    for await (const answer of watchOnce(client, remaining)) {
      // The server refuses an expired token by cancelling the watch, not by failing the stream.
      const { canceled, cancelReason } = answer.response
      const logsIn = mayLogIn && canceled && isStaleLogin(new Error(cancelReason))
      mayLogIn = !logsIn
      if (logsIn && client.renewLogin()) return
      const index = Number(answer.response.watchId)
      const watch = remaining[index]
      if (watch !== undefined) {
        const startRevision = nextRevision(watch.startRevision ?? 0, answer.response)
        remaining[index] = { ...watch, startRevision }
      }
      hasStarted = true
      yield answer
    }
  }
  const onFailure = (error: unknown, failures: number): void => {
    const isLearner = isLearnerRefusal(error)
    const hasOnlyLearners = isLearner && failures >= client.serverCount
    if (!hasStarted && (hasOnlyLearners || !isMemberFailure(error))) throw error
    if (failures === 0 && !isLearner) onBreak(error)
  }
  return resuming(client, attempt, { onFailure })
}

export function cancelReasonOf({ compactRevision, cancelReason }: WatchResponse): string {
  if (compactRevision === 0) return cancelReason
  return `the history before revision ${compactRevision} is compacted`
}

/** The first revision that a watch has not seen after this response. 0 means "from now". */
export function nextRevision(before: number, { header, created, events }: WatchResponse): number {
  const last = events.at(-1)?.kv
  // The header of a response with events may be ahead of them.
  if (last !== undefined) return decodeKeyValue(last).modRevision + 1
  if (created && before !== 0) return before
  return Math.max(before, (header?.revision ?? 0) + 1)
}
