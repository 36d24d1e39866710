/** Keys and folders as a table that works by keyboard, with values that are edited in place. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { Bytes } from '../bytes.ts'
import { useCommands } from '../commands.ts'
import { isAuthEnabled, mayWrite } from '../own-permissions.ts'
import { keyCount } from '../texts.ts'
import { Secret } from '../ui/secret.tsx'
import { Ago } from '../ui/time.tsx'
import { WriteMessage } from '../ui/write-message.tsx'
import { editorLink, folderLink, follow, keyLink, nameWithin, selected } from './address.ts'
import { CellEditor, editedCell as editing, fitsInCell, useKeptRows } from './cell-editor.tsx'
import { drafts } from './drafts.tsx'
import { excerptOf } from './excerpt.ts'
import type { Row } from './listing.ts'
import { confirmDeletion } from './key-deletion.tsx'
import { t } from './texts.ts'
import { ValueCell } from './value-cell.tsx'

interface KeyTableProps {
  readonly rows: readonly Row[]
  /** Names are shown without this prefix. */
  readonly folder: Bytes
  /** Called when the user presses the up arrow in the first row. */
  readonly onLeaveTop?: () => void
}

/** The row that had the focus last. It gets it back when the user returns to its table. */
let lastFocused: Bytes | undefined

export function KeyTable({ rows: listed, folder, onLeaveTop }: KeyTableProps): JSX.Element {
  const rows = useKeptRows(listed)
  const body = useRef<HTMLTableSectionElement>(null)
  const active = useSignal(lastFocused)
  const open = selected('key')
  const activeIndex = rows.findIndex(({ key }) => key === active.value)
  const tabStop = Math.max(0, activeIndex)
  const focusRow = (index: number): void =>
    body.current?.rows[index]?.querySelector<HTMLElement>('.row-link')?.focus()
  useLayoutEffect(() => {
    if (document.activeElement === document.body) focusRow(activeIndex)
  }, [open])
  useCommands(() =>
    open ? [] : [{ title: t('toTable'), shortcut: 'ArrowDown', run: () => focusRow(tabStop) }],
  )

  const edit = ({ key, details }: Row): void => {
    if (details === undefined || !mayWrite(key)) return
    if (key !== open && fitsInCell(key, details)) editing.value = key
    else follow(excerptOf(details).isBinary ? keyLink(key) : editorLink(key))
  }
  const onKey = (event: KeyboardEvent, row: Row, index: number): void => {
    const isInEditor = event.target instanceof Element && event.target.closest('form') !== null
    if (isInEditor || event.ctrlKey || event.metaKey || event.altKey) return
    const { key, details } = row
    if (event.key === 'ArrowUp' && index === 0) onLeaveTop?.()
    else if (event.key === 'ArrowUp') focusRow(index - 1)
    else if (event.key === 'ArrowDown') focusRow(index + 1)
    else if (event.key === 'Home') focusRow(0)
    else if (event.key === 'End') focusRow(rows.length - 1)
    else if (event.key === 'e') edit(row)
    else if (event.key !== 'Delete') return
    else if (details && mayWrite(key)) confirmDeletion(key, details.revision)
    event.preventDefault()
  }

  const valueOf = (row: Row, index: number): JSX.Element => {
    const { key, details, count = 0 } = row
    if (details === undefined) return <span class="quiet">{keyCount(count)}</span>
    if (editing.value !== key) {
      const onEdit = mayWrite(key) ? () => edit(row) : undefined
      return (
        <Secret name={key} hasSecret={details.hasSecret}>
          <ValueCell details={details} isTabStop={index === tabStop} onEdit={onEdit} />
        </Secret>
      )
    }
    const onClose = (hasFocus: boolean): void => {
      if (editing.value !== key) return
      editing.value = undefined
      if (hasFocus) focusRow(index)
    }
    return (
      <CellEditor
        name={key}
        details={details}
        isDeleted={!listed.includes(row)}
        onClose={onClose}
      />
    )
  }
  return (
    <div class="key-table">
      <table>
        <thead>
          <tr>
            <th class="key-name">{t('name')}</th>
            <th>{t('value')}</th>
            <th class="when">{t('changed')}</th>
            {isAuthEnabled.value && <th class="who">{t('changedBy')}</th>}
          </tr>
        </thead>
        <tbody ref={body}>
          {rows.map((row, index) => {
            const { key, details } = row
            return (
              <tr
                key={key}
                onKeyDown={(event) => onKey(event, row, index)}
                onFocusIn={() => (active.value = lastFocused = key)}
              >
                <th scope="row" class="key-name">
                  <a
                    class={details ? 'row-link' : 'row-link folder'}
                    href={details ? keyLink(key) : folderLink(key)}
                    aria-current={key === open ? 'true' : undefined}
                    tabIndex={index === tabStop ? 0 : -1}
                  >
                    {nameWithin(folder, key)}
                  </a>
                  {details?.isLeased && <span class="badge plain">{t('leasedMark')}</span>}
                  {details && drafts.find('edit', key) && (
                    <span class="badge warn">{t('draft')}</span>
                  )}
                </th>
                <td class="key-value">
                  {valueOf(row, index)}
                  <WriteMessage text={details?.message} />
                </td>
                <td class="when">{details && <Ago time={details.time} />}</td>
                {isAuthEnabled.value && <td class="who">{details?.user}</td>}
              </tr>
            )
          })}
        </tbody>
      </table>
    </div>
  )
}
