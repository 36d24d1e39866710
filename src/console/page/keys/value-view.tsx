/** Shows a value in each format that applies to it. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import type { Bytes } from '../bytes.ts'
import { CopyButton } from '../ui/copy-button.tsx'
import { t } from './texts.ts'
import { FORMATS, naturalFormat, viewsOf, type Format } from '../value-format.ts'

/** The number of characters shown initially. Browsers are slow to render millions. */
const SHOWN_MAX = 100_000

export function ValueView({ value }: { readonly value: Bytes }): JSX.Element {
  const views = useMemo(() => viewsOf(value), [value])
  const chosen = useSignal<Format | undefined>(undefined)
  const isWhole = useSignal(false)
  const wanted = chosen.value
  const format = wanted !== undefined && views[wanted] !== undefined ? wanted : naturalFormat(views)
  const text = views[format] ?? ''
  const isCut = text.length > SHOWN_MAX && !isWhole.value
  const visible = isCut ? text.slice(0, SHOWN_MAX) : text
  return (
    <section class="value" aria-label={t('value')}>
      <div class="tabs">
        {FORMATS.filter((one) => views[one] !== undefined).map((one) => (
          <button
            key={one}
            type="button"
            aria-pressed={one === format}
            onClick={() => (chosen.value = one)}
          >
            {t(one)}
          </button>
        ))}
        <CopyButton text={text} />
      </div>
      <pre class={format}>{format === 'json' ? <Colored text={visible} /> : visible}</pre>
      {isCut && (
        <button type="button" onClick={() => (isWhole.value = true)}>
          {t('showAll')}
        </button>
      )}
    </section>
  )
}

/** Highlights JSON field names and strings. */
function Colored({ text }: { readonly text: string }): JSX.Element {
  const parts = text.split(/("(?:[^"\\]|\\.)*"(?:\s*:)?)/)
  return (
    <>
      {parts.map((part, i) => {
        if (i % 2 === 0) return part
        return (
          <span key={i} class={part.endsWith(':') ? 'field' : 'string'}>
            {part}
          </span>
        )
      })}
    </>
  )
}
