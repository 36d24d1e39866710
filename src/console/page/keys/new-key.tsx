/** A form that creates a key. It never overwrites an existing one. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { fromShown, fromText, shown, type Bytes } from '../bytes.ts'
import { focused } from '../ui/focused.ts'
import { saveKey } from '../key-value.ts'
import { Problem } from '../ui/problem.tsx'
import { linkTo } from '../route.ts'
import { t } from './texts.ts'

interface NewKeyProps {
  /** The prefix to prefill the name with. */
  readonly start: Bytes
  readonly onCreated: (key: Bytes) => void
}

export function NewKey({ start, onCreated }: NewKeyProps): JSX.Element {
  const name = useSignal(shown(start))
  const value = useSignal('')
  const taken = useSignal<string | undefined>(undefined)
  const error = useSignal<unknown>(undefined)
  const create = async (): Promise<void> => {
    const key = fromShown(name.value)
    const result = await saveKey(key, fromText(value.value), 0)
    if (result.type === 'saved') onCreated(key)
    else taken.value = name.value
  }
  const submit = (event: Event): void => {
    event.preventDefault()
    error.value = undefined
    create().catch((thrown: unknown) => (error.value = thrown))
  }
  return (
    <form class="editor" onSubmit={submit}>
      <h1>{t('newKey')}</h1>
      <label>
        {t('name')}
        <input
          name="name"
          required
          ref={focused}
          spellcheck={false}
          autocomplete="off"
          value={name.value}
          onInput={(event) => (name.value = event.currentTarget.value)}
        />
      </label>
      <label>
        {t('value')}
        <textarea
          name="value"
          rows={10}
          spellcheck={false}
          value={value.value}
          onInput={(event) => (value.value = event.currentTarget.value)}
        />
      </label>
      {taken.value !== undefined && (
        <p class="problem" role="alert">
          {t('existsAlready')} <a href={linkTo('keys', { key: taken.value })}>{t('openIt')}</a>
        </p>
      )}
      <Problem error={error.value} />
      <p class="actions">
        <button class="primary">{t('create')}</button>
        <a class="button" href={linkTo('keys')}>
          {t('cancel')}
        </a>
      </p>
    </form>
  )
}
