/** The few latest changes, for the overview. */

import type { JSX } from 'preact'
import type { ChangesResponse, Deletion, KeyChange } from '../../changes-types.ts'
import { linkTo } from '../route.ts'
import { Loading } from '../ui/loading.tsx'
import { Problem } from '../ui/problem.tsx'
import { DeletionLine, KeyLine } from './change-line.tsx'
import { NoChanges } from './change-groups.tsx'
import { isLeasedFolder, useSummary } from './summary.ts'
import { t } from './texts.ts'

const HOUR_MS = 3_600_000
const LINES = 7
/** Leaves room for other folders. */
const LINES_PER_FOLDER = 3
/** Some of the groups are left out, because their keys have leases. */
const GROUPS = 20

export function RecentChanges(): JSX.Element {
  const { response, error } = useSummary({ prefix: '', withinMs: HOUR_MS, limit: GROUPS })
  if (response === undefined) return error === undefined ? <Loading /> : <Problem error={error} />
  if (response.keyCount === 0) {
    const text = t(response.start === 'compacted' ? 'compactedStart' : 'noneInHour')
    return <NoChanges response={response} text={text} />
  }
  const lines = linesOf(response)
  const shownCount = lines.reduce((sum, line) => sum + ('key' in line ? 1 : line.keyCount), 0)
  const count = response.keyCount - shownCount
  return (
    <>
      <ul class="change-lines change-box">
        {lines.map((line) =>
          'key' in line ? (
            <KeyLine key={line.key} change={line} />
          ) : (
            <DeletionLine key={line.revision} deletion={line} />
          ),
        )}
      </ul>
      {count > 0 && (
        <p>
          <a href={linkTo('history', { since: '1h' })}>{t('moreInHour', { count })}</a>
        </p>
      )}
    </>
  )
}

/** Leased and busy keys appear only if nothing else changed. */
function linesOf({ groups, busy }: ChangesResponse): (KeyChange | Deletion)[] {
  const calm = groups.filter((group) => group.type === 'deletion' || !isLeasedFolder(group))
  const lines = (calm.length > 0 ? calm : groups).flatMap<KeyChange | Deletion>((group) =>
    group.type === 'deletion' ? group : group.keys.slice(0, LINES_PER_FOLDER),
  )
  return [...lines, ...(calm.length > 0 ? [] : busy.keys.slice(0, LINES_PER_FOLDER))]
    .toSorted((a, b) => b.revision - a.revision)
    .slice(0, LINES)
}
