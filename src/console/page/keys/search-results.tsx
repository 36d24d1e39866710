/**
 * Searches key names and, optionally, values. The server limits the time per request, so the page
 * keeps requesting until it has enough matches or reaches the end. A cheap search is repeated when
 * keys change, and a costly one says that it is old.
 */

import { useSignal, type Signal } from '@preact/signals'
import type { JSX } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { SearchResponse, SearchRequest } from '../../api-types.ts'
import { fromBase64, fromShown, NO_BYTES, toBase64 } from '../bytes.ts'
import { useCommands } from '../commands.ts'
import { parameter } from '../route.ts'
import { ask } from '../server.ts'
import { Loading } from '../ui/loading.tsx'
import { OldNotice } from '../ui/old-notice.tsx'
import { Problem } from '../ui/problem.tsx'
import { ScopeNote } from '../ui/scope-note.tsx'
import { revertCount } from '../undo/undo-button.tsx'
import { editedCell } from './cell-editor.tsx'
import { KeyTable } from './key-table.tsx'
import { readDetails, storeRevision, useRefreshed, type Row } from './listing.ts'
import { focusSearch } from './search-field.tsx'
import { t } from './texts.ts'
import { lastChange } from './writes.ts'

/** The search pauses after this many matches. */
const ENOUGH = 100
const TYPING_MS = 150
/** A search is cheap if it scans this many names or values at most: about 10 ms of work. */
const CHEAP_NAMES = 20_000
const CHEAP_VALUES = 2000
/** The server returns at most this many matches at once. */
const ROWS_MAX = 1000

interface Found {
  readonly rows: readonly Row[]
  /** The revision at which the search began; undefined before the first response. */
  readonly revision?: number
  /** The search takes one cheap request, so it can be repeated. */
  readonly isCheap?: boolean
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
  const request = { text: toBase64(fromShown(text)), inValues }
  const restarts = useSignal(0)
  const run = (): void => {
    abort.current = new AbortController()
    void search(request, found, abort.current.signal)
  }
  const stop = (): void => {
    abort.current?.abort()
    found.value = { ...found.value, isBusy: false, isCheap: false }
  }
  // The old results go at once, so that Enter cannot open one of them.
  useLayoutEffect(() => {
    found.value = NOTHING
    const timer = setTimeout(run, TYPING_MS)
    return () => {
      clearTimeout(timer)
      abort.current?.abort()
    }
  }, [text, inValues, revertCount.value, restarts.value])
  // Changes that happen during a search are looked for once it has ended.
  const version = found.value.isBusy ? 0 : storeRevision.value
  const refreshError = useRefreshed(() => refresh(request, found), version)
  useCommands(() =>
    hasTitle ? [{ title: t('goBack'), shortcut: 'Escape', run: focusSearch }] : [],
  )

  const { rows, revision, isCheap, looked, next, isBusy, error } = found.value
  const count = rows.length
  const outcome = t(next !== null ? 'foundSoFar' : count > 0 ? 'found' : 'nothingFound', { count })
  return (
    <div class="results">
      {hasTitle && <h1>{t('resultsFor', { text })}</h1>}
      <ScopeNote />
      {revision !== undefined && !isCheap && !isBusy && (
        <OldNotice revision={revision} onRefresh={() => restarts.value++} />
      )}
      {(count > 0 || editedCell.value) && (
        <KeyTable rows={rows} folder={NO_BYTES} onLeaveTop={focusSearch} />
      )}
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
      const response = await ask<SearchResponse>('api/search', asked, abort)
      abort.throwIfAborted()
      const { revision = response.revision } = found.value
      const rows = [...found.value.rows, ...rowsIn(response)]
      const looked = found.value.looked + response.looked
      const { next } = response
      const isBusy = next !== null && rows.length < enough
      const isCheap = !isBusy && isCheapSearch(request, looked, rows.length)
      found.value = { rows, revision, isCheap, looked, next, isBusy }
    }
  } catch (error) {
    if (!abort.aborted) found.value = { ...found.value, isBusy: false, isCheap: false, error }
  }
}

async function refresh(request: SearchRequest, found: Signal<Found>): Promise<void> {
  const known = found.peek()
  if (known.isBusy) return
  const isOld = storeRevision.peek() > (known.revision ?? 0)
  const fresh = known.isCheap && isOld ? await searchAgain(request, known) : known
  // The key that the user has edited keeps its row even if it no longer matches.
  const key = lastChange.peek()?.name
  let { rows } = fresh
  if (key !== undefined && known.rows.some((row) => row.key === key)) {
    const details = await readDetails(key)
    const others = rows.filter((row) => row.key !== key)
    rows = details ? [...others, { key, details }].sort((a, b) => (a.key < b.key ? -1 : 1)) : others
  }
  // Another search may have started in the meantime.
  if (found.peek() === known) found.value = { ...fresh, rows }
}

/** Keeps the old rows if one request is no longer enough. */
async function searchAgain(request: SearchRequest, known: Found): Promise<Found> {
  const limit = Math.max(1, Math.ceil(known.rows.length / ENOUGH)) * ENOUGH
  const response = await ask<SearchResponse>('api/search', { ...request, limit })
  const { revision, keys, looked, next } = response
  if (next !== null && keys.length < limit) return { ...known, isCheap: false }
  const isCheap = isCheapSearch(request, looked, keys.length)
  return { rows: rowsIn(response), revision, isCheap, looked, next, isBusy: false }
}

function isCheapSearch({ inValues }: SearchRequest, looked: number, count: number): boolean {
  return looked <= (inValues ? CHEAP_VALUES : CHEAP_NAMES) && count < ROWS_MAX
}

function rowsIn({ keys, details }: SearchResponse): Row[] {
  return keys.map((key, i) => ({ key: fromBase64(key), details: details[i] }))
}
