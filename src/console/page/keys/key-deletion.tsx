/** Deletes one key, after a confirmation that names the consequences. */

import { signal } from '@preact/signals'
import type { DeletionResponse } from '../../api-types.ts'
import { shown, type Bytes } from '../bytes.ts'
import { deleteKey } from '../key-value.ts'
import { confirmChange } from '../ui/confirmation.tsx'
import { Problem } from '../ui/problem.tsx'
import { MessageField } from '../ui/write-message.tsx'
import { askDeletion, DeletionWarning } from './deletion-warning.tsx'
import { t } from './texts.ts'
import { announce } from './writes.ts'

/** Asks, and then deletes the key only if it still has the revision that the user saw. */
export function confirmDeletion(key: Bytes, shownRevision: number): void {
  const confirm = (effects?: DeletionResponse, error?: unknown): void => {
    const message = signal('')
    const run = async (): Promise<void> => {
      const result = await deleteKey(key, shownRevision, message.value)
      if (result.type !== 'saved')
        throw new Error(t(result.current ? 'notDeleted' : 'deletedMeanwhile'))
      announce(
        t('deleted', { key: shown(key) }),
        key,
        effects?.leasedCount ? [] : [result.revision],
      )
    }
    const body = (
      <>
        {effects ? <DeletionWarning {...effects} /> : <Problem error={error} />}
        <MessageField text={message} />
      </>
    )
    confirmChange({
      title: t('confirmDelete', { key: shown(key) }),
      body,
      action: t('delete'),
      run,
    })
  }
  askDeletion(key, false).then(confirm, (error: unknown) => confirm(undefined, error))
}
