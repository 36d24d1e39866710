/**
 * Searches key names and, optionally, values. The server limits the time per request, so the page
 * keeps requesting until it has enough matches or reaches the end.
 */

import { useSignal, type Signal } from '@preact/signals'
import type { JSX } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { SearchResponse, SearchRequest } from '../../api-types.ts'
import { fromBase64, fromShown, NO_BYTES, toBase64, type Bytes } from '../bytes.ts'
import { useCommands } from '../commands.ts'
import { useLoaded } from '../loaded.ts'
import { parameter } from '../route.ts'
import { ask } from '../server.ts'
import { Loading } from '../ui/loading.tsx'
import { Problem } from '../ui/problem.tsx'
import { ScopeNote } from '../ui/scope-note.tsx'
import { revertCount } from '../undo/undo-button.tsx'
import { KeyTable } from './key-table.tsx'
import { readDetails, type Row } from './listing.ts'
import { focusSearch } from './search-field.tsx'
import { t } from './texts.ts'
import { lastChange } from './writes.ts'

/** The search pauses after this many matches. */
const ENOUGH = 100
const TYPING_MS = 150

interface Found {
  readonly rows: readonly Row[]
  readonly looked: number
  /** The cursor; null at the end. */
  readonly next: string | null
  readonly isBusy: boolean
  readonly error?: unknown
}

const NOTHING: Found = { rows: [], looked: 0, next: '', isBusy: true }

interface SearchResultsProps {
  readonly text: string
  /** No key is open, so the results are the whole page. */
  readonly hasTitle: boolean
}

export function SearchResults({ text, hasTitle }: SearchResultsProps): JSX.Element {
  const inValues = parameter('values') !== undefined
  const found = useSignal(NOTHING)
  const abort = useRef<AbortController | undefined>(undefined)
  const run = (): void => {
    abort.current = new AbortController()
    void search({ text: toBase64(fromShown(text)), inValues }, found, abort.current.signal)
  }
  const stop = (): void => {
    abort.current?.abort()
    found.value = { ...found.value, isBusy: false }
  }
  // The old results go at once, so that Enter cannot open one of them.
  useLayoutEffect(() => {
    found.value = NOTHING
    const timer = setTimeout(run, TYPING_MS)
    return () => {
      clearTimeout(timer)
      abort.current?.abort()
    }
  }, [text, inValues, revertCount.value])
  const change = lastChange.value
  const refreshError = useSignal<unknown>(undefined)
  useLoaded(() => refreshRow(found, change?.name), refreshError, [change])
  useCommands(() =>
    hasTitle ? [{ title: t('goBack'), shortcut: 'Escape', run: focusSearch }] : [],
  )

  const { rows, looked, next, isBusy, error } = found.value
  const count = rows.length
  const outcome = t(next !== null ? 'foundSoFar' : count > 0 ? 'found' : 'nothingFound', { count })
  return (
    <div class="results">
      {hasTitle && <h1>{t('resultsFor', { text })}</h1>}
      <ScopeNote />
      {count > 0 && <KeyTable rows={rows} folder={NO_BYTES} onLeaveTop={focusSearch} />}
      <Problem error={error ?? refreshError.value} />
      {isBusy && looked === 0 ? (
        <Loading />
      ) : (
        <p class="foot">
          <span role="status">{isBusy ? t('looking', { looked }) : outcome}</span>
          {next !== null && (
            <button type="button" onClick={isBusy ? stop : run}>
              {t(isBusy ? 'stop' : 'continue')}
            </button>
          )}
        </p>
      )}
    </div>
  )
}

/** Continues the search where `found` ends. */
async function search(
  request: SearchRequest,
  found: Signal<Found>,
  abort: AbortSignal,
): Promise<void> {
  const enough = found.value.rows.length + ENOUGH
  found.value = { ...found.value, isBusy: true, error: undefined }
  try {
    while (found.value.isBusy) {
      const asked = { ...request, after: found.value.next, limit: ENOUGH }
      const { keys, details, looked, next } = await ask<SearchResponse>('api/search', asked, abort)
      abort.throwIfAborted()
      const added = keys.map((key, i) => ({ key: fromBase64(key), details: details[i] }))
      const rows = [...found.value.rows, ...added]
      const isBusy = next !== null && rows.length < enough
      found.value = { rows, looked: found.value.looked + looked, next, isBusy }
    }
  } catch (error) {
    if (!abort.aborted) found.value = { ...found.value, isBusy: false, error }
  }
}

/** An edited key keeps its row even if it no longer matches, so that the list does not jump. */
async function refreshRow(found: Signal<Found>, key: Bytes | undefined): Promise<void> {
  if (key === undefined || !found.value.rows.some((row) => row.key === key)) return
  const details = await readDetails(key)
  const rows = found.value.rows.flatMap((row) =>
    row.key !== key ? [row] : details ? [{ key, details }] : [],
  )
  found.value = { ...found.value, rows }
}
