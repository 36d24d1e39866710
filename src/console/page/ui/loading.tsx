/** A loading indicator. It fades in after a moment, so that quick responses do not flicker. */

import type { JSX } from 'preact'
import { t } from '../texts.ts'

export function Loading(): JSX.Element {
  return (
    <p class="loading" role="status">
      {t('loading')}
    </p>
  )
}
