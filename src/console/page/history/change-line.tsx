/** One line for a key's latest change, or for many keys that were deleted at once. */

import type { ComponentChildren, JSX } from 'preact'
import type { Deletion, KeyChange } from '../../changes-types.ts'
import type { Excerpt } from '../../revert-types.ts'
import { fromBase64, NO_BYTES, shown, type Bytes } from '../bytes.ts'
import { sizeText } from '../language.ts'
import { linkTo } from '../route.ts'
import { keyCount } from '../texts.ts'
import { KeyName } from '../ui/key-name.tsx'
import { Secret } from '../ui/secret.tsx'
import { Clock } from '../ui/time.tsx'
import { WriteMessage } from '../ui/write-message.tsx'
import { excerptText } from '../undo/excerpt-text.ts'
import { linkToPast, UndoButton } from '../undo/undo-button.tsx'
import { t } from './texts.ts'

const SHOWN_BYTES = 80
const QUOTA_PREFIX = 'quorate/quotas/'

interface KeyLineProps {
  readonly change: KeyChange
  /** The start of the key that the heading above already shows. */
  readonly folder?: Bytes
}

export function KeyLine({ change, folder = NO_BYTES }: KeyLineProps): JSX.Element {
  const { count, isLeased, revision } = change
  const key = fromBase64(change.key)
  const name = key.startsWith(QUOTA_PREFIX)
    ? t('quotaOf', { folder: shown(key.slice(QUOTA_PREFIX.length) as Bytes) })
    : shown((key.slice(folder.length) || key) as Bytes)
  return (
    <Line
      name={
        <a href={linkTo('history', { key: shown(key) })}>
          <KeyName text={name} />
        </a>
      }
      time={change.time}
      users={change.users}
      message={change.message}
      note={count > 1 ? t('times', { count }) : ''}
      action={!isLeased && <UndoButton name={key} revisions={[revision]} />}
    >
      <Values change={change} />
    </Line>
  )
}

export function DeletionLine({ deletion }: { readonly deletion: Deletion }): JSX.Element {
  const { keyCount: count, revision, isExpiry } = deletion
  const folder = fromBase64(deletion.prefix)
  return (
    <Line
      name={
        <a href={linkToPast(folder, { rev: revision - 1 })}>
          <KeyName text={folderName(folder)} />
        </a>
      }
      time={deletion.time}
      users={[deletion.user]}
      message={deletion.message}
      note=""
      action={!isExpiry && <UndoButton name={folder} isFolder revisions={[revision]} />}
    >
      <span class="kind deletedAt">{t(isExpiry ? 'keysExpired' : 'keysDeleted', { count })}</span>
    </Line>
  )
}

export function folderName(folder: Bytes): string {
  if (folder.startsWith(QUOTA_PREFIX)) return t('quotas')
  return folder === '' ? t('topLevel') : shown(folder)
}

interface LineProps {
  readonly name: ComponentChildren
  readonly time: number | null
  readonly users: readonly string[]
  readonly message: string
  readonly note: string
  readonly action: ComponentChildren
  readonly children: ComponentChildren
}

function Line({ name, time, users, message, note, action, children }: LineProps): JSX.Element {
  return (
    <li class="change-line">
      <span class="change-name code">{name}</span>
      <span class="change-values">{children}</span>
      <span class="change-origin quiet">
        <Clock time={time} withSeconds />
        <span class="change-user" title={users.join(', ')}>
          {users.join(', ')}
        </span>
        <span class="change-count">{note}</span>
      </span>
      <span class="change-action">{action}</span>
      <WriteMessage text={message} />
    </li>
  )
}

function Values({ change }: { readonly change: KeyChange }): JSX.Element {
  const { before, after, version, isExpiry, skipsStart } = change
  const isQuota = fromBase64(change.key).startsWith(QUOTA_PREFIX)
  const text = (excerpt: Excerpt): string =>
    (isQuota && quotaText(excerpt)) ||
    `${skipsStart ? '…' : ''}${excerptText(excerpt, SHOWN_BYTES)}`
  const kind = version === 0 ? 'deletedAt' : version === 1 ? 'createdAt' : 'changedAt'
  const isUpdate = before !== null && after !== null
  return (
    <>
      {!isUpdate && <span class={`kind ${kind}`}>{t(isExpiry ? 'expired' : kind)}</span>}
      <Secret name={fromBase64(change.key)} hasSecret={before?.hasSecret ?? after?.hasSecret}>
        {before !== null && <del class="code">{text(before)}</del>}
        {isUpdate && <span class="quiet">→</span>}
        {after !== null && <ins class="code">{text(after)}</ins>}
      </Secret>
    </>
  )
}

/**
 * Returns the limits of a quota, such as `100 keys, 5.0 MB`, or undefined if the value is no quota.
 */
function quotaText({ value }: Excerpt): string | undefined {
  try {
    const limits = Object.entries(JSON.parse(fromBase64(value)) as object)
    const texts = limits.map(([unit, limit]: [string, unknown]) => {
      if (typeof limit !== 'number') return undefined
      return unit === 'keys' ? keyCount(limit) : unit === 'bytes' ? sizeText(limit) : undefined
    })
    return texts.includes(undefined) ? undefined : texts.join(', ')
  } catch {
    return undefined
  }
}
