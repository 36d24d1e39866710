/**
 * `quorate revert`: shows the difference to an earlier state, asks, and writes that state again.
 */

import { keysText } from '../../../base/amounts.ts'
import { QUOTA_PREFIX } from '../../../base/quota-keys.ts'
import { liveStateText } from '../../../base/mark-keys.ts'
import { UsageError } from '../../../base/usage-error.ts'
import { visible } from '../../../base/visible-text.ts'
import { isRefusal } from '../../../client/errors/refusals.ts'
import { rangeOf } from '../../requests/request.ts'
import type { Invocation } from '../../syntax/command-spec.ts'
import { attachMessage, type MessageFlags } from '../../requests/message-flag.ts'
import { print, warn } from '../../process/output.ts'
import { confirm } from '../../review/question.ts'
import { keyOfText } from '../../process/raw-text.ts'
import { shownMessage } from '../history/change-text.ts'
import { pastOf, type Past, type PastFlags } from './past.ts'
import { keyText, listLines, previewLines } from '../../formats/revert-text.ts'
import {
  completionLines,
  EXIT_KEYS_LEFT,
  leavesKeys,
  revertLine,
  review,
  warnOfReview,
  writeReviewed,
  type Goal,
  type Review,
} from '../../review/reviewed-write.ts'
import { SHOWN } from '../../review/tally.ts'
import { undoneMessageLines } from './undone-messages.ts'
import type { DiffFlags } from '../../formats/value-diff.ts'

interface RevertFlags extends PastFlags, DiffFlags, MessageFlags {
  readonly prefix?: boolean
  readonly dryRun?: boolean
  readonly yes?: boolean
  readonly force?: boolean
}

type RevertInvocation = Invocation<readonly [key: string], RevertFlags>

export async function revertKeys(invocation: RevertInvocation): Promise<number> {
  const { args, flags, client } = invocation
  const range = rangeOf(args, flags)
  if (range.key === '') throw new UsageError('the key is empty; add --prefix to revert all keys')
  await attachMessage(invocation)
  try {
    const past = await pastOf(client, range, flags)
    const neededRevision = flags.from === undefined ? past.revision : undefined
    const writesQuotas = flags.prefix === true && QUOTA_PREFIX.startsWith(args[0])
    const completes: Goal['completes'] = (marker) =>
      flags.force === true || marker.createRevision > (neededRevision ?? 0)
    const goal = { ...past, range, neededRevision, writesQuotas, completes, readsAll: flags.force }
    const reviewed = await review(invocation, goal)
    if (reviewed.beforeGoal !== undefined && !flags.force) {
      const advice = `go back to revision ${reviewed.beforeGoal}, or add --force`
      throw new Error(`these keys are half-written at revision ${past.revision}; ${advice}`)
    }
    print(reviewLines(invocation, past, reviewed))
    const { total, refused, problems } = reviewed
    if (total > 0 && flags.from === undefined)
      print(await undoneMessageLines(client, range, past.revision, flags))
    warnOfReview(reviewed)
    for (const problem of problems.slice(0, SHOWN)) warn(visible(problem))
    if (flags.dryRun) return leavesKeys(reviewed) ? EXIT_KEYS_LEFT : 0
    if (total > 0 && !flags.yes)
      await confirm(invocation, `Revert ${keysText(total - refused.skipped)}?`)
    const { code } = await writeReviewed(invocation, goal, reviewed, {
      doing: 'reverting',
      done: 'Reverted',
      undo: (revision) => commandLine(invocation, revision),
      finish: commandLine(invocation, past.revision, flags.from, flags.message),
      explain: (error) => explained(error, flags),
    })
    return code
  } catch (error) {
    throw explained(error, flags)
  }
}

function reviewLines({ args, flags }: RevertInvocation, past: Past, reviewed: Review): string[] {
  const { counts, samples, keyCount, total } = reviewed
  const key = keyText(keyOfText(args[0]))
  const folder = args[0] === '' ? 'all keys' : `the keys below ${key}`
  const subject = flags.prefix ? folder : key
  const target = `revision ${past.revision}${flags.from === undefined ? '' : ' of the backup'}`
  const noChange =
    past.count + keyCount > 0 || flags.prefix
      ? `Nothing to revert since ${target}.`
      : `${key} exists neither now nor at ${target}. For a folder, add --prefix.`
  const heading = total > 0 ? `Taking ${subject} back to ${target}:` : noChange
  const leased = samples.filter(({ kind }) => kind === 'leased').map((one) => one.key)
  const leaving = `Leaving ${keysText(counts.leased)} ${liveStateText(args[0])}, then or now`
  return [
    heading,
    ...previewLines(reviewed, flags),
    ...listLines(leaving, counts.leased, leased.slice(0, 3)),
    ...reviewed.refused.linesOf('too-large', 'Cannot write'),
    ...reviewed.refused.linesOf('bad-value', 'Cannot write'),
    ...completionLines(reviewed),
  ]
}

function commandLine(
  invocation: RevertInvocation,
  revision: number,
  from?: string,
  message?: string,
): string {
  const { args, flags } = invocation
  return revertLine(invocation, args[0], [
    ...(flags.prefix ? ['--prefix'] : []),
    ...['--rev', String(revision)],
    ...(flags.force ? ['--force'] : []),
    ...(from === undefined ? [] : ['--from', from]),
    ...(from && flags.history !== undefined ? ['--history', String(flags.history)] : []),
    ...(from && flags.clusterId ? ['--cluster-id', flags.clusterId] : []),
    ...(from && flags.s3Endpoint ? ['--s3-endpoint', flags.s3Endpoint] : []),
    ...(from && flags.backupKeyFile ? ['--backup-key-file', flags.backupKeyFile] : []),
    ...(message ? ['--message', shownMessage(message, flags)] : []),
  ])
}

function explained(error: unknown, { from }: PastFlags): unknown {
  if (isRefusal(error, 'future')) return new Error('the cluster has not reached that revision')
  if (!isRefusal(error, 'compacted')) return error
  if (from !== undefined)
    return new Error('the history was compacted in the meantime; run the command again')
  return new Error('the history of that revision has been compacted; use --from with a backup')
}
