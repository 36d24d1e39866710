/** Shows a line diff of two values, with unchanged lines collapsed. */

import type { JSX } from 'preact'
import { hexDump, NO_BYTES, type Bytes } from './bytes.ts'
import { differenceOf } from '../../transfer/difference-lines.ts'
import { t } from './history/texts.ts'
import { editable } from './value-format.ts'

/** A browser renders this many lines without a noticeable delay. */
const SHOWN_MAX = 2000

interface DifferenceProps {
  readonly before: Bytes | undefined
  readonly after: Bytes | undefined
}

export function Difference({ before, after }: DifferenceProps): JSX.Element {
  const lines = differenceOf(readable(before, after), readable(after, before))
  if (lines.length === 0) {
    return <p class="quiet">{t(before?.length || after?.length ? 'sameValue' : 'emptyValue')}</p>
  }
  return (
    <pre class="difference" tabIndex={0}>
      {lines.slice(0, SHOWN_MAX).map((line, i) =>
        line.type === 'folded' ? (
          <span key={i} class="folded">
            {t('linesFolded', { count: line.count })}
          </span>
        ) : (
          <span key={i} class={line.type}>
            {line.text || ' '}
          </span>
        ),
      )}
      {lines.length > SHOWN_MAX && (
        <span class="folded">… {t('andMore', { count: lines.length - SHOWN_MAX })}</span>
      )}
    </pre>
  )
}

/** Returns text if both values are text, and a hex dump otherwise. */
function readable(value = NO_BYTES, other = NO_BYTES): string {
  const text = editable(value)
  return text === undefined || editable(other) === undefined ? hexDump(value) : text
}
