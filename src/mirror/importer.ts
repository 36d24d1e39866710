/**
 * Mirrors keys from one cluster to another until it is stopped or cuts over:
 *
 *   copy at one revision ─► follow the changes after it ─► in step ─► proof ─► leases ─► over
 *            ▲                        │ history is compacted
 *            └────────────────────────┘
 *
 * After any failure, the next session resumes from the mark in the target.
 */

import { randomUUID } from 'node:crypto'
import { reasonOf } from '../base/reason.ts'
import { STATUS } from '../rpc/status.ts'
import { delay } from '../server/turn.ts'
import { CallError } from '../client/client-call.ts'
import { DialError } from '../client/dial.ts'
import { beginImport, ImportOverError, type Past } from './start-checks.ts'
import { Cluster } from './cluster.ts'
import type { ImportOptions, ImportParts, Proof, SessionParts } from './options.ts'
import { Session } from './session.ts'
import { CompactedError } from './source-watch.ts'
import { MarkChangedError, Target } from './target-writer.ts'
import { enableAuth } from './users.ts'

const FIRST_PAUSE_MS = 200
const LONGEST_PAUSE_MS = 10_000

/**
 * Resolves when the import has cut over, or with undefined if another process does that.
 * Rejects with a message for the operator when it cannot start or continue.
 */
export async function runImport(
  options: ImportOptions,
  parts: ImportParts,
): Promise<Proof | undefined> {
  const past = { owner: randomUUID(), hasBegun: false, isForgotten: false }
  let ending: Proof | undefined
  const onEnding = (proof: Proof): void => void (ending = proof)
  // The clients outlive a session so that they remember which member failed.
  const clusters = { source: new Cluster(options.from), to: new Cluster(options.to) }
  for (let pauseMs = FIRST_PAUSE_MS; ;) {
    const startMs = parts.nowMs()
    const sessionParts = { ...parts, ...options, ...clusters, onEnding }
    try {
      if (ending !== undefined && (await finishEnding(sessionParts, past, ending))) return ending
      const target = await beginImport(sessionParts, past)
      Object.assign(past, { hasBegun: true, isForgotten: false })
      return await new Session(sessionParts, target).run()
    } catch (error) {
      if (isCompaction(error)) {
        past.isForgotten = true
        parts.report('the source compacted changes that were not copied yet: comparing all keys')
        continue
      }
      if (past.hasBegun && error instanceof ImportOverError) return undefined
      if (!past.hasBegun || !isTransient(error)) throw error
      parts.metrics.countBreak()
      parts.report(`interrupted: ${reasonOf(error)}; resuming from the last saved position`)
    } finally {
      await Promise.all([clusters.source.close(), clusters.to.close()])
    }
    const hasLasted = parts.nowMs() - startMs > LONGEST_PAUSE_MS
    pauseMs = hasLasted ? FIRST_PAUSE_MS : Math.min(pauseMs * 2, LONGEST_PAUSE_MS)
    await delay(pauseMs)
  }
}

/**
 * Completes a cutover that was interrupted after marking the import as over but before enabling
 * authentication. Returns false if the mark does not say that the import is over.
 */
async function finishEnding(
  { to, sections }: SessionParts,
  { owner }: Past,
  { isAuthEnabled }: Proof,
): Promise<boolean> {
  const mark = await Target.find(to, sections)
  if (mark?.isOver !== true || mark.owner !== owner) return false
  if (isAuthEnabled) await enableAuth(to)
  return true
}

function isCompaction(error: unknown): boolean {
  if (error instanceof CompactedError) return true
  return error instanceof CallError && error.message.includes('has been compacted')
}

const TRANSIENT: ReadonlySet<number> = new Set([
  ...[STATUS.UNAVAILABLE, STATUS.DEADLINE_EXCEEDED, STATUS.CANCELLED],
  // An operator can free space on a full target, and an expired login is renewed.
  ...[STATUS.RESOURCE_EXHAUSTED, STATUS.UNAUTHENTICATED],
])

function isTransient(error: unknown): boolean {
  if (error instanceof DialError || error instanceof MarkChangedError) return true
  if (!(error instanceof CallError)) return false
  return TRANSIENT.has(error.code) || error.message.includes('auth store is old')
}
