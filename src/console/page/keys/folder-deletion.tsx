/** Deletes a folder. The user must type its name, so that one click cannot delete many keys. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import type { DeletionResponse } from '../../api-types.ts'
import { shown, type Bytes } from '../bytes.ts'
import { deleteFolder } from '../key-value.ts'
import { useLoaded } from '../loaded.ts'
import { Dialog } from '../ui/dialog.tsx'
import { Problem } from '../ui/problem.tsx'
import { MessageField } from '../ui/write-message.tsx'
import { WriteWarning } from '../ui/write-warning.tsx'
import { askDeletion, DeletionWarning } from './deletion-warning.tsx'
import { t } from './texts.ts'
import { announce, useWrite } from './writes.ts'

interface FolderDeletionProps {
  readonly folder: Bytes
  readonly count: number
}

export function FolderDeletion(props: FolderDeletionProps): JSX.Element {
  const isAsking = useSignal(false)
  return (
    <>
      <button type="button" class="danger" onClick={() => (isAsking.value = true)}>
        {t('deleteFolder')}
      </button>
      {isAsking.value && <Question {...props} onClose={() => (isAsking.value = false)} />}
    </>
  )
}

function Question(props: FolderDeletionProps & { readonly onClose: () => void }): JSX.Element {
  const { folder, count, onClose } = props
  const name = shown(folder)
  const typed = useSignal('')
  const message = useSignal('')
  const write = useWrite()
  const effects = useSignal<DeletionResponse | undefined>(undefined)
  const error = useSignal<unknown>(undefined)
  useLoaded(async () => void (effects.value = await askDeletion(folder, true)), error, [])
  const isConfirmed = typed.value === name && effects.value !== undefined
  const remove = async (): Promise<void> => {
    const { deleted, revision } = await deleteFolder(folder, message.value)
    onClose()
    // A deletion of nothing has no revision of its own: Undo would take back someone else's.
    if (deleted === 0) return
    const canUndo = deleted > (effects.value?.leasedCount ?? 0)
    announce(t('deletedKeys', { count: deleted }), folder, canUndo ? [revision] : [], true)
  }
  const submit = (event: Event): void => {
    event.preventDefault()
    if (isConfirmed) write.run(remove)
  }
  const title = t('confirmDeleteFolder', { count, folder: name })
  return (
    <Dialog label={title} onClose={onClose}>
      <h2>{title}</h2>
      {effects.value && <DeletionWarning {...effects.value} />}
      <form class="stack" onSubmit={submit}>
        <label>
          {t('typeName')}
          <input
            name="name"
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
            placeholder={name}
            value={typed.value}
            onInput={(event) => (typed.value = event.currentTarget.value)}
          />
        </label>
        <MessageField text={message} />
        <WriteWarning />
        <Problem error={write.error ?? error.value} />
        <p class="actions end">
          <button type="button" onClick={onClose}>
            {t('cancel')}
          </button>
          <button class="danger primary" disabled={!isConfirmed || write.isBlocked}>
            {t('delete')}
          </button>
        </p>
      </form>
    </Dialog>
  )
}
