/** The changes of a period, grouped by folder. Leased and busy keys are folded at the end. */

import { useSignal } from '@preact/signals'
import type { ComponentChildren, JSX } from 'preact'
import { CHANGES_LIMIT_MAX } from '../../changes-types.ts'
import type { ChangesResponse, FolderChanges, KeyChanges } from '../../changes-types.ts'
import { fromBase64, NO_BYTES, shown, toBase64, type Bytes } from '../bytes.ts'
import { now } from '../cluster-state.ts'
import { linkTo } from '../route.ts'
import { keyCount } from '../texts.ts'
import { agoText, clockText } from '../time-text.ts'
import { Loading } from '../ui/loading.tsx'
import { Problem } from '../ui/problem.tsx'
import { linkToPast } from '../undo/undo-button.tsx'
import { DeletionLine, folderName, KeyLine } from './change-line.tsx'
import { JointChanges } from './joint-changes.tsx'
import type { Period } from './period.tsx'
import { isLeasedFolder, useSummary } from './summary.ts'
import { t } from './texts.ts'

const FIRST_LIMIT = 50

interface GroupsProps {
  readonly prefix: Bytes
  readonly period: Period
}

export function ChangeGroups({ prefix, period }: GroupsProps): JSX.Element {
  const limit = useSignal(FIRST_LIMIT)
  const request = { prefix: toBase64(prefix), ...period.request, limit: limit.value }
  const { response, error } = useSummary(request)
  if (response === undefined) return error === undefined ? <Loading /> : <Problem error={error} />
  const { groups, busy, hasMoreGroups } = response
  const leased = groups.flatMap((one) => (one.type === 'folder' && isLeasedFolder(one) ? one : []))
  const more =
    limit.value < CHANGES_LIMIT_MAX ? (
      <button type="button" class="link" onClick={() => (limit.value = CHANGES_LIMIT_MAX)}>
        {t('showMore')}
      </button>
    ) : (
      t('narrowDown')
    )
  /** Only the group of the prefix itself grows in place. */
  const moreOf = (group: FolderChanges): ComponentChildren => {
    const folder = fromBase64(group.prefix)
    if (folder === prefix) return more
    return (
      <a href={linkTo('history', { folder: shown(folder), since: period.name })}>{t('showAll')}</a>
    )
  }
  return (
    <div class="stack">
      <Problem error={error} />
      <StartNote response={response} />
      {response.keyCount === 0 && (
        <NoChanges response={response} text={t('noneInPeriod')} prefix={prefix} />
      )}
      <JointChanges prefix={prefix} groups={groups} />
      {groups.map((group) =>
        group.type === 'deletion' ? (
          <ul key={group.revision} class="change-lines change-box">
            <DeletionLine deletion={group} />
          </ul>
        ) : (
          !isLeasedFolder(group) && <Folder key={group.prefix} group={group} more={moreOf(group)} />
        ),
      )}
      {leased
        .toSorted((a, b) => a.prefix.localeCompare(b.prefix))
        .map((group) => (
          <Folded
            key={group.prefix}
            title={<span class="code">{folderName(fromBase64(group.prefix))}</span>}
            note={t('leasedKeys', { count: group.keyCount })}
            isOpen={groups.length === 1}
          >
            <Keys changes={group} folder={fromBase64(group.prefix)} more={moreOf(group)} />
          </Folded>
        ))}
      {busy.keyCount > 0 && (
        <Folded
          title={t('busyKeys', { count: busy.keyCount })}
          note={t('changeCount', { count: busy.changeCount })}
          isOpen={groups.length === 0}
        >
          <Keys changes={busy} folder={NO_BYTES} more={more} />
        </Folded>
      )}
      {hasMoreGroups && (
        <p class="quiet">
          {t('olderFolders')} {more}
        </p>
      )}
    </div>
  )
}

interface NoChangesProps {
  readonly response: ChangesResponse
  readonly text: string
  readonly prefix?: Bytes
}

export function NoChanges({ response, text, prefix = NO_BYTES }: NoChangesProps): JSX.Element {
  const { latestTime } = response
  const folder = shown(prefix) || undefined
  return (
    <p class="quiet">
      {text}{' '}
      {latestTime !== null && (
        <a href={linkTo('history', { folder, since: 'all' })}>
          {t('latestChange', { ago: agoText(latestTime, now.value) })}
        </a>
      )}
    </p>
  )
}

function StartNote({ response }: { readonly response: ChangesResponse }): JSX.Element | null {
  const { start, startTime } = response
  if (start === 'exact') return null
  const text =
    start === 'compacted' && startTime !== null
      ? t('compactedAt', { time: clockText(startTime, now.peek(), true) })
      : t(`${start}Start`)
  return <p class={start === 'compacted' ? 'scope' : 'caution'}>{text}</p>
}

interface FolderProps {
  readonly group: FolderChanges
  readonly more: ComponentChildren
}

function Folder({ group, more }: FolderProps): JSX.Element {
  const prefix = fromBase64(group.prefix)
  // A prefix may end inside a name.
  const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1) as Bytes
  const rev = (group.keys[0]?.revision ?? 1) - 1
  return (
    <div class="change-box">
      <div class="change-heading">
        <h2 class={folder === '' ? undefined : 'code'}>{folderName(folder)}</h2>
        <span class="quiet">{keyCount(group.keyCount)}</span>
        <a href={linkToPast(folder, { rev })}>{t('asItWas')}</a>
      </div>
      <Keys changes={group} folder={folder} more={more} />
    </div>
  )
}

interface FoldedProps {
  readonly title: ComponentChildren
  readonly note: string
  /** Applies only at first, so that a later response does not undo the user's click. */
  readonly isOpen: boolean
  readonly children: ComponentChildren
}

function Folded({ title, note, isOpen, children }: FoldedProps): JSX.Element {
  const open = useSignal(isOpen)
  return (
    <details
      class="change-box"
      open={open.value}
      onToggle={(event) => (open.value = event.currentTarget.open)}
    >
      <summary class="change-heading">
        <strong>{title}</strong> <span class="quiet">{note}</span>
      </summary>
      {open.value && children}
    </details>
  )
}

interface KeysProps {
  readonly changes: KeyChanges
  readonly folder: Bytes
  readonly more: ComponentChildren
}

function Keys({ changes, folder, more }: KeysProps): JSX.Element {
  const count = changes.keyCount - changes.keys.length
  return (
    <>
      <ul class="change-lines">
        {changes.keys.map((change) => (
          <KeyLine key={change.key} change={change} folder={folder} />
        ))}
      </ul>
      {count > 0 && (
        <p class="change-more quiet">
          {t('andMore', { count })} · {more}
        </p>
      )}
    </>
  )
}
