/** The history of a key, or of all keys below a prefix. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { fromShown } from './bytes.ts'
import { Changes } from './changes.tsx'
import { goTo, linkTo, route } from './route.ts'
import { user } from './session.ts'
import { t } from './history/texts.ts'

export function HistoryPage(): JSX.Element {
  const { parameters } = route.value
  const [key, folder] = [parameters.get('key'), parameters.get('folder')]
  const name = key ?? folder ?? ''
  // A logged-in user may not be allowed to read every key.
  const isShown = name !== '' || user.value === ''
  return (
    <div class="page">
      <Choice key={name} name={name} isKey={key !== null} />
      {isShown && (
        <Changes key={`${key} ${folder}`} name={fromShown(name)} isFolder={key === null} />
      )}
    </div>
  )
}

function Choice({ name, isKey }: { readonly name: string; readonly isKey: boolean }): JSX.Element {
  const wanted = useSignal(name)
  const isExact = useSignal(isKey)
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    goTo('history', isExact.value ? { key: wanted.value } : { folder: wanted.value })
  }
  return (
    <form class="choice" onSubmit={submit}>
      <label>
        {t('pickHistory')}
        <input
          value={wanted.value}
          spellcheck={false}
          autocomplete="off"
          onInput={(event) => (wanted.value = event.currentTarget.value)}
        />
      </label>
      <label class="check">
        <input
          type="checkbox"
          checked={isExact.value}
          onChange={(event) => (isExact.value = event.currentTarget.checked)}
        />
        {t('exactKey')}
      </label>
      <button>{t('show')}</button>
      {name !== '' && (
        <a class="button" href={linkTo('keys', isKey ? { key: name } : { folder: name })}>
          {t('openIt')}
        </a>
      )}
    </form>
  )
}
