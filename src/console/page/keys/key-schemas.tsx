/** Shows the schemas that cover a key. */

import type { JSX } from 'preact'
import type { KeySchemasResponse } from '../../api-types.ts'
import { fromBase64, shown, toBase64, type Bytes } from '../bytes.ts'
import { usePolled } from '../polled.ts'
import { MaskedText } from '../ui/secret.tsx'
import { t } from './texts.ts'

const POLL_MS = 30_000
/** A longer schema starts collapsed. */
const OPEN_LENGTH = 400

export function KeySchemas({ name }: { readonly name: Bytes }): JSX.Element | null {
  const { response } = usePolled<KeySchemasResponse>('api/schemas', POLL_MS, {
    key: toBase64(name),
  }).value
  if (response === undefined || response.schemas.length === 0) return null
  return (
    <section>
      <h2>{t('schemas', { count: response.schemas.length })}</h2>
      {response.schemas.map(({ pattern, text }) => (
        <details key={pattern} open={text.length <= OPEN_LENGTH}>
          <summary>
            <code>{shown(fromBase64(pattern))}</code>{' '}
            {fromBase64(pattern).endsWith('/') && <span class="quiet">{t('folderSchema')}</span>}
          </summary>
          <pre tabIndex={0}>
            <MaskedText text={text} />
          </pre>
        </details>
      ))}
      {response.more && <p class="quiet">{t('moreSchemas')}</p>}
    </section>
  )
}
