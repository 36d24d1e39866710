/**
 * Previews and runs a revert or an import in steps of up to 2,000 keys. The page drives the steps,
 * so the server keeps no state, and checks the user's permissions again for each.
 */

import { prefixRange, type KeyRange } from '../../../base/key-range.ts'
import { EMPTY_KEY, type Key } from '../../../base/key.ts'
import type { Interval } from '../../../base/key-set.ts'
import { reasonOf } from '../../../base/reason.ts'
import { MEMORY_STOP_CAUSE } from '../../../client/retries/memory-stop-errors.ts'
import { areMemoryStops } from '../../../client/errors/memory-stop.ts'
import { withRoomAdvice } from '../../../client/errors/no-room.ts'
import { isRefusal } from '../../../client/errors/refusals.ts'
import { AlarmType } from '../../../codec/generated/etcdserverpb.ts'
import { isWritten, type Difference } from '../../../revert/differences.ts'
import { revert, type RevertListener, type RevertOutcome } from '../../../revert/revert.ts'
import { RoomForecast } from '../../../revert/room-forecast.ts'
import { ValueScreen } from '../../../revert/value-screen.ts'
import type { CheckedValue } from '../../../codec/generated/settingspb.ts'
import { StatusError } from '../../../rpc/status.ts'
import type { ClientCall } from '../../../server/caller.ts'
import { etcdError } from '../../../server/errors.ts'
import type { MemberView } from '../../../server/member-view.ts'
import {
  SAMPLES_MAX,
  STEP_KEYS,
  type Kind,
  type PreviewResponse,
  type RevertResponse,
  type RevertSample,
} from '../../revert-types.ts'
import type { ConsoleRequest } from '../console-request.ts'
import { ownWrite } from '../own-writes.ts'
import { base64 } from '../prefix.ts'
import { ResponseRoom } from '../response-room.ts'
import { excerptOf } from './excerpt.ts'
import { LocalWrites, type LocalWritePorts } from './local-writes.ts'
import { completedMarkers, earlierMarkers, markersOf } from './step-markers.ts'
import {
  readEntries,
  readStep,
  targetOf,
  type RevertRevisions,
  type Step,
} from './stored-differences.ts'

export interface RevertPorts
  extends LocalWritePorts, Pick<MemberView, 'applier' | 'reads' | 'settings'> {}

interface ReadableStep extends Step {
  readonly revision: number
  readonly isPartial: boolean
  /** The oldest revision that a revert reads. An import has none. */
  readonly neededRevision?: number
  readonly intervals: readonly Interval[]
  readonly target?: RevertRevisions
  /** The keys of an import that have a lasting marker. */
  readonly marked?: readonly Key[]
}

const SLICE_KEYS = 100
const REFUSED_KINDS = { 'bad-value': 'badValue', 'too-large': 'tooLarge' } as const

export async function previewStep(
  ports: RevertPorts,
  request: ConsoleRequest,
  call: ClientCall,
): Promise<PreviewResponse> {
  const { differences, next, revision, isPartial } = await readable(ports, request, call)
  const screen = screenOf(ports, call)
  const refusals = await screen.refusalsOf(differences)
  if (request.entries('entries', STEP_KEYS) !== undefined) {
    // A bad value stops a whole import, so the page reports it through `api/check`.
    for (const [key, { outcome }] of refusals) if (outcome === 'bad-value') refusals.delete(key)
  }
  const { compactedRevision } = ports.applier.store
  const counts = {
    restore: 0,
    change: 0,
    delete: 0,
    conflict: 0,
    leased: 0,
    denied: 0,
    badValue: 0,
    tooLarge: 0,
  }
  const samples: RevertSample[] = []
  const forecast = new RoomForecast(await screen.rooms())
  for (const difference of differences) {
    const refusal = refusals.get(difference.key)
    let kind: Kind = refusal === undefined ? difference.kind : REFUSED_KINDS[refusal.outcome]
    if (isDenied(ports, difference, call)) kind = 'denied'
    if (kind === difference.kind) forecast.add([difference])
    if (++counts[kind] > SAMPLES_MAX) continue
    const [past = null, now = null] = [difference.past, difference.now].map(
      (record) => record && excerptOf(record, compactedRevision),
    )
    const problem = refusal?.outcome === 'bad-value' ? refusal.problem : undefined
    samples.push({ kind, key: base64(difference.key), past, now, problem })
  }
  const quotas = forecast.finish().map(({ room: { key, ...room }, growth }) => {
    return { prefix: base64(key), room, ...growth }
  })
  return {
    revision,
    counts,
    samples,
    quotas,
    isPartial,
    next: next === undefined ? null : base64(next),
  }
}

/**
 * A failed write is a part of the response, because other writes of the step may have succeeded.
 */
export async function revertStep(
  ports: RevertPorts,
  request: ConsoleRequest,
  call: ClientCall,
): Promise<RevertResponse> {
  const step = await readable(ports, request, call)
  const since = request.integer('since') ?? step.revision
  const earlier = await ownWrites(ports, step.differences, since, call)
  const open = step.differences.filter(({ key }) => !earlier.has(key))
  const denied = new Set(open.filter((difference) => isDenied(ports, difference, call)))
  const allowed = open.filter((difference) => !denied.has(difference))
  const writes = new LocalWrites(ports, call)
  const lastKey = request.key('lastKey')
  const markedKey = lastKey !== '' && mayDelete(ports, lastKey, call) ? lastKey : undefined
  const markers = await markersOf(writes, request.lease('lease'), {
    start: since,
    lastKey: markedKey,
  })
  const hasMore = step.next !== undefined || request.flag('hasMore')
  const keys: Record<RevertOutcome, Key[]> = {
    reverted: [],
    conflict: [],
    'too-large': [],
    'bad-value': [],
    leased: [],
  }
  const revisions: number[] = []
  let { next } = step
  let error: string | null = null
  try {
    const refusals = await screenOf(ports, call).refusalsOf(allowed)
    for (const [key, { outcome }] of refusals) keys[outcome].push(key)
    const pages = [allowed.filter(({ key }) => !refusals.has(key))]
    const listener: RevertListener = {
      onOutcome: (key, outcome) => keys[outcome].push(key),
      onRevision: (revision) => revisions.push(revision),
    }
    await markers.mark(step.marked ?? [])
    const isStep = hasMore || markers.lease !== undefined
    await markers.during(() => revert(pages, writes, listener, { markers, isStep }))
    if (!hasMore) {
      const completed = await ports.reads.run(call, (yieldTurn) =>
        completedMarkers(ports.applier.store, step.intervals, since, step.target, yieldTurn),
      )
      await markers.finish(completed.filter((key) => mayDelete(ports, key, call)))
    }
  } catch (thrown) {
    if (!(thrown instanceof StatusError)) throw thrown
    const isStop =
      isRefusal(thrown, 'no-space') && areMemoryStops(ports.applier.alarms.list(AlarmType.NOSPACE))
    error = isStop
      ? `${thrown.message}, ${MEMORY_STOP_CAUSE}`
      : reasonOf(withRoomAdvice(thrown, step))
    next = request.key('after')
  }
  // A guard also fails if a lost attempt was still running, and won.
  const mayHaveMissed = writes.isInDoubt || keys.conflict.length > 0
  const own = mayHaveMissed ? await ownWrites(ports, step.differences, since, call) : earlier
  // An undo of an unfinished write must remove its markers.
  const marking = hasMore || error !== null ? markers.revisions : []
  // A repeated step finds the same keys again, and must not count them twice.
  const left = (found: readonly Key[]): RevertResponse['conflict'] =>
    error === null
      ? { count: found.length, keys: found.slice(0, SAMPLES_MAX).map(base64) }
      : { count: 0, keys: [] }
  return {
    reverted: new Set([...keys.reverted, ...own.keys()]).size,
    conflict: left(keys.conflict.filter((key) => !own.has(key))),
    tooLarge: left(keys['too-large']),
    badValue: left(keys['bad-value']),
    denied: left([...denied].map(({ key }) => key)),
    revisions: [...new Set([...revisions, ...own.values(), ...marking])],
    isInDoubt: writes.isInDoubt && error !== null,
    error,
    lease: markers.lease?.toString(),
    next: next === undefined ? null : base64(next),
  }
}

/** Returns the revision of each difference that the caller has already written. */
function ownWrites(
  { applier, reads }: RevertPorts,
  differences: readonly Difference[],
  since: number,
  call: ClientCall,
): Promise<Map<Key, number>> {
  return reads.run(call, async (yieldTurn) => {
    const found = new Map<Key, number>()
    for (const [at, { key, past }] of differences.filter(isWritten).entries()) {
      const revision = ownWrite(applier, call, key, past?.value, since)
      if (revision !== undefined) found.set(key, revision)
      if (at % SLICE_KEYS === SLICE_KEYS - 1) await yieldTurn()
    }
    return found
  })
}

/** Returns the entries that differ, so that a bad value that is already stored blocks no import. */
export function valuesToWrite(
  { applier: { store }, reads, access }: RevertPorts,
  request: ConsoleRequest,
  call: ClientCall,
): Promise<CheckedValue[]> {
  return reads.run(call, async (yieldTurn) => {
    const allowed = access.readableKeys(call)
    const values: CheckedValue[] = []
    for (const [key, value] of request.entries('entries', STEP_KEYS) ?? []) {
      if (!allowed.holds({ type: 'point', key })) throw etcdError('permission-denied')
      const { differences } = await readEntries(
        store,
        [[key, value]],
        Infinity,
        Infinity,
        yieldTurn,
        new ResponseRoom(call),
      )
      if (value && differences.length > 0) values.push({ key, value })
      await yieldTurn()
    }
    return values
  })
}

/** Reads a step of the keys that the caller may read. Throws if there are none in the range. */
function readable(
  { applier: { store }, reads, access }: RevertPorts,
  request: ConsoleRequest,
  call: ClientCall,
): Promise<ReadableStep> {
  return reads.run(call, async (yieldTurn) => {
    const key = request.key('key')
    const range: KeyRange = request.flag('isFolder') ? prefixRange(key) : { type: 'point', key }
    const allowed = access.readableKeys(call)
    const intervals = allowed.within(range)
    if (intervals.length === 0) throw etcdError('permission-denied')
    const revision = store.currentRevision
    const since = request.integer('since') ?? revision
    const room = new ResponseRoom(call)
    const entries = request.entries('entries', STEP_KEYS)
    if (entries !== undefined) {
      const isReadable = entries.every(([one]) => allowed.holds({ type: 'point', key: one }))
      if (!isReadable) throw etcdError('permission-denied')
      const step = await readEntries(
        store,
        entries,
        request.integer('base') ?? revision,
        since,
        yieldTurn,
        room,
      )
      const marked = entries
        .map(([one]) => one)
        .filter((one) => earlierMarkers(store, one, since).length > 0)
      return { ...step, revision, isPartial: false, intervals, marked }
    }
    const target = targetOf(request, revision)
    const after = request.key('after')
    const step = await readStep(store, target, intervals, after, since, yieldTurn, room)
    const isPartial = !allowed.holds(range)
    return { ...step, revision, isPartial, neededRevision: target.oldest, intervals, target }
  })
}

function screenOf({ settings }: RevertPorts, call: ClientCall): ValueScreen {
  return new ValueScreen((values) => settings.checkLocally(values, call))
}

/** Keeps one forbidden key from failing its whole transaction. The applier has the last word. */
function isDenied(ports: RevertPorts, difference: Difference, call: ClientCall): boolean {
  return isWritten(difference) && !mayDelete(ports, difference.key, call)
}

function mayDelete({ access }: RevertPorts, key: Key, call: ClientCall): boolean {
  const value = { key, rangeEnd: EMPTY_KEY, prevKv: false }
  return access.problemWith({ case: 'deleteRange', value }, call.identity) === undefined
}
