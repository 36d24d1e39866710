/** Shows a key's value and actions, and updates when others change it. */

import { useSignal, type Signal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { shown, type Bytes } from '../bytes.ts'
import { CopyButton } from '../ui/copy-button.tsx'
import { focused } from '../ui/focused.ts'
import { followKeys } from '../follow.ts'
import { deleteKey, readKey, type KeyValue } from '../key-value.ts'
import { Problem } from '../ui/problem.tsx'
import { linkTo } from '../route.ts'
import { IS_READ_ONLY } from '../shell-mode.ts'
import { t } from './texts.ts'
import { Editor } from './editor.tsx'
import { ValueView } from './value-view.tsx'

interface KeyViewProps {
  readonly name: Bytes
  /** Called when the user has changed the key. */
  readonly onChanged: (key: Bytes) => void
}

type Mode = 'look' | 'edit' | 'delete'

/** `undefined` while loading, `null` if the key does not exist. */
type Known = KeyValue | null | undefined

export function KeyView({ name, onChanged }: KeyViewProps): JSX.Element {
  const known = useSignal<Known>(undefined)
  const error = useSignal<unknown>(undefined)
  const notice = useSignal('')
  const mode = useSignal<Mode>('look')
  useFollowed(name, known, error)

  const tell = (text: string): void => {
    notice.value = text
    mode.value = 'look'
    onChanged(name)
  }
  const kv = known.value
  return (
    <article>
      <header class="title">
        <h1>{shown(name)}</h1>
        <CopyButton text={shown(name)} />
      </header>
      <Problem error={error.value} />
      {notice.value !== '' && (
        <p class="notice" role="status">
          {notice.value}
        </p>
      )}
      {kv === undefined && error.value === undefined && <p class="quiet">{t('loading')}</p>}
      {kv === null && <Missing name={name} />}
      {kv && (
        <>
          <Facts kv={kv} />
          {mode.value === 'edit' ? (
            <Editor
              current={kv}
              onSaved={(revision) => tell(t('saved', { revision: String(revision) }))}
              onOutdated={(current) => (known.value = current)}
              onCancel={() => (mode.value = 'look')}
            />
          ) : (
            <>
              <Actions name={name} mode={mode} />
              {mode.value === 'delete' && (
                <Deletion
                  kv={kv}
                  onDeleted={(revision) => tell(t('deleted', { revision: String(revision) }))}
                  onCancel={() => (mode.value = 'look')}
                />
              )}
              <ValueView value={kv.value} />
            </>
          )}
        </>
      )}
    </article>
  )
}

/** Reads the key, then watches it. */
function useFollowed(name: Bytes, known: Signal<Known>, error: Signal<unknown>): void {
  useEffect(
    () =>
      followKeys(name, false, {
        begin: async (abort) => {
          const { revision, found } = await readKey(name, abort)
          known.value = found ?? null
          error.value = undefined
          return revision + 1
        },
        onUpdate: ({ events }) => {
          const last = events.at(-1)
          if (last !== undefined) known.value = last.isDeletion ? null : last.now
        },
        onError: (thrown) => (error.value = thrown),
      }),
    [name],
  )
}

function Missing({ name }: { readonly name: Bytes }): JSX.Element {
  return (
    <div class="empty">
      <p>{t('noSuchKey')}</p>
      <p class="actions">
        <a class="button" href={linkTo('history', { key: shown(name) })}>
          {t('lastValues')}
        </a>
        {!IS_READ_ONLY && (
          <a class="button" href={linkTo('keys', { new: shown(name) })}>
            {t('createIt')}
          </a>
        )}
      </p>
    </div>
  )
}

function Facts({ kv }: { readonly kv: KeyValue }): JSX.Element {
  return (
    <p class="facts">
      <span>{t('revision', { revision: String(kv.modRevision) })}</span>
      <span>{t('version', { version: kv.version })}</span>
      <span>{t('created', { revision: String(kv.createRevision) })}</span>
      <span>{t('size', { bytes: kv.value.length })}</span>
      {kv.lease !== '' && <span>{t('leased', { lease: BigInt(kv.lease).toString(16) })}</span>}
    </p>
  )
}

function Actions({
  name,
  mode,
}: {
  readonly name: Bytes
  readonly mode: Signal<Mode>
}): JSX.Element {
  return (
    <p class="actions">
      {!IS_READ_ONLY && (
        <button type="button" class="primary" onClick={() => (mode.value = 'edit')}>
          {t('edit')}
        </button>
      )}
      <a class="button" href={linkTo('history', { key: shown(name) })}>
        {t('history')}
      </a>
      {!IS_READ_ONLY && (
        <button type="button" class="danger" onClick={() => (mode.value = 'delete')}>
          {t('delete')}
        </button>
      )}
    </p>
  )
}

interface DeletionProps {
  readonly kv: KeyValue
  readonly onDeleted: (revision: number) => void
  readonly onCancel: () => void
}

/** Deletes the key only if it is still the version on screen. */
function Deletion({ kv, onDeleted, onCancel }: DeletionProps): JSX.Element {
  const error = useSignal<unknown>(undefined)
  const remove = async (): Promise<void> => {
    const result = await deleteKey(kv.key, kv.modRevision)
    if (result.type === 'saved') onDeleted(result.revision)
    else error.value = t('changedMeanwhile', { revision: String(result.current?.modRevision ?? 0) })
  }
  return (
    <div class="card ask" role="alertdialog" aria-label={t('confirmDelete')}>
      <p>{t('confirmDelete')}</p>
      <Problem error={error.value} />
      <p class="actions">
        <button
          type="button"
          class="danger primary"
          ref={focused}
          onClick={() => {
            remove().catch((thrown: unknown) => (error.value = thrown))
          }}
        >
          {t('delete')}
        </button>
        <button type="button" onClick={onCancel}>
          {t('cancel')}
        </button>
      </p>
    </div>
  )
}
