/** Deletes a folder. The user must type its name, so that one click cannot delete many keys. */

import type { JSX } from 'preact'
import { shown, type Bytes } from '../bytes.ts'
import { useCommands } from '../commands.ts'
import { confirmWrite, type Offer } from '../ui/write-confirmation.tsx'
import { askDeletion, DeletionWarning } from './deletion-warning.tsx'
import { t } from './texts.ts'
import { announce } from './writes.ts'

interface FolderDeletionProps {
  readonly folder: Bytes
  readonly count: number
}

export function FolderDeletion({ folder, count }: FolderDeletionProps): JSX.Element {
  const ask = (): void =>
    confirmWrite({
      title: titleOf(folder, count),
      load: () => offerOf(folder),
      hasMessage: true,
      typedName: shown(folder),
    })
  useCommands(() => [{ title: t('deleteFolder'), run: ask }])
  return (
    <button type="button" class="danger" onClick={ask}>
      {t('deleteFolder')}
    </button>
  )
}

async function offerOf(folder: Bytes): Promise<Offer> {
  const effects = await askDeletion(folder, true)
  const { revision, count, changedRevision, leasedCount } = effects
  if (count === 0) return { body: <p role="alert">{t('emptyFolder')}</p> }
  return {
    title: titleOf(folder, count),
    body: <DeletionWarning {...effects} />,
    change: {
      action: t('deleteKeys', { count }),
      state: [count, changedRevision],
      write: () => ({ folder, revision }),
      onDone: (written) => {
        const revisions = count > leasedCount ? [written.revision] : []
        announce(t('deletedKeys', { count: written.count }), folder, revisions, true)
      },
    },
  }
}

function titleOf(folder: Bytes, count: number): string {
  return t('confirmDeleteFolder', { count, folder: shown(folder) })
}
