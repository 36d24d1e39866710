/** The search field. Its words are in the address, so that a search can be sent as a link. */

import type { JSX } from 'preact'
import { useCommands } from '../commands.ts'
import { parameter, setParameters } from '../route.ts'
import { t } from './texts.ts'

export function focusSearch(): void {
  document.querySelector<HTMLInputElement>('.key-search input')?.focus()
}

export function SearchField(): JSX.Element {
  useCommands(() => [{ title: t('searchKeys'), shortcut: '/', run: focusSearch }])
  const text = parameter('q') ?? ''
  const search = (words: string): void => {
    // Back returns to the view that the search replaces.
    const replacesView = text === '' || (parameter('key') ?? parameter('new')) !== undefined
    if (replacesView) history.pushState(null, '')
    setParameters({ q: words || undefined, key: undefined, edit: undefined, new: undefined })
  }
  const onKey = (event: KeyboardEvent & { readonly currentTarget: HTMLElement }): void => {
    if (event.isComposing) return
    const first = document.querySelector<HTMLElement>('.results .row-link, .tree [tabindex="0"]')
    if (event.key === 'Escape') {
      if (text === '') event.currentTarget.blur()
      else search('')
    } else if (event.key === 'ArrowDown' || event.key === 'Enter') {
      first?.focus()
      if (event.key === 'Enter' && text !== '') first?.click()
    } else return
    event.preventDefault()
  }
  return (
    <search class="key-search">
      <input
        type="search"
        placeholder={t('searchKeys')}
        aria-label={t('searchKeys')}
        aria-keyshortcuts="/"
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        value={text}
        onInput={(event) => search(event.currentTarget.value)}
        onKeyDown={onKey}
      />
      <label class="check">
        <input
          type="checkbox"
          checked={parameter('values') !== undefined}
          onChange={(event) =>
            setParameters({ values: event.currentTarget.checked ? '1' : undefined })
          }
        />
        {t('inValues')}
      </label>
    </search>
  )
}
