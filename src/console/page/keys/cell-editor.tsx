/**
 * Edits a short one-line value in its table cell. It shares its draft with the full editor, which
 * takes over if someone else changes the key.
 */

import { signal, useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type { KeyDetails } from '../../api-types.ts'
import { fromText, NO_BYTES, shown, toText, type Bytes } from '../bytes.ts'
import { saveKey } from '../guarded-write.ts'
import { focused } from '../ui/focused.ts'
import { Problem } from '../ui/problem.tsx'
import { maskedText } from '../ui/secret.tsx'
import { WriteWarning } from '../ui/write-warning.tsx'
import { editorLink } from './address.ts'
import { drafts, dropSaved, StorageWarning, updateDraft } from './drafts.tsx'
import { excerptOf } from './excerpt.ts'
import type { Row } from './listing.ts'
import { syntaxProblem } from './syntax.ts'
import { t } from './texts.ts'
import { announce, lastChange, useWrite } from './writes.ts'

interface CellEditorProps {
  readonly name: Bytes
  /** The latest version, which may change while the field is open. */
  readonly details: KeyDetails
  readonly isDeleted: boolean
  readonly onClose: (hasFocus: boolean) => void
}

/** The key whose cell is open. Its table must stay, even if no keys are left. */
export const editedCell = signal<Bytes | undefined>(undefined)

/**
 * Returns the rows, with the open cell's row even if its key is gone. Otherwise the field would
 * vanish, and the next letters that the user types would run as shortcuts.
 */
export function useKeptRows(rows: readonly Row[]): readonly Row[] {
  const previous = useRef(rows)
  useEffect(() => () => (editedCell.value = undefined), [])
  const isEdited = ({ key }: Row): boolean => key === editedCell.value
  const at = previous.current.findIndex(isEdited)
  const kept = rows.some(isEdited) ? undefined : previous.current[at]
  return (previous.current = kept === undefined ? rows : rows.toSpliced(at, 0, kept))
}

/** Whether the value and its draft can be edited in a one-line field without losing a byte. */
export function fitsInCell(name: Bytes, details: KeyDetails): boolean {
  const draft = drafts.find('edit', name)
  return excerptOf(details).line !== undefined && !/[\r\n]/.test(draft?.text ?? '')
}

export function CellEditor({ name, details, isDeleted, onClose }: CellEditorProps): JSX.Element {
  const { line, text: theirs } = excerptOf(details)
  const { revision, isLeased } = details
  const draft = drafts.find('edit', name)
  const base = useRef(draft?.base ?? { value: line ?? NO_BYTES, revision, isLeased }).current
  const original = toText(base.value) ?? ''
  const text = draft?.text ?? original
  const write = useWrite()
  const isOutdated = (isDeleted || line !== base.value) && !write.isBusy
  const doubt = syntaxProblem(name, text, base.value)
  /** Enter saves broken JSON only the second time, because a fast typist misses the warning. */
  const isWarned = useSignal(false)

  const save = async (): Promise<void> => {
    const result = await saveKey(name, fromText(text), revision)
    if (result.type === 'changed') {
      lastChange.value = { name }
      if (result.current?.value === base.value) throw new Error(t('rewritten'))
      return
    }
    dropSaved(draft)
    announce(t('saved', { key: shown(name) }), name, isLeased ? [] : [result.revision])
    onClose(true)
  }
  const submit = (event: Event): void => {
    event.preventDefault()
    if (draft === undefined) onClose(true)
    else if (doubt && !isWarned.value) isWarned.value = true
    else if (!isOutdated) write.run(save)
  }
  const onKey = (event: KeyboardEvent): void => {
    if (event.key !== 'Escape' || event.isComposing) return
    event.preventDefault()
    onClose(true)
  }
  const discard = (): void => {
    drafts.remove('edit', name)
    onClose(true)
  }
  return (
    <form class="cell-editor" onSubmit={submit} onKeyDown={onKey}>
      <div class="actions">
        <input
          ref={focused}
          aria-label={t('valueOf', { key: shown(name) })}
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          readOnly={write.isBusy}
          value={text}
          onInput={({ currentTarget: { value } }) => {
            isWarned.value = false
            updateDraft({ type: 'edit', key: name, text: value, base }, value !== original)
          }}
        />
        <button class="primary" disabled={write.isBlocked || isOutdated}>
          {t(write.isBusy ? 'saving' : doubt && isWarned.value ? 'saveAnyway' : 'save')}
        </button>
        <button type="button" onClick={discard}>
          {t(draft ? 'discard' : 'cancel')}
        </button>
      </div>
      {isOutdated && (
        <p class="caution" role="alert">
          {t(isDeleted ? 'deletedMeanwhile' : 'changedTo')}{' '}
          {!isDeleted && <code>{maskedText(name, theirs.slice(0, 80), details.hasSecret)}</code>}{' '}
          <a href={editorLink(name)}>{t(isDeleted ? 'continueEditing' : 'compare')}</a>
        </p>
      )}
      {doubt && (
        <p class="doubt">{t('broken', { syntax: t(doubt.syntax), problem: doubt.problem })}</p>
      )}
      <WriteWarning />
      <StorageWarning draft={draft} />
      <Problem error={write.error} />
    </form>
  )
}
