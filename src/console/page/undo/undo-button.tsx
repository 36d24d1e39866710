/** The buttons that open the revert dialog. They are absent where the user may write nothing. */

import { signal } from '@preact/signals'
import type { JSX } from 'preact'
import { shown, type Bytes } from '../bytes.ts'
import { isStandby } from '../cluster-state.ts'
import { mayWrite, mayWriteAnyKey } from '../own-permissions.ts'
import { linkTo } from '../route.ts'
import { userSignal } from '../session.ts'
import type { Back, RevertTarget, Undo } from './revert-target.ts'
import { t } from './texts.ts'

/** The subject of the dialog, while it is open. */
export const openTarget = userSignal<RevertTarget | undefined>(undefined)

/** Increases after each revert that wrote something. Pages that do not watch reload on it. */
export const revertCount = signal(0)

export function openUndo(target: RevertTarget): void {
  openTarget.value = target
}

export function UndoButton({
  label = 'undo',
  ...target
}: Undo & {
  readonly label?: 'undo' | 'undoChange' | 'undoTogether' | 'undoWhole'
}): JSX.Element | null {
  return <RevertButton target={target} text={t(label)} />
}

export function BackButton(target: Back): JSX.Element | null {
  return (
    <RevertButton target={target} text={t(target.isFolder ? 'putFolderBack' : 'backToValue')} />
  )
}

/** Returns the address of a folder's past. The default moment is just before its latest change. */
export function linkToPast(
  folder: Bytes,
  { rev, at }: { readonly rev?: number; readonly at?: number } = {},
): string {
  const time = at === undefined ? undefined : new Date(at).toISOString()
  return linkTo('past', { folder: shown(folder), rev: rev?.toString(), at: time })
}

function RevertButton({
  target,
  text,
}: {
  readonly target: RevertTarget
  readonly text: string
}): JSX.Element | null {
  if (isStandby.value) return null
  if (!(target.isFolder ? mayWriteAnyKey() : mayWrite(target.name))) return null
  return (
    <button type="button" onClick={() => openUndo(target)}>
      {text}
    </button>
  )
}
