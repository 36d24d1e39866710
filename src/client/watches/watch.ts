/**
 * Watches, and the loop that resumes them on another member without a gap or a repeated event.
 *
 * A watch resumes at the last revision that it has seen, not at the next one. Older etcd silently
 * drops the deletions of the revision that it has compacted at, so a compaction at the next
 * revision must cancel the watch. Only a server that is known to keep them then gets another try.
 */

import {
  WatchService,
  type WatchCreateRequestInput,
  type WatchRequestInput,
  type WatchResponse,
} from '../../codec/generated/etcdserverpb.ts'
import {
  decodeKeyValue,
  Event_EventType,
  type Event,
  type KeyValue,
} from '../../codec/generated/mvccpb.ts'
import { STATUS } from '../../rpc/status.ts'
import { CallError } from '../transport/client-call.ts'
import type { EtcdClient } from '../etcd-client.ts'
import { isRefusal } from '../errors/refusals.ts'
import { Retries, type RetryOptions } from '../retries/retries.ts'
import { isLearnerRefusal, isMemberFailure, isTemporary } from '../retries/retry-policy.ts'
import { unlessAborted } from '../time/signals.ts'
import type { StreamOptions } from '../transport/stubs.ts'
import { joined, revisionOf, slicesIn } from './watch-slices.ts'

export interface WatchAnswer {
  readonly response: WatchResponse
  /** Requests a progress notification on the stream that sent this response. */
  readonly askProgress: () => void
  /** Gives up the token of that stream. */
  readonly renewLogin: () => void
}

export interface WatchStreamOptions extends Pick<StreamOptions, 'metadata'> {
  /** Aborting it makes the stream throw. */
  readonly signal?: AbortSignal | undefined
  /** Set it if an abort means that the caller is done, and not that the member is too slow. */
  readonly keepsMember?: boolean
  /** Asks for progress this often, while the caller waits for a response. */
  readonly progressMs?: number
  /**
   * A revision of more bytes than this comes in several responses, all but the last with `fragment`
   * set. By default, each response has whole revisions.
   */
  readonly wholeBytes?: number
  /** Runs before the watches are created, with a function that sends an encoded request. */
  readonly onOpen?: (send: (request: Uint8Array) => void) => void
}

/** Leaves the responses encoded, for `slicesIn`, and accepts encoded requests too. */
const ENCODED_WATCH = {
  watch: {
    ...WatchService.watch,
    client: {
      ...WatchService.watch.client,
      encode: (request: WatchRequestInput | Uint8Array) =>
        request instanceof Uint8Array ? request : WatchService.watch.client.encode(request),
      decode: (message: Uint8Array) => message,
    },
  },
}
/**
 * Asks Quorate for fragments. etcd ignores it, but would cut a watch's `fragment` in quadratic
 * time.
 */
const SLICES_METADATA = { 'quorate-slices': 'true' }

const PROGRESS_REQUEST: WatchRequestInput = { requestUnion: { case: 'progressRequest', value: {} } }

/**
 * Runs the watches on one stream, until it fails. A watch's id defaults to its index. A member that
 * is short of memory refuses either the stream or one watch; both throw the same error.
 */
export async function* watchOnce(
  client: EtcdClient,
  watches: readonly WatchCreateRequestInput[],
  {
    signal,
    keepsMember = false,
    progressMs,
    metadata,
    wholeBytes = Infinity,
    onOpen,
  }: WatchStreamOptions = {},
): AsyncGenerator<WatchAnswer, never> {
  const call = await client
    .service(ENCODED_WATCH)
    .watch({ metadata: { ...metadata, ...SLICES_METADATA } })
  onOpen?.((request) => call.send(request))
  for (const [index, watch] of watches.entries()) {
    const value = { watchId: BigInt(index), ...watch }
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
    for await (const response of joined(slicesIn(call.answers()), wholeBytes)) {
      throwIfShortOfMemory(response)
      isWaiting = false
      yield { response, askProgress, renewLogin: () => call.renewLogin() }
      isWaiting = true
    }
  } finally {
    clearInterval(timer)
    signal?.removeEventListener('abort', abort)
  }
  throw new CallError(STATUS.UNAVAILABLE, 'the server has ended the watch')
}

function throwIfShortOfMemory({ canceled, cancelReason }: WatchResponse): void {
  if (!canceled) return
  const error = new CallError(STATUS.RESOURCE_EXHAUSTED, cancelReason)
  if (isRefusal(error, 'short-of-memory')) throw error
}

export interface ResumableWatch extends WatchCreateRequestInput {
  /** The caller has every change up to this revision. It replaces `startRevision`. */
  readonly after?: number | undefined
}

interface Position extends ResumableWatch {
  /** The caller also has this many events of the next revision. */
  readonly taken?: number
}

export interface ResumeOptions extends WatchStreamOptions, Pick<RetryOptions, 'onBreak'> {
  /** Also yields the events of the revision at which a watch resumes, and of an unfinished one. */
  readonly repeats?: boolean
  /**
   * For a single watch: requested progress moves its position. See watch-progress.ts for when to
   * ask.
   */
  readonly trustsProgress?: boolean
  /** Runs if a member accepts a watch although it is behind `after`. It may only be lagging. */
  readonly onBehind?: (response: WatchResponse, after: number) => Promise<void>
}

/**
 * Like `watchOnce`, but resumes on any member that serves, however long that takes. An abort ends
 * it without an error. Without `after`, it throws if no server can be reached at the start.
 */
export async function* watchAndResume(
  client: EtcdClient,
  watches: readonly ResumableWatch[],
  options: ResumeOptions,
): AsyncGenerator<WatchAnswer, void> {
  const { signal, repeats = false, trustsProgress, onBreak, onBehind } = options
  const positions: Position[] = [...watches]
  let hasStarted = watches.some(({ after }) => after !== undefined)
  let mayLogIn = true
  let learners = 0
  let isRefused = false
  const mayRetry = (error: unknown): boolean =>
    hasStarted ? isTemporary(error) : isMemberFailure(error) && !isLearnerRefusal(error)
  const retries = new Retries(client, { signal, mayRetry, onBreak })
  while (!signal?.aborted) {
    const starts = [...positions]
    const toSkip = starts.map(({ taken = 0 }) => taken)
    try {
      for await (const answer of watchOnce(client, starts.map(requestOf), options)) {
        const { response } = answer
        const { created, canceled, header, events } = response
        // A server cancels a watch whose login has expired, or that began before auth was enabled.
        // Only a refusal to create it after a new login is final.
        if (canceled && response.compactRevision === 0 && (mayLogIn || !created)) {
          answer.renewLogin()
          if (!mayLogIn) throw new CallError(STATUS.UNAVAILABLE, cancellationOf(response).message)
          mayLogIn = false
          break
        }
        hasStarted = true
        learners = 0
        const index = trustsProgress ? 0 : Number(response.watchId)
        const { after = 0 } = starts[index] ?? {}
        // A compaction may remove events of its revision, so those to skip could not be counted.
        const mayRestart = after > 0 && !repeats && !positions.some(({ taken }) => taken)
        const isCompactedAtNext = mayRestart && response.compactRevision === after + 1
        if (isCompactedAtNext && (await keepsCompactedDeletions(client))) {
          for (const [at, one] of positions.entries()) {
            if (one.after === after)
              positions[at] = { ...one, after: undefined, startRevision: after + 1 }
          }
          break
        }
        if (created && !canceled && (header?.revision ?? 0) < after)
          await onBehind?.(response, after)
        const later = repeats ? events : eventsAfter(after, events)
        const fresh = repeats ? events : later.slice(toSkip[index])
        toSkip[index] = (toSkip[index] ?? 0) - (later.length - fresh.length)
        if (fresh.length === 0 && events.length > 0) continue
        // A server that ends each watch right after creating it must not reset the backoff.
        if (!created && !canceled) {
          retries.reset()
          isRefused = false
          mayLogIn = true
        }
        // A requested progress response has no watch's id, and may be ahead of the events.
        const watch = positions[index]
        const yielded = { ...response, events: fresh }
        if (watch !== undefined) positions[index] = advanced(watch, yielded)
        yield { ...answer, response: yielded }
      }
    } catch (error) {
      mayLogIn = true
      // A learner among the servers is no outage.
      if (isLearnerRefusal(error) && ++learners < client.serverCount) continue
      if (isRefusal(error, 'short-of-memory')) {
        // The first refusal starts an outage of its own, so that `onBreak` reports the new cause.
        if (!isRefused) retries.reset()
        isRefused = hasStarted = true
        await pinStarts(client, positions, signal)
      }
      await retries.pauseAfter(error).catch((failure: unknown) => {
        if (!signal?.aborted) throw failure
      })
    }
  }
}

/**
 * Gives each watch that starts "now" the current revision, so that it misses nothing while it
 * waits.
 */
async function pinStarts(
  client: EtcdClient,
  positions: ResumableWatch[],
  signal: AbortSignal | undefined,
): Promise<void> {
  for (const [index, watch] of positions.entries()) {
    if (!isFromNow(watch)) continue
    const read = unlessAborted(client.kv.range({ key: watch.key, countOnly: true }), signal)
    // If the read fails too, the next refusal repeats it.
    const response = await read.catch(() => undefined)
    positions[index] = { ...watch, after: response?.header?.revision }
  }
}

/**
 * Renews a login like `watchAndResume`, but throws if the member fails, so the caller can read
 * again.
 */
export function watchUntilBreak(
  client: EtcdClient,
  watches: readonly ResumableWatch[],
  signal?: AbortSignal,
): AsyncGenerator<WatchAnswer, void> {
  const onBreak = (error: unknown): never => {
    throw error
  }
  return watchAndResume(client, watches, { signal, keepsMember: true, onBreak })
}

interface RecordEvent {
  readonly record: KeyValue
  readonly isDeleted: boolean
}

export function byRevision(events: readonly Event[]): Map<number, RecordEvent[]> {
  const revisions = new Map<number, RecordEvent[]>()
  for (const { type, kv } of events) {
    if (kv === undefined) continue
    const record = decodeKeyValue(kv)
    const changes = revisions.get(record.modRevision) ?? []
    changes.push({ record, isDeleted: type === Event_EventType.DELETE })
    revisions.set(record.modRevision, changes)
  }
  return revisions
}

/** Quorate does, and etcd from 3.6. Some patch releases before it do too. */
async function keepsCompactedDeletions(client: EtcdClient): Promise<boolean> {
  const { version = '' } = (await client.maintenance.status({}).catch(() => undefined)) ?? {}
  const [major = 0, minor = 0] = version.split('.').map(Number)
  return major > 3 || (major === 3 && minor >= 6)
}

function requestOf({ after, taken: _taken, ...watch }: Position): WatchCreateRequestInput {
  return after === undefined ? watch : { ...watch, startRevision: Math.max(after, 1) }
}

function eventsAfter(after: number, events: WatchResponse['events']): WatchResponse['events'] {
  const first = events.findIndex((event) => revisionOf(event) > after)
  return first < 0 ? [] : events.slice(first)
}

function isFromNow({ after, startRevision = 0 }: ResumableWatch): boolean {
  return after === undefined && startRevision === 0
}

function advanced(watch: Position, response: WatchResponse): Position {
  const { header, created, canceled, events, fragment } = response
  const { after, startRevision = 0, taken = 0 } = watch
  const last = events.at(-1)
  // The header of a response with events may be ahead of them.
  if (last !== undefined) {
    if (!fragment) return { ...watch, after: revisionOf(last), taken: 0 }
    const before = Math.max(after ?? 0, revisionOf(last) - 1)
    return { ...watch, after: before, taken: taken + events.length }
  }
  if (canceled || taken > 0 || (created && !isFromNow(watch))) return watch
  return { ...watch, after: Math.max(after ?? startRevision - 1, header?.revision ?? 0) }
}

export function cancellationOf(response: WatchResponse): Error {
  return new Error(`the watch was cancelled: ${cancelReasonOf(response)}`)
}

export function cancelReasonOf({ compactRevision, cancelReason }: WatchResponse): string {
  if (compactRevision === 0) return cancelReason
  return `the history before revision ${compactRevision} is compacted`
}
