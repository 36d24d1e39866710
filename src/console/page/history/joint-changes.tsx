/**
 * Lists the latest revisions that changed several keys, as `quorate apply` does, with one Undo
 * each.
 */

import type { JSX } from 'preact'
import type { ChangesResponse, KeyChange } from '../../changes-types.ts'
import { fromBase64, shown, type Bytes } from '../bytes.ts'
import { member } from '../cluster-state.ts'
import { Clock } from '../ui/time.tsx'
import { WriteMessage } from '../ui/write-message.tsx'
import { UndoButton } from '../undo/undo-button.tsx'
import { t } from './texts.ts'

const REVISIONS_SHOWN = 3
const KEYS_SHOWN = 3

interface JointProps {
  readonly prefix: Bytes
  readonly groups: ChangesResponse['groups']
}

export function JointChanges({ prefix, groups }: JointProps): JSX.Element | null {
  const oldest = member.value?.oldest?.revision ?? 0
  const joint = [...byRevision(groups)]
    // A revision can be undone only while the one before it is kept.
    .filter(([revision, changes]) => changes.length > 1 && revision > oldest)
    .sort(([a], [b]) => b - a)
    .slice(0, REVISIONS_SHOWN)
  if (joint.length === 0) return null
  return (
    <ul class="change-box">
      {joint.map(([revision, changes]) => (
        <li key={revision} class="joint-change">
          <strong>{t('changedTogether')}</strong>
          <span class="code">{namesOf(changes, prefix)}</span>
          <span class="quiet">
            <Clock time={changes[0]?.time ?? null} withSeconds /> {changes[0]?.user}
          </span>
          <UndoButton name={prefix} isFolder revisions={[revision]} label="undoTogether" />
          <WriteMessage text={changes[0]?.message} />
        </li>
      ))}
    </ul>
  )
}

function byRevision(groups: ChangesResponse['groups']): Map<number, KeyChange[]> {
  const revisions = new Map<number, KeyChange[]>()
  for (const change of groups.flatMap((group) => (group.type === 'folder' ? group.keys : []))) {
    if (change.isLeased) continue
    if (!revisions.has(change.revision)) revisions.set(change.revision, [])
    revisions.get(change.revision)?.push(change)
  }
  return revisions
}

/** Gives no count, because a group lists only its newest keys. The preview has the exact one. */
function namesOf(changes: readonly KeyChange[], prefix: Bytes): string {
  const start = prefix.lastIndexOf('/') + 1
  const names = changes
    .slice(0, KEYS_SHOWN)
    .map(({ key }) => shown(fromBase64(key).slice(start) as Bytes))
  return names.join(', ') + (changes.length > KEYS_SHOWN ? ', …' : '')
}
