/** Shows a folder's largest entries. Measuring reads all of it, so that happens only on request. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import type { FolderSizesResponse, SizeSums } from '../../api-types.ts'
import { fromBase64, shown, toBase64, type Bytes } from '../bytes.ts'
import { number, sizeText } from '../language.ts'
import { ask } from '../server.ts'
import { Dialog } from '../ui/dialog.tsx'
import { Problem } from '../ui/problem.tsx'
import { folderLink, keyLink, nameWithin } from './address.ts'
import { t } from './texts.ts'

interface SizesProps {
  readonly folder: Bytes
  readonly onClose: () => void
}

export function Sizes({ folder }: Pick<SizesProps, 'folder'>): JSX.Element {
  const isOpen = useSignal(false)
  return (
    <>
      <button type="button" onClick={() => (isOpen.value = true)}>
        {t('sizes')}
      </button>
      {isOpen.value && <Measurement folder={folder} onClose={() => (isOpen.value = false)} />}
    </>
  )
}

/** Closing the dialog cancels the member's work. */
function Measurement({ folder, onClose }: SizesProps): JSX.Element {
  const result = useSignal<{ sizes?: FolderSizesResponse; error?: unknown } | undefined>(undefined)
  useEffect(() => {
    const abort = new AbortController()
    ask<FolderSizesResponse>('api/sizes', { prefix: toBase64(folder) }, abort.signal).then(
      (sizes) => (result.value = { sizes }),
      (error: unknown) => (result.value = { error }),
    )
    return () => abort.abort()
  }, [folder])
  const title = folder === '' ? t('allSizes') : t('sizesOf', { folder: shown(folder) })
  return (
    <Dialog label={title} class="wide" onClose={onClose}>
      <h2>{title}</h2>
      <p class="quiet" role="status">
        {t(result.value ? 'aboutHistoryBytes' : 'measuring')}
      </p>
      <Problem error={result.value?.error} />
      {result.value?.sizes && (
        <Table sizes={result.value.sizes} folder={folder} onClose={onClose} />
      )}
      <p class="actions end">
        <button type="button" onClick={onClose}>
          {t(result.value ? 'close' : 'cancel')}
        </button>
      </p>
    </Dialog>
  )
}

function Table({
  sizes,
  folder,
  onClose,
}: SizesProps & { readonly sizes: FolderSizesResponse }): JSX.Element {
  const hidden = sizes.entryCount - sizes.entries.length
  return (
    <table class="sizes">
      <thead>
        <tr>
          <th>{t('name')}</th>
          <th class="number sum">{t('totalBytes')}</th>
          <th class="number">{t('currentBytes')}</th>
          <th class="number">{t('history')}</th>
          <th class="number">{t('keysColumn')}</th>
        </tr>
      </thead>
      <tbody>
        {sizes.entries.map((entry, i) => {
          const key = fromBase64(entry.key)
          const name = nameWithin(folder, key)
          const link = entry.isFolder ? folderLink(key) : keyLink(key)
          return (
            <tr key={i}>
              <td class="code">
                {entry.isTruncated ? (
                  `${name}…`
                ) : (
                  <a href={link} onClick={onClose}>
                    {name}
                  </a>
                )}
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
      <td class="number sum">{sizeText(currentBytes + historyBytes)}</td>
      <td class="number">{sizeText(currentBytes)}</td>
      <td class="number">{sizeText(historyBytes)}</td>
      <td class="number">{number(keyCount)}</td>
    </>
  )
}
