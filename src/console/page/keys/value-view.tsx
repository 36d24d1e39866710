/** Shows a value in each format that applies to it. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { hexDump, toText, type Bytes } from '../bytes.ts'
import { indentedJson } from '../json-text.ts'
import { CopyButton } from '../ui/copy-button.tsx'
import { CodeField } from './code-field.tsx'
import type { Yaml } from './syntax.ts'
import { t } from './texts.ts'
import { useYaml } from './yaml-loader.ts'

/** The characters shown at first. The rest needs CodeMirror, which renders only what is visible. */
const SHOWN_MAX = 10_000
/** Numbers that JavaScript would round. */
const LONG_NUMBER = /[\d.]{16}/

type Format = 'json' | 'yaml' | 'text' | 'hex'
type View = (yaml: Yaml | null | undefined) => string

export function ValueView({ value }: { readonly value: Bytes }): JSX.Element {
  const views = useMemo(() => viewsOf(value), [value])
  const chosen = useSignal<Format | undefined>(undefined)
  const yaml = useYaml(chosen.value === 'yaml')
  const isWhole = useSignal(false)
  const formats = [...views.keys()]
  const format = formats.find((one) => one === chosen.value) ?? formats[0] ?? 'hex'
  const text = useMemo(() => views.get(format)?.(yaml) ?? '', [views, format, yaml])
  const isLong = text.length > SHOWN_MAX
  const start = text.slice(0, SHOWN_MAX)
  return (
    <div class="value">
      <div class="formats">
        {formats.map((one) => (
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
      {isLong && isWhole.value ? (
        <CodeField key={text} text={text.replaceAll('\r\n', '\n')} label={t('value')} />
      ) : (
        <pre class={format} tabIndex={0}>
          {format === 'json' ? (
            <Colored text={start} />
          ) : (
            start || <span class="quiet">{t('empty')}</span>
          )}
          {isLong && '…'}
        </pre>
      )}
      {isLong && !isWhole.value && (
        <button type="button" onClick={() => (isWhole.value = true)}>
          {t('showAll')}
        </button>
      )}
    </div>
  )
}

/** Returns the formats that apply, the most natural first. Each is computed when it is shown. */
function viewsOf(value: Bytes): ReadonlyMap<Format, View> {
  const views = new Map<Format, View>()
  const text = toText(value)
  if (text !== undefined) {
    const json = indentedJson(text)
    if (json !== undefined) views.set('json', () => json)
    if (json !== undefined && !LONG_NUMBER.test(text)) {
      views.set(
        'yaml',
        (yaml) => yaml?.yamlOfJson(text) ?? t(yaml === null ? 'notReached' : 'loading'),
      )
    }
    views.set('text', () => text)
  }
  return views.set('hex', () => hexDump(value))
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
