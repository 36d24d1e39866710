/** Masks a secret, known by its key's name or by its shape, until the user asks for it. */

import { effect, signal } from '@preact/signals'
import type { ComponentChildren, JSX } from 'preact'
import { looksSecret, MASK } from '../../../transfer/secret-names.ts'
import type { Bytes } from '../bytes.ts'
import { route } from '../route.ts'
import { t } from '../texts.ts'

const revealed = signal<readonly Bytes[]>([])

// Leaving a view masks its values again.
effect(() => {
  if (route.value) revealed.value = []
})

interface SecretProps {
  readonly name: Bytes
  /** The value contains a secret, whatever the key's name is. */
  readonly hasSecret?: boolean | undefined
  readonly children: ComponentChildren
}

export function isMasked(name: Bytes, hasSecret = false): boolean {
  return (hasSecret || looksSecret(name)) && !revealed.value.includes(name)
}

/** For places that cannot hold a button. */
export function maskedText(name: Bytes, text: string, hasSecret = false): string {
  return isMasked(name, hasSecret) ? MASK : text
}

export function Secret({ name, hasSecret, children }: SecretProps): JSX.Element {
  return isMasked(name, hasSecret) ? <RevealButton name={name} text={MASK} /> : <>{children}</>
}

export function RevealButton({
  name,
  text = t('showSecret'),
}: {
  readonly name: Bytes
  readonly text?: string
}): JSX.Element {
  return (
    <button
      type="button"
      class="link secret"
      title={t('showSecret')}
      aria-label={t('showSecret')}
      onClick={() => (revealed.value = [...revealed.value, name])}
    >
      {text}
    </button>
  )
}
