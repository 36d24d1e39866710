/** Asks the server whether values would break a schema, before they are written. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { ask } from '../server.ts'
import { t } from '../texts.ts'
import { entriesFrom } from '../undo/steps.ts'
import type { Apply } from '../undo/revert-target.ts'
import { MaskedText } from './secret.tsx'

const SHOWN = 5

/**
 * Returns undefined while it checks, and checks again when `entries` is another list. If the check
 * fails it finds nothing: the write then gets the server's error.
 */
export function useSchemaProblems(entries: Apply['entries']): readonly string[] | undefined {
  const found = useSignal<{ entries: Apply['entries']; problems: string[] } | undefined>(undefined)
  useEffect(() => {
    const abort = new AbortController()
    const problems: string[] = []
    const check = async (): Promise<void> => {
      for (let at = 0; at < entries.length;) {
        const step = entriesFrom(entries, at)
        const response = await ask<{ problems: string[]; hasSchemas: boolean }>(
          'api/check',
          { entries: step },
          abort.signal,
        )
        problems.push(...response.problems)
        at = response.hasSchemas ? at + step.length : Infinity
      }
    }
    const end = (): void => void (abort.signal.aborted || (found.value = { entries, problems }))
    check().then(end, end)
    return () => abort.abort()
  }, [entries])
  return found.value?.entries === entries ? found.value.problems : undefined
}

export function SchemaProblems({
  problems = [],
}: {
  readonly problems: readonly string[] | undefined
}): JSX.Element | null {
  if (problems.length === 0) return null
  return (
    <div class="problem" role="alert">
      {problems.slice(0, SHOWN).map((problem) => (
        <p key={problem}>
          <MaskedText text={problem} />
        </p>
      ))}
      {problems.length > SHOWN && <p>{t('andMore', { count: problems.length - SHOWN })}</p>}
    </div>
  )
}
