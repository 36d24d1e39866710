/**
 * Edits a value in three steps: edit, review the diff, save. Saving succeeds only if nobody else
 * has changed the key; otherwise their change is shown next to the user's.
 */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useRef } from 'preact/hooks'
import { Difference } from '../difference.tsx'
import { focused } from '../ui/focused.ts'
import { saveKey, type KeyValue } from '../key-value.ts'
import { Problem } from '../ui/problem.tsx'
import { t } from './texts.ts'
import { jsonWarning, editable, fromEditor } from '../value-format.ts'

interface EditorProps {
  /** The latest version, which may change while the editor is open. */
  readonly current: KeyValue
  readonly onSaved: (revision: number) => void
  /** Called with the current version if someone else saved first. */
  readonly onOutdated: (current: KeyValue) => void
  readonly onCancel: () => void
}

export function Editor({ current, onSaved, onOutdated, onCancel }: EditorProps): JSX.Element {
  const base = useRef(current)
  const text = useSignal(editable(current.value))
  /** The revision that the diff was reviewed against. A later change forces a new review. */
  const reviewedRevision = useSignal(0)
  const error = useSignal<unknown>(undefined)
  if (text.value === undefined) {
    return (
      <p class="notice">
        {t('noText')}{' '}
        <button type="button" onClick={onCancel}>
          {t('cancel')}
        </button>
      </p>
    )
  }
  const before = base.current.value
  const after = fromEditor(text.value, before)
  const isOutdated = current.modRevision !== base.current.modRevision
  const isReviewed = reviewedRevision.value === current.modRevision
  const doubt = jsonWarning(text.value, before)

  const save = async (): Promise<void> => {
    const result = await saveKey(current.key, after, current.modRevision)
    if (result.type === 'saved') onSaved(result.revision)
    else if (result.current !== undefined) onOutdated(result.current)
    else error.value = t('deletedMeanwhile')
  }
  const submit = (event: Event): void => {
    event.preventDefault()
    if (!isReviewed) reviewedRevision.value = current.modRevision
    else save().catch((thrown: unknown) => (error.value = thrown))
  }
  const onKey = (event: KeyboardEvent): void => {
    if (event.key === 'Escape') onCancel()
    else if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) submit(event)
  }
  return (
    <form class="editor" onSubmit={submit} onKeyDown={onKey}>
      {isOutdated && (
        <div class="card warning" role="alert">
          <p>{t('changedMeanwhile', { revision: String(current.modRevision) })}</p>
          <Difference before={before} after={current.value} />
          <button type="button" onClick={onCancel}>
            {t('takeTheirs')}
          </button>
        </div>
      )}
      {isReviewed ? (
        <>
          {isOutdated && <p>{t('yourChange')}</p>}
          <Difference before={current.value} after={after} />
        </>
      ) : (
        <textarea
          aria-label={t('value')}
          spellcheck={false}
          ref={focused}
          value={text.value}
          rows={Math.min(30, Math.max(8, text.value.split('\n').length + 1))}
          onInput={(event) => (text.value = event.currentTarget.value)}
        />
      )}
      {doubt !== undefined && <p class="doubt">{t('noLongerJson', { problem: doubt })}</p>}
      <Problem error={error.value} />
      <p class="actions">
        {isReviewed ? (
          <>
            <button class="primary" ref={focused} disabled={after === current.value}>
              {isOutdated ? t('overwrite') : t('save')}
            </button>
            <button type="button" onClick={() => (reviewedRevision.value = 0)}>
              {t('back')}
            </button>
          </>
        ) : (
          <button class="primary">{t('review')}</button>
        )}
        <button type="button" onClick={onCancel}>
          {t('cancel')}
        </button>
      </p>
    </form>
  )
}
