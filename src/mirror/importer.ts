/**
 * Mirrors keys from one cluster to another until it is stopped or cuts over:
 *
 *   copy at one revision ─► follow the changes after it ─► in sync ─► compare ─► leases ─► over
 *            ▲                        │ history is compacted
 *            └────────────────────────┘
 *
 * After any failure, the next session resumes from the position key in the target.
 */

import { randomUUID } from 'node:crypto'
import { reasonOf } from '../base/reason.ts'
import { isRefusal } from '../client/refusals.ts'
import { ONE_SERVER, RetryPauses } from '../client/retry-pauses.ts'
import { isTemporary } from '../client/retry-policy.ts'
import { readPositionKey } from './position-key.ts'
import { ImportOverError, type ImportRun, takePositionKey } from './start-checks.ts'
import type { CutoverSummary, ImportOptions, ImportPorts, SessionParts } from './options.ts'
import { ImportSession } from './session.ts'
import { CompactedError } from './source-watch.ts'
import { PositionKeyChangedError } from './target-writer.ts'

const PAUSE_TIMING = { firstMs: 200, longestMs: 10_000, steadyMs: 10_000 }

/**
 * Resolves when the import has cut over, or with undefined if another process does that.
 * Rejects with a message for the operator when it cannot start or continue.
 */
export async function runImport(
  options: ImportOptions,
  ports: ImportPorts,
): Promise<CutoverSummary | undefined> {
  const run: ImportRun = { owner: randomUUID(), stage: 'new', mustRecopy: false }
  let summary: CutoverSummary | undefined
  const onCutOver = (one: CutoverSummary): void => void (summary = one)
  const parts = { ...ports, ...options, onCutOver }
  const pauses = new RetryPauses(ONE_SERVER, { ...PAUSE_TIMING, nowMs: ports.nowMs })
  for (;;) {
    try {
      if (summary !== undefined && (await finishCutover(parts, run, summary))) return summary
      return await new ImportSession(parts, await takePositionKey(parts, run)).run()
    } catch (error) {
      if (error instanceof CompactedError || isRefusal(error, 'compacted')) {
        run.mustRecopy = true
        ports.report('the source compacted changes that were not copied yet: comparing all keys')
        continue
      }
      if (run.stage === 'started' && error instanceof ImportOverError) return undefined
      if (!mayResume(run, error)) throw error
      ports.metrics.countBreak()
      ports.report(`interrupted: ${reasonOf(error)}; resuming from the last saved position`)
    } finally {
      await Promise.all([ports.source.close(), ports.to.close()])
    }
    await ports.sleep(pauses.nextMs())
  }
}

/**
 * Completes a cutover that was interrupted after marking the import as over but before enabling
 * authentication. Returns false if the position key does not say that the import is over.
 */
async function finishCutover(
  { to, sections }: SessionParts,
  { owner }: ImportRun,
  { isAuthEnabled }: CutoverSummary,
): Promise<boolean> {
  const progress = await readPositionKey(to, sections)
  if (progress?.isOver !== true || progress.owner !== owner) return false
  if (isAuthEnabled) await to.auth.authEnable({})
  return true
}

/** Until both clusters have answered, a failure may be a wrong address, and stops the import. */
function mayResume({ stage }: ImportRun, error: unknown): boolean {
  if (stage !== 'started') return stage === 'checked' && isTemporary(error)
  // An operator can free space on a full target.
  return (
    isTemporary(error) || error instanceof PositionKeyChangedError || isRefusal(error, 'no-space')
  )
}
