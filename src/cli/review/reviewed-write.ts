/** The steps that `revert` and `apply` share: compare, ask, write, and print how to undo it. */

import type { Key } from '../../base/key.ts'
import { grouped, keysText } from '../../base/amounts.ts'
import { halfWrittenText, revisionBefore } from '../../base/marker-keys.ts'
import { reasonOf } from '../../base/reason.ts'
import { visible } from '../../base/visible-text.ts'
import type { KeyPages, WireRange } from '../../client/reads/key-pages.ts'
import { lacksRoom, withRoomAdvice, type BulkWriter } from '../../client/errors/no-room.ts'
import { isTemporary } from '../../client/retries/retry-policy.ts'
import {
  differencesOf,
  isWritten,
  type Difference,
  type DifferencePages,
  type States,
} from '../../revert/differences.ts'
import { FoundMarkers, wasComplete, writerEnd, type Marker } from '../../revert/found-markers.ts'
import { KeySelection } from '../../revert/key-selection.ts'
import { RemoteKeys } from '../../revert/remote-keys.ts'
import { previewOf, revert, type RevertOutcome, type Preview } from '../../revert/revert.ts'
import { RoomForecast, type RoomNeed } from '../../revert/room-forecast.ts'
import { ValueScreen } from '../../revert/value-screen.ts'
import { WriteMarkers } from '../../revert/write-markers.ts'
import { remoteCheck } from '../../revert/schema-check.ts'
import { withInterruption } from '../process/interruption.ts'
import type { Invocation } from '../syntax/command-spec.ts'
import { print, warn } from '../process/output.ts'
import { Progress } from '../process/progress.ts'
import { withWarnings } from './check-warnings.ts'
import { shellBytes } from '../formats/revert-text.ts'
import { roomWarnings } from './room-warnings.ts'
import { SHOWN, Tally } from './tally.ts'

/** The most errors of schemas that a review keeps. */
const PROBLEMS_MAX = 1000
export const EXIT_KEYS_LEFT = 3
const MEMORY_STOP_NOTE = 'a member has run out of memory; waiting until writes resume'
const HALF_WRITTEN_WARNING = 'Warning: followers take no change until you finish or undo this write'
const UNMARKED_ERROR =
  'the server refuses the markers that make followers wait (--force skips them)'
const UNMARKED_WARNING = 'Warning: programs that follow these keys may see a part of this write'

/** The flags that an undo repeats. --token-command is left out, because it may hold a secret. */
const KEPT_FLAGS = {
  context: '--context',
  cacert: '--cacert',
  cert: '--cert',
  key: '--key',
  passwordFile: '--password-file',
  tokenFile: '--token-file',
}
const TLS_SWITCHES = {
  insecureTransport: '--insecure-transport',
  insecureSkipTlsVerify: '--insecure-skip-tls-verify',
}

/** The state that a range of keys should get. */
export interface Goal extends BulkWriter {
  readonly range: WireRange
  /** The number of keys in that state. */
  readonly count: number
  /** A revision of the cluster, or a function that reads the state from its start. */
  readonly state: number | (() => KeyPages)
  /** Defaults to `differencesOf`. */
  readonly compare?: (states: States) => DifferencePages
  readonly onWritten?: (key: Key) => void
  /** Stops if the server refuses a marker. A revert never does: it must work in an emergency. */
  readonly needsMarkers?: boolean
  /** Set it to find all markers, also where few keys have changed. */
  readonly readsAll?: boolean | undefined
  /** Whether this write repeats or undoes the one that has left a marker. */
  readonly completes: (marker: Marker) => boolean
}

export interface Review extends Preview {
  /** The revision that the preview compared with. Keys that change after it are skipped. */
  readonly base: number
  /** The number of keys in the range at that revision. */
  readonly keyCount: number
  /** The number of keys to write, including the refused ones. */
  readonly total: number
  /** The keys that the server would refuse. */
  readonly refused: Tally
  /** The reasons of their schemas. */
  readonly problems: readonly string[]
  readonly needs: readonly RoomNeed[]
  /** The keys that differ, if they are few. */
  readonly differing: KeySelection
  readonly lastKey: Key | undefined
  /** The markers of dead writes: those that this one removes, and those that stay. */
  readonly completed: readonly Marker[]
  readonly unfinished: readonly Marker[]
  /** Set if the goal itself is half-written: the revision before that write. */
  readonly beforeGoal: number | undefined
}

export interface Wording {
  /** As in "reverting" and "Reverted". */
  readonly doing: string
  readonly done: string
  /** Returns the command that goes back to a revision. */
  readonly undo: (revision: number) => string
  /** Says how to continue after an interruption. */
  readonly finish: string
  readonly explain: (error: unknown) => unknown
}

export interface WriteResult {
  readonly code: number
  /** The revision at which the write was complete. */
  readonly revision: number
  /** The line that says how to undo the write, if it has changed anything. */
  readonly undo: readonly string[]
}

/** Waits for any other write of several transactions in the range. */
export async function review(
  invocation: Invocation<unknown>,
  goal: Goal,
  shown = SHOWN,
  onPage?: (page: readonly Difference[]) => void,
): Promise<Review> {
  const { client } = invocation
  const { range, compare = differencesOf } = goal
  const keys = new RemoteKeys(client)
  const { header, count: keyCount } = await keys.range({ ...range, countOnly: true })
  const base = header?.revision ?? 0
  const screen = new ValueScreen(withWarnings(remoteCheck(client)))
  const forecast = new RoomForecast(await screen.rooms())
  const refused = new Tally()
  const problems: string[] = []
  const differing = new KeySelection(keyCount)
  const changed = new KeySelection(keyCount)
  const [wanted, found] = [new FoundMarkers(), new FoundMarkers()]
  let lastKey: Key | undefined
  if (typeof goal.state === 'number' && !goal.readsAll)
    await keys.selectChanged(changed, range, goal.state)
  else changed.drop()
  const read = stateReader(keys, range, changed.keys)
  async function* screened(pages: DifferencePages): AsyncGenerator<readonly Difference[], void> {
    for await (const page of pages) {
      for (const { key } of page) differing.add(key)
      const refusals = await screen.refusalsOf(page)
      const accepted = page.filter(({ key }) => !refusals.has(key))
      forecast.add(accepted)
      lastKey = accepted.findLast(isWritten)?.key ?? lastKey
      for (const [key, refusal] of refusals) {
        refused.add(key, refusal.outcome)
        if ('problem' in refusal && problems.length < PROBLEMS_MAX) problems.push(refusal.problem)
      }
      onPage?.(page)
      yield page
    }
  }
  const preview = await new Progress().during((progress) => {
    async function* counted(pages: KeyPages, markers: FoundMarkers): KeyPages {
      for await (const page of pages) {
        markers.add(page)
        progress.add('comparing', page.length, goal.count + keyCount, 'keys')
        yield page
      }
    }
    const states = { past: counted(read(goal.state), wanted), base: counted(read(base), found) }
    return previewOf(screened(compare(states)), shown)
  })
  // The list of changes leaves out markers, so they show only in the counts.
  if (changed.keys && goal.count - wanted.keyCount !== keyCount - found.keyCount)
    return review(invocation, { ...goal, readsAll: true }, shown, onPage)
  if (found.leased !== undefined) {
    warn('waiting for another write to these keys')
    await writerEnd(keys, found.leased)
    return review(invocation, goal, shown, onPage)
  }
  const { state } = goal
  // The markers of a write outlast its last revision, which is the one that `history` shows.
  const gone = wanted.lasting.find(({ key }) => !found.lasting.some((one) => one.key === key))
  const isWhole =
    gone && typeof state === 'number' && (await wasComplete(client, range, state, gone.key))
  const markers = {
    lastKey,
    completed: found.lasting.filter((marker) => goal.completes(marker)),
    unfinished: found.lasting.filter((marker) => !goal.completes(marker)),
    beforeGoal: isWhole ? undefined : wanted.before,
  }
  const { restore, change, delete: deleted } = preview.counts
  const total = restore + change + deleted
  const needs = forecast.finish()
  return { ...preview, base, keyCount, total, refused, problems, needs, differing, ...markers }
}

/** Returns a function that reads a state of the range, or only of its `selected` keys. */
export function stateReader(
  keys: RemoteKeys,
  range: WireRange,
  selected?: ReadonlySet<Key>,
): (state: Goal['state']) => KeyPages {
  return async function* (state) {
    if (typeof state === 'number')
      yield* selected ? keys.selectedPages(selected, state) : keys.pages(range, state)
    else
      for await (const page of state()) yield page.filter(({ key }) => selected?.has(key) ?? true)
  }
}

/** Warns of a lack of room, and of a folder that would stay half-written. */
export function warnOfReview({ needs, unfinished }: Review): void {
  const before = revisionBefore(unfinished)
  if (before !== undefined)
    warn(`Warning: followers reject this folder: ${halfWrittenText(before)}`)
  for (const warning of needs.flatMap(roomWarnings)) warn(visible(warning))
}

export function completionLines({ completed }: Review): string[] {
  return completed.length > 0 ? ['Remove the markers of an unfinished write'] : []
}

/** Whether the review shows that the write cannot reach its goal. */
export function leavesKeys({ refused, unfinished }: Review): boolean {
  return refused.skipped > 0 || unfinished.length > 0
}

export async function writeReviewed(
  { client }: Invocation<unknown>,
  goal: Goal,
  { base, total, refused, differing, lastKey, completed, unfinished }: Review,
  wording: Wording,
): Promise<WriteResult> {
  const { range, compare = differencesOf } = goal
  const code = unfinished.length > 0 ? EXIT_KEYS_LEFT : 0
  if (total + completed.length === 0) return { code, revision: base, undo: [] }
  const stop = new AbortController()
  const keys = new RemoteKeys(client, stop.signal, () => warn(MEMORY_STOP_NOTE))
  const start = (await keys.range({ key: range.key, countOnly: true })).header?.revision ?? 0
  // Any other key was as it should be at the review, and still is.
  if (start !== base) await keys.selectChanged(differing, range, base)
  const read = stateReader(keys, range, differing.keys)
  const now = start === base ? undefined : read(start)
  const pages = compare({ past: read(goal.state), base: read(base), now })
  const tally = new Tally()
  const screen = new ValueScreen(remoteCheck(client))
  const writable = refused.skipped === 0 ? pages : withoutRefused(pages, screen, tally)
  const onUnmarked = (error: unknown): void => {
    if (stop.signal.aborted || isTemporary(error)) throw error
    if (goal.needsMarkers) throw new Error(`${UNMARKED_ERROR}: ${reasonOf(error)}`)
    warn(`${UNMARKED_WARNING}: ${visible(reasonOf(error))}`)
  }
  const markers = new WriteMarkers(keys, { start, lastKey }, onUnmarked)
  // The state after a dead write is none to go back to.
  const undo = `To undo this: ${wording.undo(revisionBefore(completed) ?? start)}`
  try {
    await withInterruption((interrupted) => {
      void interrupted.then(() => stop.abort(new Error('interrupted')))
      return new Progress().during((progress) => {
        const onOutcome = (key: Key, outcome: RevertOutcome): void => {
          tally.add(key, outcome)
          if (outcome === 'reverted') goal.onWritten?.(key)
          if (outcome !== 'leased') progress.add(wording.doing, 1, total, 'keys')
        }
        return markers.during(() => revert(writable, keys, { onOutcome }, { markers }))
      })
    })
    await markers.finish(completed.map(({ key }) => key))
  } catch (error) {
    const isInDoubt = isTemporary(error) || stop.signal.aborted
    print(tally.leftLines())
    if (isInDoubt || tally.written > 0) print([undo])
    else await markers.finish().catch(() => undefined)
    if (!isTemporary(error)) await markers.release()
    if (markers.revisions.length > 0 && tally.written > 0) warn(HALF_WRITTEN_WARNING)
    if (isInDoubt || lacksRoom(error) || tally.written === total)
      print([`To finish: ${wording.finish}`])
    const done = `${isInDoubt ? 'at least ' : ''}${grouped(tally.written)} of ${keysText(total)}`
    const reason = reasonOf(withRoomAdvice(wording.explain(error), goal))
    throw new Error(`stopped after ${wording.doing} ${done}: ${reason}`)
  }
  const left = tally.leftLines()
  const undoLines = tally.written > 0 ? [undo] : []
  print([`${wording.done} ${keysText(tally.written)}.`, ...left, ...undoLines])
  const revision = Math.max(start, keys.lastRevision)
  return { code: left.length > 0 ? EXIT_KEYS_LEFT : code, revision, undo: undoLines }
}

/** Keeps refused values out of the batches, so that a small write stays one transaction. */
async function* withoutRefused(
  pages: DifferencePages,
  screen: ValueScreen,
  tally: Tally,
): AsyncGenerator<readonly Difference[], void> {
  for await (const page of pages) {
    const refusals = await screen.refusalsOf(page)
    for (const [key, { outcome }] of refusals) tally.add(key, outcome)
    yield page.filter(({ key }) => !refusals.has(key))
  }
}

/** Includes --endpoints, so that the command goes to the same cluster, but never a password. */
export function revertLine(
  { command, options }: Invocation<unknown>,
  key: string,
  flags: readonly string[],
): string {
  const isGiven = (name: string): boolean => command.getOptionValueSource(name) === 'cli'
  // --user would hide the password in the variable, so the line would fail in a CI job.
  const isInVariable = command.getOptionValue('user') === process.env['ETCDCTL_USER']
  const words = [
    ...flags,
    ...(isGiven('endpoints') || isGiven('discoverySrv')
      ? ['--endpoints', options.endpoints.join()]
      : []),
    ...Object.entries(KEPT_FLAGS).flatMap(([name, flag]) => {
      return isGiven(name) ? [flag, String(command.getOptionValue(name))] : []
    }),
    ...Object.entries(TLS_SWITCHES).flatMap(([name, flag]) => {
      return isGiven(name) ? [`${flag}=${String(command.getOptionValue(name))}`] : []
    }),
    ...(isGiven('user') && !isInVariable && options.user ? ['--user', options.user.name] : []),
  ]
  const all = key.startsWith('-') ? [...words, '--', key] : [key, ...words]
  return `quorate revert ${all.map(shellBytes).join(' ')}`
}
