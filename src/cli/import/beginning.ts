/** Before anything is written: may this import go on, and is it safe where it begins? */

import { EMPTY_KEY, keyFromText } from '../../base/key.ts'
import { decodeKeyValue } from '../../codec/mvccpb.ts'
import type { Cluster, Present } from './cluster.ts'
import { MARKS } from '../../discovery/datacenters.ts'
import { decodeMark, markKey, type Mark, type Position } from './mark.ts'
import type { SessionParts } from './options.ts'
import { keysText } from './progress.ts'
import { feedsItself, haveTargetsInCommon, prefixRange, type Section } from './sections.ts'
import { Target } from './target.ts'
import { UsageError } from '../client-command.ts'
import { CallError } from '../../client/client-call.ts'
import { DialError } from '../../client/dial.ts'
import { STATUS } from '../../rpc/status.ts'

/** The clients have moved. To copy again would undo what they have written since. */
export class ImportOverError extends Error {
  override readonly name = 'ImportOverError'
}

export interface Past {
  /** The process, as its mark names it. */
  readonly owner: string
  /** This process has had the mark. */
  readonly hasBegun: boolean
  /** The source does not remember the revision that the mark has. */
  readonly isForgotten: boolean
}

/** Takes the mark, or rejects with a sentence. */
export async function beginImport(
  { source, to, sections, maxTxnOps, overwrites, lag }: SessionParts,
  { owner, hasBegun, isForgotten }: Past,
): Promise<Target> {
  const found = await Target.find(to, sections).catch(needsMark('--endpoints'))
  // After the mark: another process may still be moving that on.
  const present = await greet(source, sections)
  if (found?.isOver === true) throw new ImportOverError(overText(sections))
  if (hasBegun && found?.owner !== owner) {
    throw new Error('another process has taken this import over')
  }
  if (found === undefined && !overwrites) {
    await refuseOthers(to, sections)
    await refuseFull(to, sections)
  }
  const isOther = found !== undefined && isOtherSource(found, present)
  if (isOther && !overwrites) throw new Error(OTHER_SOURCE)
  const isAnew = isForgotten || isOther || found === undefined
  const position: Position = isAnew ? { revision: 0 } : found.position
  const before = isAnew || found.inStepAt === undefined ? {} : { inStepAt: found.inStepAt }
  const mark = {
    ...before,
    ...{ owner, source: present.clusterId, sections, position, isOver: false },
  }
  const target = await Target.take(to, mark, maxTxnOps, lag)
  if (found === undefined && feedsItself(sections)) await refuseItself(source, to, mark)
  return target
}

function overText(sections: readonly Section[]): string {
  return (
    'this import is over: clients may have written to the new cluster since. To begin anew, delete ' +
    `its key ${markKey(sections)} there`
  )
}

const OTHER_SOURCE =
  'the target has copies from another cluster, or --from was restored from a backup since; with ' +
  '--overwrite they are made equal to what --from has now, and keys that it does not have are deleted'

/**
 * Whether the mark speaks of another history. Why the revision, too: clusters that were set up alike
 * have the same id.
 */
function isOtherSource({ source, position }: Mark, present: Present): boolean {
  const hasOtherId = source !== undefined && source !== present.clusterId
  return hasOtherId || position.revision > present.revision
}

/** The flag that is to blame is another one than with other commands. */
async function greet(source: Cluster, sections: readonly Section[]): Promise<Present> {
  try {
    return await source.present(sections[0]?.from ?? EMPTY_KEY)
  } catch (error) {
    throw error instanceof DialError ? new DialError(error.reason, '--from') : error
  }
}

/** An import deletes what its source does not have, copies of others too. */
async function refuseOthers(to: Cluster, sections: readonly Section[]): Promise<void> {
  const marks = prefixRange(keyFromText(MARKS))
  const { kvs } = await to.range(marks).catch(needsMark('--endpoints'))
  for (const { key, value } of kvs.map(decodeKeyValue)) {
    const mark = decodeMark(value)
    if (mark === undefined || mark.isOver || !haveTargetsInCommon(mark.sections, sections)) continue
    throw new Error(
      `another import keeps its copies in the same place, by its key "${key}": let it cut over, ` +
        'or delete that key when it is not to go on',
    )
  }
}

async function refuseFull(to: Cluster, sections: readonly Section[]): Promise<void> {
  for (const section of sections) {
    const { count } = await to.range({ ...prefixRange(section.to), countOnly: true })
    if (count === 0) continue
    throw new Error(
      `the target has ${keysText(count)} where the copies go; with --overwrite they are made ` +
        "equal to the source's, and those that the source does not have are deleted",
    )
  }
}

/** Whether the source answers with the mark that was just written to the target. */
async function refuseItself(source: Cluster, to: Cluster, mark: Mark): Promise<void> {
  try {
    const found = await Target.find(source, mark.sections).catch(needsMark('--from'))
    if (found?.owner !== mark.owner) return
    throw new UsageError('--from and --endpoints are the same cluster')
  } catch (error) {
    await Target.forget(to, mark.sections)
    throw error
  }
}

/** By the mark the two clusters are told apart, and an import finds where it was. */
function needsMark(flag: string): (error: unknown) => never {
  return (error) => {
    const isDenied = error instanceof CallError && error.code === STATUS.PERMISSION_DENIED
    if (!isDenied) throw error
    throw new Error(`the user of ${flag} needs rights on the keys below ${MARKS}`)
  }
}
