/** Checks that an import may start or resume, before anything is written. */

import { EMPTY_KEY, keyFromText } from '../base/key.ts'
import { decodeKeyValue } from '../codec/mvccpb.ts'
import type { Cluster, Present } from './cluster.ts'
import { MARKS } from '../discovery/datacenters.ts'
import { decodeMark, markKey, type Mark, type Position } from './mark.ts'
import type { SessionParts } from './options.ts'
import { keysText } from '../cli/output.ts'
import { feedsItself, haveTargetsInCommon, prefixRange, type Section } from './sections.ts'
import { Target } from './target-writer.ts'
import { UsageError } from '../cli/client-command.ts'
import { CallError } from '../client/client-call.ts'
import { blameSource } from '../cli/source-flags.ts'
import { STATUS } from '../rpc/status.ts'

/** The clients have moved, or are about to. Copying again would undo their writes since the cutover. */
export class ImportOverError extends Error {
  override readonly name = 'ImportOverError'
}

export interface Past {
  /** This process's id in the mark. */
  readonly owner: string
  /** This process has held the mark before. */
  readonly hasBegun: boolean
  /** The source has compacted the mark's revision. */
  readonly isForgotten: boolean
}

/** Takes over the mark, or rejects with a message for the operator. */
export async function beginImport(
  { source, to, sections, maxTxnOps, overwrites, cutsOver, lag }: SessionParts,
  { owner, hasBegun, isForgotten }: Past,
): Promise<Target> {
  const found = await Target.find(to, sections).catch(needsMark('--endpoints'))
  // Read the source after the mark, because another process may still be advancing the mark.
  const present = await source.present(sections[0]?.from ?? EMPTY_KEY).catch(blameSource)
  if (found?.isOver === true) throw new ImportOverError(overText(sections))
  if (hasBegun && found?.owner !== owner) {
    // A mirror that yields to the cutover has not failed. If it did, its supervisor would
    // restart it, and it would take the mark back.
    if (found?.cutsOver === true && !cutsOver) throw new ImportOverError('the cutover has begun')
    throw new Error('another process has taken this import over')
  }
  if (found === undefined && !overwrites) {
    await refuseOthers(to, sections)
    await refuseNonEmpty(to, sections)
  }
  const isOther = found !== undefined && isOtherSource(found, present)
  if (isOther && !overwrites) throw new Error(OTHER_SOURCE)
  const startsOver = isForgotten || isOther || found === undefined
  const position: Position = startsOver ? { revision: 0 } : found.position
  const before = startsOver || found.inStepAt === undefined ? {} : { inStepAt: found.inStepAt }
  const mark = {
    ...before,
    ...{ owner, source: present.clusterId, sections, position, cutsOver, isOver: false },
  }
  const target = await Target.take(to, mark, maxTxnOps, lag)
  if (found === undefined && feedsItself(sections)) await refuseItself(source, to, mark)
  return target
}

function overText(sections: readonly Section[]): string {
  return (
    'this import is over: clients may have written to the new cluster since. To start over, delete ' +
    `its key ${markKey(sections)} there`
  )
}

const OTHER_SOURCE =
  'the target has copies from another cluster, or --from was restored from a backup since; with ' +
  '--overwrite they are made equal to what --from has now, and keys that it does not have are deleted'

/**
 * Whether the mark belongs to a different history. The revision is checked too, because identically
 * configured clusters have the same id.
 */
function isOtherSource({ source, position }: Mark, present: Present): boolean {
  const hasOtherId = source !== undefined && source !== present.clusterId
  return hasOtherId || position.revision > present.revision
}

/** Refuses overlapping imports: each would delete the other's keys, which its source lacks. */
async function refuseOthers(to: Cluster, sections: readonly Section[]): Promise<void> {
  const marks = prefixRange(keyFromText(MARKS))
  const { kvs } = await to.range(marks).catch(needsMark('--endpoints'))
  for (const { key, value } of kvs.map(decodeKeyValue)) {
    const mark = decodeMark(value)
    if (mark === undefined || mark.isOver || !haveTargetsInCommon(mark.sections, sections)) continue
    throw new Error(
      `another import keeps its copies in the same place, by its key "${key}": let it cut over, ` +
        'or delete that key to abandon it',
    )
  }
}

async function refuseNonEmpty(to: Cluster, sections: readonly Section[]): Promise<void> {
  for (const section of sections) {
    const { count } = await to.range({ ...prefixRange(section.to), countOnly: true })
    if (count === 0) continue
    throw new Error(
      `the target has ${keysText(count)} where the copies go; with --overwrite they are made ` +
        "equal to the source's, and those that the source does not have are deleted",
    )
  }
}

/** Refuses an import if the source returns the mark that was just written to the target. */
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

/** Explains a permission error: the import needs the mark to resume and to tell clusters apart. */
function needsMark(flag: string): (error: unknown) => never {
  return (error) => {
    const isDenied = error instanceof CallError && error.code === STATUS.PERMISSION_DENIED
    if (!isDenied) throw error
    throw new Error(`the user of ${flag} needs permission for the keys under ${MARKS}`)
  }
}
