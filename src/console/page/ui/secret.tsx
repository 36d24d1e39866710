/** Masks the value of a key whose name looks like a secret, until the user asks for it. */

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

export function isMasked(name: Bytes): boolean {
  return looksSecret(name) && !revealed.value.includes(name)
}

/** For places that cannot hold a button. */
export function maskedText(name: Bytes, text: string): string {
  return isMasked(name) ? MASK : text
}

export function Secret({
  name,
  children,
}: {
  readonly name: Bytes
  readonly children: ComponentChildren
}): JSX.Element {
  if (!isMasked(name)) return <>{children}</>
  return (
    <button
      type="button"
      class="link secret"
      title={t('showSecret')}
      aria-label={t('showSecret')}
      onClick={() => (revealed.value = [...revealed.value, name])}
    >
      {MASK}
    </button>
  )
}
