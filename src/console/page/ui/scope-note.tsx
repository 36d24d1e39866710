/** Says which keys the user can see, on a page whose list may be incomplete for that reason. */

import type { JSX } from 'preact'
import { NO_BYTES, shown } from '../bytes.ts'
import { mayReadPrefix, readableRanges } from '../own-permissions.ts'
import { prefixOf } from '../key-ranges.ts'
import { t } from '../texts.ts'

const PLACES_MAX = 5

export function ScopeNote(): JSX.Element | null {
  if (mayReadPrefix(NO_BYTES)) return null
  const places = readableRanges.value.map((range) => {
    const isWhole = prefixOf(range) !== undefined || range.end === `${range.start}\0`
    return isWhole ? shown(range.start) : `${shown(range.start)} … ${shown(range.end ?? NO_BYTES)}`
  })
  const listed = places.length > PLACES_MAX ? [...places.slice(0, PLACES_MAX), '…'] : places
  return (
    <p class="scope">
      {places.length === 0 ? t('emptyScope') : t('scope', { places: listed.join(', ') })}
    </p>
  )
}
