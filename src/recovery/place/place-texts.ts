/** Words the reasons for which a running member does not write to its place. */

import { unreachable } from '../../base/assert.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { PlaceRefusal } from './place-standing.ts'

/** The place, as the server's flags name it. */
export interface PlaceName {
  readonly location: string
  readonly s3Endpoint: string
}

export function placeRefusalText(
  refusal: PlaceRefusal,
  place: PlaceName,
  clientUrl: string,
): string {
  const { location } = place
  const claim = `run ${commandText('backup', place, '--claim', '--endpoints', clientUrl)}`
  const orMove = `if you have replaced it on purpose, ${claim}`
  switch (refusal.kind) {
    case 'emptied':
      return `${location} no longer holds this cluster's backup: check that it is mounted; ${orMove}`
    case 'different':
      return `${location} is not the place that this member has used: check its mount; ${orMove}`
    case 'apart':
      return (
        `${location} is not the place that this member shares with ${refusal.sharers.join(', ')}: ` +
        `check that it is mounted; if this member is to have a place of its own, ${claim}`
      )
    case 'foreign':
      return (
        `${location} belongs to cluster ${refusal.owner}: give this cluster its own --backup-to; ` +
        `if the other cluster is gone for good, ${claim}`
      )
    case 'replaced':
      return (
        `cluster ${refusal.owner} has taken ${location} over from this one: stop one of the two; ` +
        `to go on with this one, ${claim}`
      )
    case 'contested':
      return (
        `another cluster or process was writing to ${location}: give this cluster its own ` +
        `--backup-to; or stop the other writer, and ${claim}`
      )
    case 'copied':
      return (
        `this member wrote to ${location} with another token and other addresses, so it may be a ` +
        `copy: give this cluster its own --backup-to; if it is the original, ${claim}`
      )
    default:
      return unreachable(refusal)
  }
}

/** Returns a command on the place, in quotes. */
export function commandText(
  command: 'backup' | 'restore',
  { location, s3Endpoint }: PlaceName,
  ...flags: readonly string[]
): string {
  const endpoint = s3Endpoint === '' ? [] : ['--s3-endpoint', s3Endpoint]
  return `"${['quorate', command, location, ...endpoint, ...flags].map(shellWord).join(' ')}"`
}
