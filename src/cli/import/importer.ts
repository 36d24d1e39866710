/**
 * Keeps keys of one cluster as they are in another, until it is ended or told to cut over:
 *
 *   copy at one revision ─► follow the changes after it ─► in step ─► proof ─► leases ─► over
 *            ▲                        │ history is compacted
 *            └────────────────────────┘
 *
 * Whatever breaks, the next session goes on from the mark in the target.
 */

import { randomUUID } from 'node:crypto'
import { reasonOf } from '../../base/reason.ts'
import { STATUS } from '../../rpc/status.ts'
import { delay } from '../../server/turn.ts'
import { CallError } from '../../client/client-call.ts'
import { DialError } from '../../client/dial.ts'
import { beginImport, ImportOverError, type Past } from './beginning.ts'
import { Cluster } from './cluster.ts'
import type { ImportOptions, ImportParts, Proof, SessionParts } from './options.ts'
import { Session } from './session.ts'
import { CompactedError } from './source-watch.ts'
import { MarkChangedError, Target } from './target.ts'
import { enableAuth } from './users.ts'

const FIRST_PAUSE_MS = 200
const LONGEST_PAUSE_MS = 10_000

/**
 * Resolves when the import has cut over; with undefined when another process has done that. Rejects
 * with a sentence when it cannot begin or go on.
 */
export async function runImport(
  options: ImportOptions,
  parts: ImportParts,
): Promise<Proof | undefined> {
  const past = { owner: randomUUID(), hasBegun: false, isForgotten: false }
  let ending: Proof | undefined
  const onEnding = (proof: Proof): void => void (ending = proof)
  // The clients outlive a session: they remember which member has failed.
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
        parts.tell('the source has compacted what was still to come: comparing all keys')
        continue
      }
      if (past.hasBegun && error instanceof ImportOverError) return undefined
      if (!past.hasBegun || !isPassing(error)) throw error
      parts.metrics.countBreak()
      parts.tell(`interrupted: ${reasonOf(error)}; goes on from its mark`)
    } finally {
      await Promise.all([clusters.source.close(), clusters.to.close()])
    }
    const hasLasted = parts.nowMs() - startMs > LONGEST_PAUSE_MS
    pauseMs = hasLasted ? FIRST_PAUSE_MS : Math.min(pauseMs * 2, LONGEST_PAUSE_MS)
    await delay(pauseMs)
  }
}

/**
 * A connection may break when the mark says already that the import is over, and the target does not
 * ask for logins yet. False when the mark does not say so.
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

const PASSING: ReadonlySet<number> = new Set([
  ...[STATUS.UNAVAILABLE, STATUS.DEADLINE_EXCEEDED, STATUS.CANCELLED],
  // A full target can be given room, and a login that is too old is made anew.
  ...[STATUS.RESOURCE_EXHAUSTED, STATUS.UNAUTHENTICATED],
])

function isPassing(error: unknown): boolean {
  if (error instanceof DialError || error instanceof MarkChangedError) return true
  if (!(error instanceof CallError)) return false
  return PASSING.has(error.code) || error.message.includes('auth store is old')
}
