/** The changes below a prefix in a period, or every change of one key. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { fromShown } from '../bytes.ts'
import { Changes } from '../changes.tsx'
import { mayReadPrefix } from '../own-permissions.ts'
import { goTo, linkTo, parameter } from '../route.ts'
import { Page } from '../ui/page.tsx'
import { ScopeNote } from '../ui/scope-note.tsx'
import { LargeWrites } from '../undo/large-writes.tsx'
import { ChangeGroups } from './change-groups.tsx'
import { PeriodChoice, periodOf } from './period.tsx'
import { t } from './texts.ts'
import { UndoReach } from './undo-reach.tsx'

export function HistoryPage(): JSX.Element {
  const key = parameter('key')
  return key === undefined ? <FolderHistory /> : <KeyHistory key={key} name={key} />
}

function FolderHistory(): JSX.Element {
  const folder = parameter('folder') || undefined
  const prefix = fromShown(folder ?? '')
  // A link to one folder's history should not end at an empty list.
  const period = periodOf(parameter('since') ?? (folder === undefined ? '10m' : 'all'))
  const submit = (event: SubmitEvent & { readonly currentTarget: HTMLFormElement }): void => {
    event.preventDefault()
    const typed = event.currentTarget.querySelector('input')?.value
    goTo('history', { folder: typed || undefined, since: period.name })
  }
  return (
    <Page title={t('history')} controls={<UndoReach />}>
      <div class="change-filters">
        <PeriodChoice period={period} folder={folder} />
        <form onSubmit={submit}>
          <PrefixField folder={folder ?? ''} />
          <button>{t('show')}</button>
        </form>
      </div>
      {!mayReadPrefix(prefix) && <ScopeNote />}
      <LargeWrites prefix={prefix} />
      <ChangeGroups key={`${period.name} ${folder}`} prefix={prefix} period={period} />
    </Page>
  )
}

function PrefixField({ folder }: { readonly folder: string }): JSX.Element {
  const typed = useSignal(folder)
  useEffect(() => void (typed.value = folder), [folder])
  return (
    <input
      class="code"
      aria-label={t('prefix')}
      placeholder={t('prefix')}
      value={typed.value}
      spellcheck={false}
      autocomplete="off"
      onInput={(event) => (typed.value = event.currentTarget.value)}
    />
  )
}

function KeyHistory({ name }: { readonly name: string }): JSX.Element {
  const folder = name.slice(0, name.lastIndexOf('/') + 1) || undefined
  const controls = (
    <div class="actions">
      <a class="button" href={linkTo('history', { folder, since: 'all' })}>
        {t('folderHistory')}
      </a>
      <a class="button" href={linkTo('keys', { key: name })}>
        {t('openIt')}
      </a>
    </div>
  )
  return (
    <Page title={t('historyOf', { name })} controls={controls}>
      <Changes name={fromShown(name)} />
    </Page>
  )
}
