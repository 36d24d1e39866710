/**
 * Asks before a removal, and again if its description has changed in the meantime. The auth API has
 * no transactions, so a change between that check and the call goes unnoticed.
 */

import { showPrompt, type Prompt } from '../ui/confirmation.tsx'
import type { Access, Changes, Removal } from './access.ts'
import { t } from './texts.ts'

interface RemovalCalls extends Pick<Changes, 'add'> {
  readonly reload: () => Promise<Access>
}

export function confirmRemoval(removal: Removal, access: Access, calls: RemovalCalls): void {
  const shown = removal.describe(access)
  if (shown !== undefined) showPrompt(promptOf(removal, shown, calls, false))
}

function promptOf(
  removal: Removal,
  shown: readonly [string, ...string[]],
  calls: RemovalCalls,
  isAgain: boolean,
): Prompt {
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
  const run = async (): Promise<Prompt | undefined> => {
    const texts = removal.describe(await calls.reload())
    if (texts === undefined) throw new Error(t('alreadyGone'))
    if (texts.join('\n') !== shown.join('\n')) return promptOf(removal, texts, calls, true)
    await calls.add(removal.path, removal.request)
    return undefined
  }
  return { title, body, action: { label: removal.action, run } }
}
