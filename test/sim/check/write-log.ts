/**
 * The write log of a history: the changes of each revision, from witnesses that report all of them.
 * In the simulator, these are the members' own logs. On real processes, the recorder opens one or
 * more unfiltered watches of all keys at revision 1, and resumes each on another member when it
 * breaks.
 */

import {
  isEverything,
  type History,
  type KvEvent,
  type RevisionChanges,
  type Watch,
} from './history.ts'

/** Returns whether the watch receives every change while it is open. */
export function isOfEverything({ request }: Watch): boolean {
  return isEverything(request) && !request.noPut && !request.noDelete
}

export interface ObservedRevision extends RevisionChanges {
  /** False if more events may have been in flight when the watch broke. */
  readonly isWhole: boolean
}

/** Groups a watch's events by revision, with each key once. Returns only the wanted revisions. */
export function toldRevisions(
  { responses }: Watch,
  isWanted: (revision: number) => boolean = () => true,
): ObservedRevision[] {
  const byRevision = new Map<number, KvEvent[]>()
  for (const { events = [] } of responses) {
    for (const event of events) {
      const { modRevision, key } = event.kv
      if (!isWanted(modRevision)) continue
      const told = byRevision.get(modRevision)
      if (told === undefined) byRevision.set(modRevision, [event])
      else if (!told.some(({ kv }) => kv.key === key)) told.push(event)
    }
  }
  const cut = cutRevision(responses)
  return [...byRevision].map(([revision, events]) => ({
    revision,
    events,
    isWhole: revision !== cut,
  }))
}

/** Returns the revision whose last fragment never arrived. */
function cutRevision(responses: Watch['responses']): number | undefined {
  const last = responses.findLast(({ type }) => type === 'events')
  return last?.fragment ? last.events?.at(-1)?.kv.modRevision : undefined
}

/** Describes the revisions up to `last` that have no witness, if there are any. */
export function missingFromWriteLog(history: History, last: number): string | undefined {
  const isTold = new Uint8Array(last + 1)
  for (const { changes } of history.logs) for (const { revision } of changes) isTold[revision] = 1
  for (const watch of history.watches) {
    if (!isOfEverything(watch)) continue
    for (const { revision, isWhole } of toldRevisions(watch)) if (isWhole) isTold[revision] = 1
  }
  const missing: number[] = []
  for (let revision = 2; revision <= last; revision++) {
    if (isTold[revision] === 0) missing.push(revision)
  }
  if (missing.length === 0) return undefined
  const some = missing.slice(0, 5).join(', ')
  return `the write log lacks ${missing.length} revisions: ${some}${missing.length > 5 ? ', …' : ''}`
}
