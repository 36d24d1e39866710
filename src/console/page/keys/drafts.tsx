/** The tab's drafts, and the list and warning that show them. */

import type { JSX } from 'preact'
import { shown } from '../bytes.ts'
import { endedToken, user } from '../session.ts'
import { editorLink, newKeyLink } from './address.ts'
import { DraftStore, type Draft } from './draft-store.ts'
import { t } from './texts.ts'

/** Storing a large draft on every keystroke would slow down typing. */
const STORE_MS = 300

// A proxy may serve the consoles of several clusters from one origin.
const PREFIX = `quorate.draft ${location.pathname} `

export const drafts = new DraftStore(sessionStorage, PREFIX, () => user.value)

// A draft holds the value that the user saw, so it must not outlast a logout.
endedToken.subscribe((token) => token !== undefined && drafts.clear())

let timer: number | undefined

// Phones end a hidden page without an unload event.
document.addEventListener('visibilitychange', () => drafts.flush())
addEventListener('beforeunload', (event) => {
  if (!drafts.flush()) event.preventDefault()
})

/** Keeps the draft, or removes it if it is no longer a change. */
export function updateDraft(draft: Draft, isChanged: boolean): void {
  if (!isChanged) return drafts.remove(draft.type, draft.key)
  drafts.put(draft)
  timer ??= setTimeout(() => {
    timer = undefined
    drafts.flush()
  }, STORE_MS)
}

/** Removes a draft that has been saved, unless the user typed more while the save was running. */
export function dropSaved(draft: Draft | undefined): void {
  if (draft && drafts.all.includes(draft)) drafts.remove(draft.type, draft.key)
}

export function StorageWarning({
  draft,
}: {
  readonly draft: Draft | undefined
}): JSX.Element | null {
  if (draft === undefined || !drafts.isAtRisk(draft)) return null
  return (
    <p class="caution" role="alert">
      {t('draftAtRisk')}
    </p>
  )
}

export function DraftList(): JSX.Element | null {
  const { all } = drafts
  if (all.length === 0) return null
  return (
    <section class="drafts" aria-label={t('drafts')}>
      <p class="quiet">{t('drafts')}</p>
      <ul>
        {all.map((draft) => (
          <li key={draft.type + draft.key}>
            {draft.type === 'edit' ? (
              <a href={editorLink(draft.key)}>{shown(draft.key)}</a>
            ) : (
              <a href={newKeyLink(draft.key)}>{t('newDraft', { name: draft.name })}</a>
            )}
          </li>
        ))}
      </ul>
    </section>
  )
}
