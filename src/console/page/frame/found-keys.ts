/** Finds keys and folders for the command palette. */

import { useSignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import type { KeyDetails, SearchRequest, SearchResponse } from '../../api-types.ts'
import { fromBase64, fromShown, shown, toBase64, toText, type Bytes } from '../bytes.ts'
import type { Command } from '../commands.ts'
import { goTo } from '../route.ts'
import { ask } from '../server.ts'
import { maskedText } from '../ui/secret.tsx'
import { t } from './texts.ts'

const KEYS_MAX = 12
const FOLDERS_MAX = 3
const TYPING_MS = 80
const PREVIEW = 80

interface FoundKeys {
  readonly commands: readonly Command[]
  readonly isSearching: boolean
  readonly error?: unknown
}

export function useFoundKeys(text: string): FoundKeys {
  const found = useSignal<FoundKeys & { readonly text: string }>({
    text: '',
    commands: [],
    isSearching: false,
  })
  useEffect(() => {
    const abort = new AbortController()
    const run = async (): Promise<void> => {
      for await (const keys of search(text, abort.signal)) found.value = { ...keys, text }
    }
    const onError = (error: unknown): void => {
      if (!abort.signal.aborted) found.value = { text, commands: [], isSearching: false, error }
    }
    const timer = setTimeout(() => void (text !== '' && run().catch(onError)), TYPING_MS)
    return () => {
      clearTimeout(timer)
      abort.abort()
    }
  }, [text])
  if (text === '') return { commands: [], isSearching: false }
  // Results for the previous text stay while they match, so that the list does not flicker.
  const isCurrent = found.value.text === text
  const commands = found.value.commands.filter(
    ({ title }) => isCurrent || indexIn(title, text) >= 0,
  )
  const everything = {
    title: t('searchAll', { text }),
    run: () => goTo('keys', { q: text, values: '1' }),
  }
  return {
    commands: [...commands, everything],
    isSearching: !isCurrent || found.value.isSearching,
    error: found.value.error,
  }
}

/** Yields all matches so far after each response. */
async function* search(text: string, abort: AbortSignal): AsyncGenerator<FoundKeys> {
  const folders = new Set<string>()
  const keys: Command[] = []
  for (let after: string | null = ''; after !== null && keys.length < KEYS_MAX;) {
    const limit = KEYS_MAX - keys.length
    const request: SearchRequest = { text: toBase64(fromShown(text)), after, limit }
    const response: SearchResponse = await ask('api/search', request, abort)
    for (const [i, encoded] of response.keys.entries()) {
      const key = shown(fromBase64(encoded))
      const end = key.indexOf('/', indexIn(key, text) + text.length - 1)
      if (end >= 0 && folders.size < FOLDERS_MAX) folders.add(key.slice(0, end + 1))
      keys.push({
        title: key,
        hint: previewOf(fromBase64(encoded), response.details[i]),
        run: () => goTo('keys', { key }),
      })
    }
    after = response.next
    const opens = [...folders].map((folder) => ({
      title: folder,
      hint: t('folder'),
      run: () => goTo('keys', { folder }),
    }))
    yield { commands: [...opens, ...keys], isSearching: after !== null && keys.length < KEYS_MAX }
  }
}

function indexIn(key: string, text: string): number {
  return key.toLowerCase().indexOf(text.toLowerCase())
}

function previewOf(key: Bytes, details: KeyDetails | undefined): string {
  const text = toText(fromBase64(details?.excerpt))?.slice(0, PREVIEW) ?? ''
  return maskedText(key, text, details?.hasSecret)
}
