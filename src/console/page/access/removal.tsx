/**
 * Asks before a removal, and again if its description has changed in the meantime. The auth API has
 * no transactions, so a change between that check and the call goes unnoticed.
 */

import { confirmChange } from '../ui/confirmation.tsx'
import type { Access, Changes, Removal } from './access.ts'
import { t } from './texts.ts'

interface RemovalCalls extends Pick<Changes, 'add'> {
  readonly reload: () => Promise<Access>
}

export function confirmRemoval(
  removal: Removal,
  access: Access,
  calls: RemovalCalls,
  isAgain = false,
): void {
  const shown = removal.describe(access)
  if (shown === undefined) return
  const [title, ...paragraphs] = shown
  const body = (
    <>
      {isAgain && (
        <p class="caution" role="alert">
          {t('accessChanged')}
        </p>
      )}
      {paragraphs.map((text) => (
        <p key={text}>{text}</p>
      ))}
    </>
  )
  const run = async (): Promise<void> => {
    const current = await calls.reload()
    const texts = removal.describe(current)
    if (texts === undefined) throw new Error(t('alreadyGone'))
    if (texts.join('\n') === shown.join('\n')) await calls.add(removal.path, removal.request)
    else confirmRemoval(removal, current, calls, true)
  }
  confirmChange({ title, body, action: removal.action, run })
}
