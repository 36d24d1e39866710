/** Words the reasons for which a place does not restore by itself, each with the command that helps. */

import { unreachable } from '../../base/assert.ts'
import { REASONS } from '../../backup/chain/history-names.ts'
import { refusalText } from '../../backup/chain/plan-texts.ts'
import { timeText } from '../../backup/chain/position.ts'
import type { Disagreement } from '../../backup/chain/restore-plan.ts'
import type { NewestState, SavedState, Survey } from '../place/place-survey.ts'
import { commandText, type PlaceName } from '../place/place-texts.ts'
import type { Doubt } from './restore-choice.ts'

/** The remedies differ between a cluster that is gone and one that still runs. */
export interface Remedies {
  /** Advises how to get this history, or how to be rid of it. */
  readonly forHistory: (history: number) => string
  /** Advises how to get the chosen place's newest state, whatever the doubt. */
  readonly forDoubt: (history: number) => string
}

export interface RestoreRemedies extends Remedies {
  readonly toRestore: (history: number) => string
  readonly toCopy: (history: number) => string
}

/** `flags` are those that `quorate restore` needs for this member. */
export function restoreRemedies(place: PlaceName, flags: readonly string[]): RestoreRemedies {
  const restore = (history: number): string =>
    commandText('restore', place, '--history', `${history}`, ...flags)
  return {
    toRestore: (history) => `run ${restore(history)}`,
    toCopy: (history) =>
      `to replace that cluster, run ${restore(history)}, and add --copy to run beside it instead`,
    forHistory: (history) => `to restore it, run ${restore(history)}`,
    forDoubt: (history) => `if you want this state, run ${restore(history)}`,
  }
}

/** `own` is the history that the cluster continues. */
export function runningRemedies(place: PlaceName, own: number | undefined): Remedies {
  return {
    forHistory: (history) =>
      history === own
        ? 'this cluster continues it'
        : `if you do not need it, run ${commandText('backup', place, '--drop-history', `${history}`)}`,
    forDoubt: () => 'give all members one shared place, or move the leadership to each in turn',
  }
}

export function unusableText(
  place: PlaceName,
  { catalog }: Survey,
  state: Exclude<NewestState, SavedState>,
  remedies: Remedies,
): string {
  const { location } = place
  const list = commandText('backup', place, '--list')
  if (state.kind === 'none')
    return `${location} was used by a cluster, but no member has its backup`
  if (state.kind === 'overtaken') {
    const { history, clusterId } = state.plan
    return (
      `the newest history in ${location} is ${history}, of cluster ${clusterId}, which does not ` +
      `own the place; ${remedies.forHistory(history)}; ${list} shows the others`
    )
  }
  const { refusal } = state
  if (refusal.kind === 'disagreement') return disagreementText(location, refusal, remedies)
  if (refusal.kind !== 'several-clusters') return `${location}: ${refusalText(catalog, refusal)}`
  const choices = catalog.timelines
    .filter(({ closedBy }) => closedBy === undefined)
    .map(({ last }) => `Cluster ${last.clusterId}: ${remedies.forHistory(last.number)}`)
  return `${location} has the backups of several clusters. ${choices.join('. ')}`
}

export function doubtText(
  place: PlaceName,
  doubt: Doubt,
  history: number,
  remedies: Remedies,
): string {
  const { location } = place
  const advice = remedies.forDoubt(history)
  switch (doubt.kind) {
    case 'unlisted':
      return unlistedText(place, doubt.names)
    case 'lost':
      return `${location} may be stale, because the backups of ${doubt.names.join(', ')} went to a place that is empty now: check its mount; ${advice}`
    case 'succeeded':
      return `${location} may be stale, because the place of ${doubt.name} belongs to a later cluster: check its mount; ${advice}`
    case 'foreign':
      return `${location} may be stale, because the place of ${doubt.name} belongs to another cluster: check its mount; ${advice}`
    case 'later':
      return `${location} has the highest revision, but the place of ${doubt.name} has a later state; ${advice}`
    case 'newer-users':
      return `${location} has the highest revision, but the place of ${doubt.name} has newer users; ${advice}`
    case 'tie':
      return `${location} has the same revision as the place of ${doubt.name}, and nothing shows which has the newer users; ${advice}`
    default:
      return unreachable(doubt)
  }
}

/** Any other advice would make a second cluster beside these members. */
export function unlistedText({ location }: PlaceName, names: readonly string[]): string {
  const others = names.join(', ')
  return `${location} is the backup of a cluster that may still run on ${others}: add the others to --initial-cluster`
}

function disagreementText(
  location: string,
  { candidates }: Disagreement,
  remedies: Remedies,
): string {
  const choices = candidates.map(({ history, revision, timeMs, reason }) => {
    const since = reason === undefined ? '' : `, and began because ${REASONS[reason]}`
    const state = `ends at revision ${revision} on ${timeText(timeMs)}${since}`
    return `History ${history} ${state}; ${remedies.forHistory(history)}`
  })
  return `the histories in ${location} disagree on the newest state. ${choices.join('. ')}`
}
