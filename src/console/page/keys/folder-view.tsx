/** Shows a folder: all keys with a common prefix. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import type { FolderResponse } from '../../api-types.ts'
import { endOfPrefix, shown, toBase64, type Bytes } from '../bytes.ts'
import { Changes } from '../changes.tsx'
import { focused } from '../ui/focused.ts'
import { useLoaded } from '../loaded.ts'
import { Problem } from '../ui/problem.tsx'
import { linkTo } from '../route.ts'
import { ask } from '../server.ts'
import { IS_READ_ONLY } from '../shell-mode.ts'
import { keyCount } from '../texts.ts'
import { t } from './texts.ts'
import { Transfer } from './transfer.tsx'

/** The number of recent changes to show. */
const CHANGES = 10

interface FolderViewProps {
  readonly folder: Bytes
  readonly onChanged: (folder: Bytes) => void
}

export function FolderView({ folder, onChanged }: FolderViewProps): JSX.Element {
  const count = useSignal<number | undefined>(undefined)
  const isDeleting = useSignal(false)
  const notice = useSignal('')
  const error = useSignal<unknown>(undefined)
  const load = async (): Promise<void> => {
    const request = { prefix: toBase64(folder), limit: 1 }
    count.value = (await ask<FolderResponse>('api/folder', request)).count
  }
  const onError = (thrown: unknown): void => void (error.value = thrown)
  useLoaded(load, error, [])

  const remove = async (): Promise<void> => {
    const range = { key: toBase64(folder), range_end: toBase64(endOfPrefix(folder)) }
    const response = await ask<{ deleted?: string }>('v3/kv/deleterange', range)
    notice.value = t('deletedKeys', { count: Number(response.deleted ?? 0) })
    isDeleting.value = false
    onChanged(folder)
    await load()
  }
  const name = shown(folder)
  return (
    <article>
      <header class="title">
        <h1>{name}</h1>
      </header>
      <Problem error={error.value} />
      {notice.value !== '' && (
        <p class="notice" role="status">
          {notice.value}
        </p>
      )}
      <p class="facts">
        <span>{count.value === undefined ? t('loading') : keyCount(count.value)}</span>
      </p>
      <p class="actions">
        {!IS_READ_ONLY && (
          <a class="button" href={linkTo('keys', { new: name })}>
            {t('newHere')}
          </a>
        )}
        <a class="button" href={linkTo('history', { folder: name })}>
          {t('history')}
        </a>
        <a class="button" href={linkTo('live', { folder: name })}>
          {t('live')}
        </a>
        {!IS_READ_ONLY && (
          <button
            type="button"
            class="danger"
            disabled={count.value === 0}
            onClick={() => (isDeleting.value = true)}
          >
            {t('deleteFolder')}
          </button>
        )}
      </p>
      <Transfer
        folder={folder}
        count={count.value ?? 0}
        onImported={(told) => {
          notice.value = told
          onChanged(folder)
          load().catch(onError)
        }}
      />
      {isDeleting.value && (
        <Confirmation
          name={name}
          count={count.value ?? 0}
          onConfirmed={() => void remove().catch(onError)}
          onCancel={() => (isDeleting.value = false)}
        />
      )}
      <Changes key={notice.value} name={folder} isFolder first={CHANGES} />
    </article>
  )
}

interface ConfirmationProps {
  readonly name: string
  readonly count: number
  readonly onConfirmed: () => void
  readonly onCancel: () => void
}

/** Makes the user type the folder's name, so that one click cannot delete many keys. */
function Confirmation({ name, count, onConfirmed, onCancel }: ConfirmationProps): JSX.Element {
  const typed = useSignal('')
  return (
    <form
      class="card ask"
      onSubmit={(event) => {
        event.preventDefault()
        if (typed.value === name) onConfirmed()
      }}
    >
      <label>
        {t('confirmDeleteFolder', { count })}
        <input
          ref={focused}
          autocomplete="off"
          spellcheck={false}
          placeholder={name}
          value={typed.value}
          onInput={(event) => (typed.value = event.currentTarget.value)}
        />
      </label>
      <p class="actions">
        <button class="danger primary" disabled={typed.value !== name}>
          {t('delete')}
        </button>
        <button type="button" onClick={onCancel}>
          {t('cancel')}
        </button>
      </p>
    </form>
  )
}
