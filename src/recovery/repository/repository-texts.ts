/** Words the reasons for which a running member does not write to its repository. */

import type { ChosenState } from '../../backup/restore-note.ts'
import { unreachable } from '../../base/assert.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { OwnFacts } from '../ports.ts'
import type { RepositoryRefusal } from './repository-standing.ts'

/** The repository, as the server's flags name it. */
export interface RepositoryName {
  readonly location: string
  readonly s3Endpoint: string
}

const SIGNS = {
  empty: "no longer holds this cluster's backup",
  other: 'is not the place that this member has used',
  older: 'has gone back, and lacks files that this cluster has saved there',
  unshared: 'is not the place that this member shares with the others',
} as const

export function repositoryRefusalText(
  refusal: RepositoryRefusal,
  repository: RepositoryName,
  { clusterId, clientUrl, restoreFlags }: OwnFacts,
  newest?: ChosenState,
): string {
  const { location } = repository
  const claim = `run ${commandText('backup', repository, '--claim', '--endpoints', clientUrl)}`
  const ownRepository = 'give this cluster its own --backup-to'
  switch (refusal.kind) {
    case 'behind':
      return `${location} ${SIGNS[refusal.sign]}: check that it is mounted; if you have replaced it on purpose, ${claim}`
    case 'foreign':
      if (refusal.sign === 'owner')
        return `${location} belongs to cluster ${refusal.owner}: ${ownRepository}; if the other cluster is gone for good, ${claim}`
      return refusal.sign === 'writer'
        ? `another cluster or process was writing to ${location}: ${ownRepository}; or stop the other writer, and ${claim}`
        : `this member wrote to ${location} with another token and other addresses, so it may be a copy: ${ownRepository}; if it is the original, ${claim}`
    case 'superseded': {
      const other =
        refusal.owner === clusterId ? 'another copy of this cluster' : `cluster ${refusal.owner}`
      const flags = [...(newest === undefined ? [] : flagsFor(newest)), ...restoreFlags]
      return (
        `${other} owns ${location} with another version of this data, so this one is not served. To go on ` +
        `with the other's data, stop this cluster; if the other is gone, move the members' data ` +
        `aside, and run ${commandText('restore', repository, ...flags)}. To go on with this data ` +
        `instead, stop the other, and ${claim}. To run both, ${ownRepository}`
      )
    }
    default:
      return unreachable(refusal)
  }
}

/** An advised restore names its state, because one that must choose by itself may refuse. */
export function flagsFor({ timeline, revision, timeMs }: ChosenState): string[] {
  return [
    ...['--history', `${timeline}`],
    ...(revision === undefined ? [] : ['--rev', `${revision}`]),
    ...(timeMs === undefined ? [] : ['--at', new Date(timeMs).toISOString()]),
  ]
}

/** Returns the location in the form in which members record and compare it. */
export function locationKeyOf({ location }: Pick<RepositoryName, 'location'>): string {
  return location.replace(/(?<=.)\/+$/, '')
}

/** Returns a command on the repository, in quotes. */
export function commandText(
  command: 'backup' | 'restore',
  { location, s3Endpoint }: RepositoryName,
  ...flags: readonly string[]
): string {
  const endpoint = s3Endpoint === '' ? [] : ['--s3-endpoint', s3Endpoint]
  return `"${['quorate', command, location, ...endpoint, ...flags].map(shellWord).join(' ')}"`
}
