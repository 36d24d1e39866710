/** The key browser: a tree and a search on the left, one key or folder on the right. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { NO_BYTES, shown, type Bytes } from '../bytes.ts'
import { askFolder } from '../folders.ts'
import { KeyTree } from '../key-tree.ts'
import { useLoaded } from '../loaded.ts'
import { Problem } from '../ui/problem.tsx'
import { linkTo } from '../route.ts'
import { IS_READ_ONLY } from '../shell-mode.ts'
import { keyCount } from '../texts.ts'
import { t } from './texts.ts'
import { Search } from './search.tsx'
import { selected, Selection } from './selection.tsx'
import { TreeView } from './tree-view.tsx'

export function KeysPage(): JSX.Element {
  const tree = useMemo(() => new KeyTree(askFolder), [])
  const problem = useSignal<unknown>(undefined)
  const isSearching = useSignal(false)
  const folder = selected('folder')
  const current = selected('key') ?? folder
  const onError = (error: unknown): void => void (problem.value = error)
  useLoaded(() => tree.reveal(current ?? NO_BYTES), problem, [tree, current])
  const onChanged = (changed: Bytes): void => void tree.refresh(changed).catch(onError)
  const count = tree.count.value
  return (
    <div class="panes">
      <section class="pane" aria-label={t('keys')}>
        <Search isActive={isSearching} />
        <Problem error={problem.value} />
        {!isSearching.value && (
          <>
            <TreeView tree={tree} selected={current} />
            <p class="foot">
              <span>{count !== undefined && count > 0 && keyCount(count)}</span>
              {!IS_READ_ONLY && (
                <a class="button" href={linkTo('keys', { new: shown(folder ?? NO_BYTES) })}>
                  {t('newKey')}
                </a>
              )}
            </p>
          </>
        )}
      </section>
      <section class="pane content">
        <Selection isEmpty={count === 0} onChanged={onChanged} />
      </section>
    </div>
  )
}
