/** The choices of an import: its folders, and pruning. Each opens the dialog with a new preview. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { folderOf, shown } from '../bytes.ts'
import { useTask } from '../keys/task.ts'
import { Problem } from '../ui/problem.tsx'
import type { Apply, Placement } from './revert-target.ts'
import { t } from './texts.ts'
import { openTarget, openUndo } from './undo-button.tsx'

interface OptionsProps {
  readonly target: Apply
  /** Reports whether the fields name other folders than the preview has. */
  readonly onEdited: (isEdited: boolean) => void
}

export function ApplyOptions({ target, onEdited }: OptionsProps): JSX.Element {
  const { entries, surplus, source, placement, notes = [] } = target
  const kept = entries.filter(({ value }) => value !== undefined)
  const prunes = kept.length < entries.length
  const toggle = (): void => {
    const deleted = prunes ? [] : surplus.map((key) => ({ key, value: undefined }))
    const all = [...kept, ...deleted].sort((a, b) => (a.key < b.key ? -1 : 1))
    openUndo({ ...target, entries: all, again: undefined })
  }
  return (
    <>
      {placement && <Folders target={target} placement={placement} onEdited={onEdited} />}
      {notes.map((note) => (
        <p key={note} class="caution">
          {note}
        </p>
      ))}
      {surplus.length > 0 && (
        <label class="check">
          <input type="checkbox" checked={prunes} onChange={toggle} />
          {t('prune', { count: surplus.length, source })}
        </label>
      )}
    </>
  )
}

function Folders(props: OptionsProps & { readonly placement: Placement }): JSX.Element {
  const { target, placement, onEdited } = props
  const first = { from: placement.from && shown(placement.from), into: shown(target.name) }
  const typed = useSignal(first)
  const { isBusy, error, start } = useTask()
  const isEdited = (): boolean => typed.value.from !== first.from || typed.value.into !== first.into
  const submit = (event: Event): void => {
    event.preventDefault()
    const { from, into } = typed.value
    start(async () => {
      const moved = await placement.move(folderOf(into), from === undefined ? from : folderOf(from))
      if (openTarget.value === target) openUndo(moved)
    })
  }
  const field = (name: 'from' | 'into'): JSX.Element => (
    <label>
      {t(`${name}Folder`)}
      <input
        class="code"
        spellcheck={false}
        autocomplete="off"
        autocapitalize="off"
        placeholder={t('allKeys')}
        value={typed.value[name]}
        onInput={(event) => {
          typed.value = { ...typed.value, [name]: event.currentTarget.value }
          onEdited(isEdited())
        }}
      />
    </label>
  )
  return (
    <>
      <form class="choice" onSubmit={submit}>
        {first.from !== undefined && field('from')}
        {field('into')}
        <button disabled={!isEdited()} aria-busy={isBusy}>
          {t('preview')}
        </button>
      </form>
      <Problem error={error} />
    </>
  )
}
