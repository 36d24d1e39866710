/** The pane beside the tree: a key, a folder, the form for a new key, or a hint. */

import type { JSX } from 'preact'
import { fromShown, shown, type Bytes } from '../bytes.ts'
import { goTo, linkTo, route } from '../route.ts'
import { IS_READ_ONLY } from '../shell-mode.ts'
import { t } from './texts.ts'
import { FolderView } from './folder-view.tsx'
import { KeyView } from './key-view.tsx'
import { NewKey } from './new-key.tsx'

/** Reads the selection from the URL. */
export function selected(name: 'key' | 'folder' | 'new'): Bytes | undefined {
  const text = route.value.parameters.get(name)
  return text === null ? undefined : fromShown(text)
}

interface SelectionProps {
  /** The store has no keys. */
  readonly isEmpty: boolean
  readonly onChanged: (key: Bytes) => void
}

export function Selection({ isEmpty, onChanged }: SelectionProps): JSX.Element {
  const [key, folder, start] = [selected('key'), selected('folder'), selected('new')]
  if (start !== undefined) {
    const onCreated = (created: Bytes): void => {
      onChanged(created)
      goTo('keys', { key: shown(created) })
    }
    return <NewKey key={`new ${start}`} start={start} onCreated={onCreated} />
  }
  if (key !== undefined) return <KeyView key={`key ${key}`} name={key} onChanged={onChanged} />
  if (folder !== undefined) {
    return <FolderView key={`folder ${folder}`} folder={folder} onChanged={onChanged} />
  }
  return (
    <div class="empty">
      <p>{t(isEmpty ? 'noKeys' : 'pickKey')}</p>
      {isEmpty && !IS_READ_ONLY && (
        <a class="button primary" href={linkTo('keys', { new: '' })}>
          {t('newKey')}
        </a>
      )}
      <p class="quiet">{t('treeHelp')}</p>
    </div>
  )
}
