/** Shows an error inline: an explanation, and the server's own text, which users can search for. */

import type { JSX } from 'preact'
import { meaningOf } from './meaning.ts'
import { ServerError } from '../server.ts'
import { t } from '../texts.ts'

export function Problem({ error }: { readonly error: unknown }): JSX.Element | null {
  if (error === undefined) return null
  const reason = reasonOf(error)
  const meaning = meaningOf(reason)
  return (
    <p class="problem" role="alert">
      {meaning === undefined ? (
        reason
      ) : (
        <>
          {t(meaning)} <small lang="en">{reason}</small>
        </>
      )}
    </p>
  )
}

function reasonOf(error: unknown): string {
  if (error instanceof ServerError && error.code === 0) return t('notReached')
  return error instanceof Error ? error.message : String(error)
}
