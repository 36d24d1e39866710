/**
 * Searches key names and, optionally, values. The server limits the time per request, so the page
 * keeps requesting until it has enough matches or reaches the end.
 */

import { useSignal, type Signal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type { SearchResponse, SearchRequest } from '../../api-types.ts'
import { fromBase64, fromShown, shown, toBase64 } from '../bytes.ts'
import { searchablePlaces } from '../folders.ts'
import { Problem } from '../ui/problem.tsx'
import { linkTo } from '../route.ts'
import { ask } from '../server.ts'
import { t } from './texts.ts'

/** The search pauses after this many matches. */
const ENOUGH = 200
const TYPING_MS = 200

interface Found {
  readonly keys: readonly string[]
  readonly looked: number
  /** The prefixes that remain to be searched. */
  readonly places: readonly string[] | undefined
  /** The cursor within the first of them. */
  readonly next: string | null
  readonly isBusy: boolean
  readonly error?: unknown
}

const NOTHING: Found = { keys: [], looked: 0, places: undefined, next: null, isBusy: true }

export function Search({ isActive }: { readonly isActive: Signal<boolean> }): JSX.Element {
  const text = useSignal('')
  const inValues = useSignal(false)
  const found = useSignal(NOTHING)
  const abort = useRef<AbortController | undefined>(undefined)
  const field = useRef<HTMLInputElement>(null)

  const run = (before: Found): void => {
    abort.current?.abort()
    const controller = (abort.current = new AbortController())
    const request = { text: toBase64(fromShown(text.value)), inValues: inValues.value }
    void search(request, before, controller.signal, (state) => {
      // A newer search may have replaced this one.
      if (abort.current === controller) found.value = state
    })
  }

  useEffect(() => {
    isActive.value = text.value !== ''
    abort.current?.abort()
    if (text.value === '') return undefined
    const timer = setTimeout(() => run(NOTHING), TYPING_MS)
    return () => clearTimeout(timer)
  }, [text.value, inValues.value])
  useEffect(() => () => abort.current?.abort(), [])
  useSlash(field)

  return (
    <search>
      <div class="search">
        <input
          ref={field}
          type="search"
          placeholder={t('searchKeys')}
          aria-label={t('searchKeys')}
          value={text.value}
          onInput={(event) => (text.value = event.currentTarget.value)}
        />
        <label>
          <input
            type="checkbox"
            checked={inValues.value}
            onChange={(event) => (inValues.value = event.currentTarget.checked)}
          />
          {t('inValues')}
        </label>
      </div>
      {isActive.value && (
        <Results
          found={found.value}
          onStop={() => abort.current?.abort()}
          onContinue={() => run(found.value)}
        />
      )}
    </search>
  )
}

interface ResultsProps {
  readonly found: Found
  readonly onStop: () => void
  readonly onContinue: () => void
}

function Results({ found, onStop, onContinue }: ResultsProps): JSX.Element {
  const { keys, looked, places, isBusy, error } = found
  return (
    <>
      <ul class="results">
        {keys.map((key) => {
          const name = shown(fromBase64(key))
          return (
            <li key={key}>
              <a href={linkTo('keys', { key: name })}>{name}</a>
            </li>
          )
        })}
      </ul>
      <Problem error={error} />
      <p class="foot" role="status">
        <span>
          {isBusy
            ? t('looking', { looked })
            : keys.length === 0
              ? t('nothingFound')
              : t('found', { count: keys.length })}
        </span>
        {isBusy ? (
          <button type="button" onClick={onStop}>
            {t('stop')}
          </button>
        ) : (
          places?.length !== 0 && (
            <button type="button" onClick={onContinue}>
              {t('continue')}
            </button>
          )
        )}
      </p>
    </>
  )
}

async function search(
  request: SearchRequest,
  before: Found,
  abort: AbortSignal,
  tell: (found: Found) => void,
): Promise<void> {
  const { error: _, ...known } = before
  let found: Found = { ...known, isBusy: true }
  const enough = found.keys.length + ENOUGH
  tell(found)
  try {
    let places = found.places ?? (await searchablePlaces())
    while (found.isBusy) {
      const [prefix = ''] = places
      const after = found.next === null ? {} : { after: found.next }
      const asked = { ...request, ...after, prefix, limit: ENOUGH }
      const response = await ask<SearchResponse>('api/search', asked, abort)
      if (response.next === null) places = places.slice(1)
      const keys = [...found.keys, ...response.keys]
      const isBusy = places.length > 0 && keys.length < enough
      const looked = found.looked + response.looked
      found = { keys, looked, places, next: response.next, isBusy }
      tell(found)
    }
  } catch (error) {
    tell({ ...found, isBusy: false, ...(abort.aborted ? {} : { error }) })
  }
}

/** Focuses the search field on `/`, as most sites do. */
function useSlash(field: { readonly current: HTMLInputElement | null }): void {
  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const isTyping = event.target instanceof Element && event.target.matches('input, textarea')
      if (event.key !== '/' || isTyping || event.ctrlKey || event.metaKey) return
      event.preventDefault()
      field.current?.focus()
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  }, [field])
}
