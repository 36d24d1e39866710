/** Shows a folder as a table, one page at a time, and keeps it current. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import type { FolderResponse } from '../../api-types.ts'
import { fromBase64, NO_BYTES, shown, toBase64, type Bytes } from '../bytes.ts'
import { useCommands } from '../commands.ts'
import { mayWriteAnyKey, mayWritePrefix } from '../own-permissions.ts'
import { linkTo } from '../route.ts'
import { keyCount } from '../texts.ts'
import { Loading } from '../ui/loading.tsx'
import { Problem } from '../ui/problem.tsx'
import { ScopeNote } from '../ui/scope-note.tsx'
import { linkToPast } from '../undo/undo-button.tsx'
import { folderLink, follow, newKeyLink, parentOf, sizesLink } from './address.ts'
import { editedCell } from './cell-editor.tsx'
import { Comparison } from './comparison.tsx'
import { FolderDeletion } from './folder-deletion.tsx'
import { Quotas, useLimits } from './folder-quotas.tsx'
import { KeyTable } from './key-table.tsx'
import { askFolder, rowsOf, storeRevision, useRefreshed } from './listing.ts'
import { t } from './texts.ts'
import { Title } from './title.tsx'
import { Export, Import } from './transfer.tsx'

const PAGE_ROWS = 100

interface FolderViewProps {
  readonly folder: Bytes
  /** The first key of a later page. */
  readonly from: Bytes | undefined
}

/** The page of each folder that was open last. */
const lastPages = new Map<Bytes, string>()
/** Maps a page to the one before it, which the server cannot find. */
const previousPages = new Map<string, string>()

/** Returns the address of the table that lists a key or folder. */
export function linkAbove(name: Bytes): string {
  const folder = parentOf(name)
  return lastPages.get(folder) ?? folderLink(folder)
}

export function FolderView({ folder, from }: FolderViewProps): JSX.Element {
  const listing = useSignal<FolderResponse | undefined>(undefined)
  const load = async (): Promise<void> => {
    lastPages.set(folder, folderLink(folder, from))
    const place = { prefix: toBase64(folder), after: toBase64(from ?? NO_BYTES) }
    listing.value = await askFolder({ ...place, limit: PAGE_ROWS, withDetails: true })
  }
  const error = useRefreshed(load, storeRevision.value).value
  const mayAdd = folder === '' ? mayWriteAnyKey() : mayWritePrefix(folder)
  useCommands(() => [
    ...(mayAdd
      ? [{ title: t('newKey'), shortcut: 'n', run: () => follow(newKeyLink(folder)) }]
      : []),
    ...(folder
      ? [{ title: t('goBack'), shortcut: 'Escape', run: () => follow(linkAbove(folder)) }]
      : []),
  ])
  const limitsOf = useLimits()
  const page = listing.value
  return (
    <article>
      <Title name={folder} />
      {page && <Toolbar folder={folder} page={page} mayAdd={mayAdd} />}
      <Quotas limits={limitsOf(folder)} />
      {page?.isPartial && <ScopeNote />}
      <Problem error={error} />
      {page === undefined ? (
        error === undefined && <Loading />
      ) : page.count === 0 && editedCell.value === undefined ? (
        <p class="empty">
          {t(page.isPartial ? 'noReadableKeys' : folder ? 'emptyFolder' : 'noKeys')}
        </p>
      ) : (
        <>
          <KeyTable rows={rowsOf(page)} folder={folder} />
          <div class="foot">
            <p class="hints">
              <kbd>↑</kbd> <kbd>↓</kbd> {t('hintMove')} <kbd>Enter</kbd> {t('hintOpen')}
              {mayAdd && (
                <>
                  {' '}
                  <kbd>e</kbd> {t('hintEdit')}
                </>
              )}{' '}
              <kbd>/</kbd> {t('hintSearch')}
            </p>
            <Pager folder={folder} from={from} next={page.next} />
          </div>
        </>
      )}
    </article>
  )
}

interface ToolbarProps {
  readonly folder: Bytes
  readonly page: FolderResponse
  readonly mayAdd: boolean
}

/** Actions on the whole folder are offered only to a user who can see all of it. */
function Toolbar({ folder, page: { count, isPartial }, mayAdd }: ToolbarProps): JSX.Element {
  const name = shown(folder)
  const isWhole = count > 0 && !isPartial
  return (
    <div class="toolbar">
      <p class="facts">
        <span>{isPartial ? t('readableCount', { count }) : keyCount(count)}</span>
        <a href={linkTo('history', { folder: name })}>{t('history')}</a>
        {!isPartial && <a href={linkToPast(folder, {})}>{t('asItWas')}</a>}
        {!isPartial && <a href={linkTo('live', { folder: name })}>{t('live')}</a>}
        {!isPartial && <a href={sizesLink(folder)}>{t('sizes')}</a>}
      </p>
      <div class="actions">
        {mayAdd && (
          <a class="button" href={newKeyLink(folder)}>
            {t('newKey')}
          </a>
        )}
        {mayAdd && <Import folder={folder} />}
        {isWhole && <Export folder={folder} />}
        {!isPartial && folder !== '' && <Comparison folder={folder} />}
        {isWhole && folder !== '' && mayAdd && <FolderDeletion folder={folder} count={count} />}
      </div>
    </div>
  )
}

function Pager({
  folder,
  from,
  next,
}: FolderViewProps & Pick<FolderResponse, 'next'>): JSX.Element {
  const here = folderLink(folder, from)
  const later = next === null ? undefined : folderLink(folder, fromBase64(next))
  const earlier = previousPages.get(here)
  return (
    <p class="actions">
      {from !== undefined && (
        <a class="button" href={earlier ?? folderLink(folder)}>
          {t(earlier ? 'previousPage' : 'firstPage')}
        </a>
      )}
      {later && (
        <a class="button" href={later} onClick={() => previousPages.set(later, here)}>
          {t('nextPage')}
        </a>
      )}
    </p>
  )
}
