/** The form that moves a file's keys into another folder. It loads with `files.ts`. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { folderOf, shown } from '../bytes.ts'
import { Problem } from '../ui/problem.tsx'
import type { PlacementProps } from '../undo/revert-target.ts'
import { t } from '../undo/texts.ts'
import { openTarget, openUndo } from '../undo/undo-button.tsx'
import { importText } from './import-texts.ts'
import { useTask } from './task.ts'

export function ImportFolders({ target, placement, onEdited }: PlacementProps): JSX.Element {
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
      {importText(`${name}Folder`)}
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
          {importText('preview')}
        </button>
      </form>
      <Problem error={error} />
    </>
  )
}
