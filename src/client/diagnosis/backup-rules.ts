/** The rules about settings of --backup-to that work today, and may fail on the day of a loss. */

import type { ClusterFacts } from './facts.ts'
import { listed, serverName, warning, type Verdict } from './verdict.ts'

export function backupSettings(facts: ClusterFacts): Verdict[] {
  const namesWith = (risk: 'hasOwnPlace' | 'needsSameUrls'): string[] =>
    facts.servers
      .filter(({ metrics }) => metrics.ok && metrics.value[risk] === true)
      .map((server) => serverName(facts, server))
  const verdicts: Verdict[] = []
  const apart = namesWith('hasOwnPlace')
  if (apart.length > 0) {
    verdicts.push(
      warning(
        `The members do not share one backup place: no other member uses that of ${listed(apart)}.`,
        'Each place has only the revisions from the time when its member led, and a restore needs them ' +
          'all. Give all members one shared folder or bucket.',
      ),
    )
  }
  if (namesWith('needsSameUrls').length > 0) {
    verdicts.push(
      warning(
        'With the default --initial-cluster-token, --restore-if-empty works only at the same peer URLs.',
        'Give all members a token that names this cluster, and restart them one at a time.',
      ),
    )
  }
  return verdicts
}
