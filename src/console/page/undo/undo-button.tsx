/** The buttons that open the revert dialog. They are absent where the user may write nothing. */

import { signal } from '@preact/signals'
import type { JSX } from 'preact'
import { shown, type Bytes } from '../bytes.ts'
import { mayWrite, mayWriteAnyKey } from '../own-permissions.ts'
import { linkTo } from '../route.ts'
import { t } from './texts.ts'

interface Keys {
  /** A key, or the prefix of a folder. */
  readonly name: Bytes
  readonly isFolder?: boolean
}

/** Undoes what these revisions did to the keys, and nothing else. */
export interface Undo extends Keys {
  readonly revisions: readonly number[]
}

/** Makes the keys what they were at a revision. */
export interface Back extends Keys {
  readonly revision: number
}

/** Gives keys the values from a file or from another folder. Both lists are in key order. */
export interface Apply extends Keys {
  /** The name of that file or folder. */
  readonly source: string
  /** A key without a value is deleted. */
  readonly entries: readonly { readonly key: Bytes; readonly value: Bytes | undefined }[]
  /** The folder's keys that the source lacks. The user may choose to delete them too. */
  readonly surplus: readonly Bytes[]
  /** A sentence on the source's keys that are left out. */
  readonly note?: string | undefined
}

export type RevertTarget = Undo | Back | Apply

/** The subject of the dialog, while it is open. */
export const openTarget = signal<RevertTarget | undefined>(undefined)

/** Increases after each revert that wrote something. Pages that do not watch reload on it. */
export const revertCount = signal(0)

export function openUndo(target: RevertTarget): void {
  openTarget.value = target
}

export function UndoButton({
  label = 'undo',
  ...target
}: Undo & { readonly label?: 'undo' | 'undoChange' }): JSX.Element | null {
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
  if (!(target.isFolder ? mayWriteAnyKey() : mayWrite(target.name))) return null
  return (
    <button type="button" onClick={() => openUndo(target)}>
      {text}
    </button>
  )
}
