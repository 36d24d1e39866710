/**
 * `history --follow`: prints each revision as it comes, and may run a program for it. The position
 * passes a revision only after that has succeeded, so a crash may repeat one, but skips none.
 */

import { once } from 'node:events'
import { harmlessJson } from '../../../base/visible-text.ts'
import {
  followHistory,
  HistoryGap,
  positionAt,
  type HistoryPosition,
} from '../../../client/watches/history-feed.ts'
import type { WireRange } from '../../../client/reads/key-pages.ts'
import { isTemporary } from '../../../client/retries/retry-policy.ts'
import { withInterruption } from '../../process/interruption.ts'
import type { Invocation } from '../../syntax/command-spec.ts'
import { print, warn } from '../../process/output.ts'
import type { DiffFlags } from '../../formats/value-diff.ts'
import { reportBreak } from '../../process/watch-break.ts'
import { jsonOf, pageLines } from './change-text.ts'
import { readPosition, writePosition } from './position-file.ts'
import { failureOfProgram, RevisionInput } from './revision-program.ts'

export interface FollowFlags extends DiffFlags {
  readonly positionFile?: string
  readonly execTimeout: number
}

type FollowInvocation = Invocation<unknown, FollowFlags>

/**
 * Runs until a signal stops it. `program` may be empty. `after` finds the revision to start
 * after, and defaults to the current one.
 */
export async function follow(
  invocation: FollowInvocation,
  range: WireRange,
  program: readonly string[],
  after: (() => Promise<number>) | undefined,
): Promise<void> {
  const { positionFile } = invocation.flags
  const start = await startOf(invocation, range, after)
  const stop = new AbortController()
  try {
    await withInterruption((interrupted) => {
      void interrupted.then(() => stop.abort())
      return deliver(invocation, range, program, start, stop.signal)
    })
  } catch (error) {
    if (stop.signal.aborted && isTemporary(error)) return
    if (!(error instanceof HistoryGap)) throw error
    const advice = positionFile === undefined ? 'start again' : `delete ${positionFile}`
    throw new Error(`changes may be missing: ${error.message}; to go on without them, ${advice}`)
  }
}

async function deliver(
  { client, flags }: FollowInvocation,
  range: WireRange,
  program: readonly string[],
  start: HistoryPosition,
  signal: AbortSignal,
): Promise<void> {
  const { positionFile, execTimeout, writeOut } = flags
  const widths: number[] = []
  let input = new RevisionInput(flags)
  warn(`following the changes after revision ${start.revision}`)
  const slices = followHistory(client, range, start, { signal, onBreak: reportBreak })
  for await (const { changes, position } of slices) {
    if (signal.aborted) return
    print(
      writeOut === 'json'
        ? changes.map(jsonOf).map(harmlessJson)
        : pageLines(changes, widths.length === 0, widths, flags),
    )
    if (process.stdout.writableNeedDrain) await once(process.stdout, 'drain')
    if (program.length > 0) for (const change of changes) input.add(change)
    if (position === undefined) continue
    const { text } = input
    input = new RevisionInput(flags)
    const failure = text && (await failureOfProgram(program, text, execTimeout))
    if (failure) {
      const next =
        positionFile === undefined ? 'add --position-file to resume' : 'the next start repeats it'
      throw new Error(
        `stopped at revision ${position.revision}, because the program ${failure}; ${next}`,
      )
    }
    if (positionFile !== undefined) await writePosition(positionFile, range, position)
  }
}

/** A saved position beats `--since`, so that a service can restart with the same command. */
async function startOf(
  invocation: FollowInvocation,
  range: WireRange,
  after: (() => Promise<number>) | undefined,
): Promise<HistoryPosition> {
  const { positionFile } = invocation.flags
  const saved = positionFile === undefined ? undefined : await readPosition(positionFile, range)
  const start = saved ?? (await positionAt(invocation.client, range, await after?.()))
  // Writing it now also reveals a file that cannot be written, before any program has run.
  if (positionFile !== undefined) await writePosition(positionFile, range, start)
  return start
}
