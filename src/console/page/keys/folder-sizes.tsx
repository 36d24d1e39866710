/** Shows a folder's largest entries. Measuring reads all of it, so that happens only on request. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import type { FolderLimit, FolderSizesResponse, SizeSums } from '../../api-types.ts'
import { fromBase64, NO_BYTES, toBase64, type Bytes } from '../bytes.ts'
import { useCommands } from '../commands.ts'
import { number, sizeText } from '../language.ts'
import { mayReadPrefix } from '../own-permissions.ts'
import { ask } from '../server.ts'
import { OldNotice } from '../ui/old-notice.tsx'
import { Problem } from '../ui/problem.tsx'
import { folderLink, follow, keyLink, nameWithin, sizesLink } from './address.ts'
import { QuotaBadge, Quotas, useLimits } from './folder-quotas.tsx'
import { storeRevision } from './listing.ts'
import { t } from './texts.ts'
import { Title } from './title.tsx'

/** Leaving the view cancels the member's work. */
export function Sizes({ folder }: { readonly folder: Bytes }): JSX.Element {
  const result = useSignal<{ sizes?: FolderSizesResponse; error?: unknown } | undefined>(undefined)
  /** The store's revision when the measurement was asked for. */
  const revision = useSignal(storeRevision.peek())
  const measureAgain = (): void => {
    result.value = undefined
    revision.value = storeRevision.peek()
  }
  useEffect(() => {
    const abort = new AbortController()
    ask<FolderSizesResponse>('api/sizes', { prefix: toBase64(folder) }, abort.signal).then(
      (sizes) => (result.value = { sizes }),
      (error: unknown) => abort.signal.aborted || (result.value = { error }),
    )
    return () => abort.abort()
  }, [folder, revision.value])
  useCommands(() => [
    { title: t('showKeys'), shortcut: 'Escape', run: () => follow(folderLink(folder)) },
  ])
  const limitsOf = useLimits()
  return (
    <article>
      <Title
        name={folder}
        linkOf={(above) => (mayReadPrefix(above) ? sizesLink(above) : folderLink(above))}
      />
      <div class="toolbar">
        <p class="facts">
          <a href={folderLink(folder)}>{t('showKeys')}</a>
          {folder !== '' && mayReadPrefix(NO_BYTES) && (
            <a href={sizesLink(NO_BYTES)}>{t('allSizes')}</a>
          )}
        </p>
      </div>
      <Quotas limits={limitsOf(folder)} />
      <h2>{t('sizes')}</h2>
      <p class="quiet" role="status">
        {t(result.value ? 'aboutHistoryBytes' : 'measuring')}
      </p>
      <Problem error={result.value?.error} />
      {result.value && <OldNotice revision={revision.value} onRefresh={measureAgain} />}
      {result.value?.sizes && (
        <Table sizes={result.value.sizes} folder={folder} limitsOf={limitsOf} />
      )}
    </article>
  )
}

interface TableProps {
  readonly sizes: FolderSizesResponse
  readonly folder: Bytes
  readonly limitsOf: (name: Bytes) => FolderLimit[]
}

function Table({ sizes, folder, limitsOf }: TableProps): JSX.Element {
  const inherited = new Set(limitsOf(folder))
  const hidden = sizes.entryCount - sizes.entries.length
  return (
    <table class="sizes">
      <thead>
        <tr>
          <th>{t('name')}</th>
          <th class="number">{t('totalBytes')}</th>
          <th class="number current">{t('currentBytes')}</th>
          <th class="number">{t('history')}</th>
          <th class="number">{t('keysColumn')}</th>
        </tr>
      </thead>
      <tbody>
        {sizes.entries.map((entry, i) => {
          const key = fromBase64(entry.key)
          const name = nameWithin(folder, key)
          const link = entry.isFolder ? sizesLink(key) : keyLink(key)
          return (
            <tr key={i}>
              <td class="code">
                {entry.isTruncated ? `${name}…` : <a href={link}>{name}</a>}
                <QuotaBadge limits={limitsOf(key).filter((limit) => !inherited.has(limit))} />
              </td>
              <Figures sums={entry} />
            </tr>
          )
        })}
        <tr>
          <th scope="row">{t(hidden === 0 ? 'total' : 'totalWithMore', { count: hidden })}</th>
          <Figures sums={sizes} />
        </tr>
      </tbody>
    </table>
  )
}

function Figures({ sums }: { readonly sums: SizeSums }): JSX.Element {
  const { keyCount, currentBytes, historyBytes } = sums
  return (
    <>
      <td class="number">{sizeText(currentBytes + historyBytes)}</td>
      <td class="number current">{sizeText(currentBytes)}</td>
      <td class="number">{sizeText(historyBytes)}</td>
      <td class="number">{number(keyCount)}</td>
    </>
  )
}
