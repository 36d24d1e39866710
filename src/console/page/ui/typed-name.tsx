/** A field in which the user repeats a name, so that one click cannot delete many keys. */

import type { Signal } from '@preact/signals'
import type { JSX } from 'preact'
import { t } from '../texts.ts'

interface TypedNameProps {
  readonly name: string
  readonly typed: Signal<string>
}

export function TypedName({ name, typed }: TypedNameProps): JSX.Element {
  return (
    <label>
      {t('typeName', { name })}
      <input
        name="name"
        autofocus={typed.peek() === ''}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        value={typed.value}
        onInput={(event) => (typed.value = event.currentTarget.value)}
      />
    </label>
  )
}
