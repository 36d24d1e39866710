/** Reads everything that the choice of a restore needs to know about one place. */

import type { BackupStore } from '../../backup/backup-store.ts'
import { headOf, historyIn, readCatalog, type Catalog } from '../../backup/chain/catalog.ts'
import { decodeLog, LogFormatError } from '../../backup/chain/log-format.ts'
import type { BrokenPlan, Refusal, RestorePlan } from '../../backup/chain/restore-plan.ts'
import { planRestore } from '../../backup/chain/restore-planner.ts'
import { readNotes, type MemberNote } from '../../backup/member-notes.ts'
import { ownersOf, readPlaceRecord, type PlaceRecord } from '../../backup/place-record.ts'
import { isNotFound } from '../../storage/failure.ts'

export interface Survey {
  readonly record: PlaceRecord | undefined
  readonly notes: readonly MemberNote[]
  readonly catalog: Catalog
  readonly newest: NewestState
}

export type NewestState =
  | { readonly kind: 'none' }
  | SavedState
  /** Only the operator can choose a state. */
  | { readonly kind: 'refused'; readonly refusal: Exclude<Refusal, BrokenPlan> }
  /** The newest history is that of a cluster from which the owner has claimed the place. */
  | { readonly kind: 'overtaken'; readonly plan: RestorePlan }

export interface SavedState {
  readonly kind: 'saved'
  readonly plan: RestorePlan
  /** Names a file that the plan needs, and that is missing or damaged. */
  readonly damage: string | undefined
  /** See `usersVersionOf`. Undefined if no log file states it. */
  readonly usersVersion: string | undefined
}

export async function surveyPlace(store: BackupStore): Promise<Survey> {
  const record = await readPlaceRecord(store)
  const catalog = await readCatalog(store)
  const notes = await readNotes(store, catalog.names)
  return { record, notes, catalog, newest: await newestState(store, record, catalog) }
}

async function newestState(
  store: BackupStore,
  record: PlaceRecord | undefined,
  catalog: Catalog,
): Promise<NewestState> {
  // An owner that has saved nothing yet was restored from the state of its predecessor.
  const saver = record && ownersOf(record).find((id) => headOf(catalog, id) !== undefined)
  const outcome = planRestore(catalog, { family: saver ?? record?.owner })
  if (outcome.kind === 'no-backups' || outcome.kind === 'unknown-cluster') return { kind: 'none' }
  if (outcome.kind !== 'plan' && outcome.kind !== 'broken')
    return { kind: 'refused', refusal: outcome }
  const plan = outcome.kind === 'broken' ? outcome.attempt : outcome
  if (saver !== undefined && plan.clusterId !== saver) return { kind: 'overtaken', plan }
  if (outcome.kind === 'plan') return withUsers(store, catalog, plan)
  const { kind, name } = outcome.obstacle
  const damage = `${store.locationOf(name)} ${kind === 'missing' ? 'is missing' : 'rejects the log'}`
  return { kind: 'saved', plan, damage, usersVersion: undefined }
}

/** Reading the last file also shows that this member may read what another one wrote. */
async function withUsers(
  store: BackupStore,
  catalog: Catalog,
  plan: RestorePlan,
): Promise<SavedState> {
  const state = { kind: 'saved', plan, damage: undefined, usersVersion: undefined } as const
  const name = plan.log?.at(-1) ?? historyIn(catalog, plan).log.at(-1)?.name
  if (name === undefined) return state
  try {
    const { usersVersion } = decodeLog(name, await store.read(name))
    return { ...state, usersVersion: usersVersion || undefined }
  } catch (error) {
    // A writer has merged the file since the listing.
    if (isNotFound(error)) return state
    if (!(error instanceof LogFormatError)) throw error
    return { ...state, damage: `${store.locationOf(name)} ${error.message}` }
  }
}
