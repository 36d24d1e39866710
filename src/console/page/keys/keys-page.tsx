/** The key browser: a search and a tree on the left, and a folder or a key on the right. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { NO_BYTES } from '../bytes.ts'
import { KeyTree } from '../key-tree.ts'
import { useLoaded } from '../loaded.ts'
import { parameter } from '../route.ts'
import { Loading } from '../ui/loading.tsx'
import { selected } from './address.ts'
import { DraftList } from './drafts.tsx'
import { Sizes } from './folder-sizes.tsx'
import { FolderView } from './folder-view.tsx'
import { KeyView } from './key-view.tsx'
import { askFolder, storeRevision, useRefreshed } from './listing.ts'
import { NewKey } from './new-key.tsx'
import { SearchField } from './search-field.tsx'
import { SearchResults } from './search-results.tsx'
import { t } from './texts.ts'
import { TreeView } from './tree-view.tsx'
import { lastChange } from './writes.ts'

export function KeysPage(): JSX.Element {
  const tree = useMemo(() => new KeyTree(askFolder), [])
  const text = parameter('q') ?? ''
  const isSearchAlone = text !== '' && (selected('key') ?? selected('new')) === undefined
  return (
    <div class={isSearchAlone ? 'panes searching' : 'panes'}>
      <section class="pane" aria-label={t('browse')}>
        <SearchField />
        {text === '' ? (
          <Tree tree={tree} />
        ) : (
          <SearchResults text={text} hasTitle={isSearchAlone} />
        )}
        <DraftList />
      </section>
      {!isSearchAlone && (
        <div class="pane content">
          <Selection />
        </div>
      )}
    </div>
  )
}

/** Shows no errors: the folder or key beside it fails in the same way, and says so. */
function Tree({ tree }: { readonly tree: KeyTree }): JSX.Element | null {
  const current = selected('key') ?? selected('folder')
  const error = useSignal<unknown>(undefined)
  useLoaded(() => tree.reveal(current ?? NO_BYTES), error, [current])
  const refresh = async (): Promise<void> => {
    await tree.refresh()
    // A key that the user has just created may be in a new folder.
    if (current !== undefined && lastChange.peek()?.name === current) await tree.reveal(current)
  }
  useRefreshed(refresh, storeRevision.value)
  const rows = tree.rows.value
  if (rows === undefined) return error.value === undefined ? <Loading /> : null
  return rows.length === 0 ? null : <TreeView tree={tree} rows={rows} selected={current} />
}

function Selection(): JSX.Element {
  const key = selected('key')
  const start = selected('new')
  if (start !== undefined) return <NewKey key={start} start={start} />
  if (key !== undefined) return <KeyView key={key} name={key} />
  const folder = selected('folder') ?? NO_BYTES
  if (parameter('sizes') !== undefined) return <Sizes key={folder} folder={folder} />
  const from = selected('from')
  return <FolderView key={JSON.stringify([folder, from])} folder={folder} from={from} />
}
