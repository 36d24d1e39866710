/** The key tree, with standard keyboard navigation. */

import type { JSX } from 'preact'
import { useRef } from 'preact/hooks'
import type { Bytes } from '../bytes.ts'
import type { KeyTree, TreeRow } from '../key-tree.ts'
import { number } from '../language.ts'
import { folderLink, follow, keyLink, nameWithin } from './address.ts'
import { t } from './texts.ts'

interface TreeViewProps {
  readonly tree: KeyTree
  readonly rows: readonly TreeRow[]
  readonly selected: Bytes | undefined
}

export function TreeView({ tree, rows, selected }: TreeViewProps): JSX.Element {
  const list = useRef<HTMLUListElement>(null)
  const hasSelected = rows.some((row) => 'key' in row && row.key === selected)

  const toggle = ({ key, isOpen }: Extract<TreeRow, { type: 'folder' }>): void => {
    if (isOpen) tree.close(key)
    else void tree.open(key)
  }
  const activate = (row: TreeRow): void => {
    // Selecting a folder opens it; a second click closes it.
    if (row.type === 'folder') {
      if (row.key === selected) toggle(row)
      else follow(folderLink(row.key))
    } else if (row.type === 'key') follow(keyLink(row.key))
    else if (row.type === 'more') void tree.more(row.parent)
    else void tree.restart(row.parent)
  }

  const move = (event: KeyboardEvent): void => {
    const items = [...(list.current?.children ?? [])] as HTMLElement[]
    const at = items.indexOf(document.activeElement as HTMLElement)
    const row = rows[at]
    const target = row && targetOf(event.key, row, at, rows)
    if (row === undefined || target === undefined) return
    event.preventDefault()
    if (target === 'activate') activate(row)
    else if (target !== 'toggle') items[target]?.focus()
    else if (row.type === 'folder') toggle(row)
  }

  return (
    <ul class="tree" role="tree" aria-label={t('keys')} ref={list} onKeyDown={move}>
      {rows.map((row, i) => {
        const isSelected = 'key' in row && row.key === selected
        return (
          <li
            key={`${row.type} ${'key' in row ? row.key : row.parent}`}
            role="treeitem"
            class={row.type}
            aria-level={row.depth + 1}
            aria-selected={isSelected}
            aria-expanded={row.type === 'folder' ? row.isOpen : undefined}
            tabIndex={isSelected || (!hasSelected && i === 0) ? 0 : -1}
            style={{ '--depth': row.depth }}
            onClick={() => activate(row)}
          >
            <RowText row={row} />
          </li>
        )
      })}
    </ul>
  )
}

function RowText({ row }: { readonly row: TreeRow }): JSX.Element {
  if (row.type !== 'folder' && row.type !== 'key') {
    return <span>{row.type === 'more' ? `${t('more')}…` : `↑ ${t('toStart')}`}</span>
  }
  return (
    <>
      <span class="name">{nameWithin(row.parent, row.key)}</span>
      {row.type === 'folder' && <span class="count">{number(row.count)}</span>}
    </>
  )
}

/** Maps a key press to the row to focus, or to an action on the focused row. */
function targetOf(
  key: string,
  row: TreeRow,
  at: number,
  rows: readonly TreeRow[],
): number | 'activate' | 'toggle' | undefined {
  switch (key) {
    case 'ArrowDown':
      return Math.min(at + 1, rows.length - 1)
    case 'ArrowUp':
      return Math.max(at - 1, 0)
    case 'Home':
      return 0
    case 'End':
      return rows.length - 1
    case 'ArrowRight':
      return row.type !== 'folder' ? undefined : row.isOpen ? at + 1 : 'toggle'
    case 'ArrowLeft':
      if (row.type === 'folder' && row.isOpen) return 'toggle'
      return rows.findIndex((other) => other.type === 'folder' && other.key === row.parent)
    case 'Enter':
    case ' ':
      return 'activate'
    default:
      return undefined
  }
}
