/** The dialog of every undo: a preview, then progress, then the result. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import type { LeftKeys, PreviewResponse, RevertResponse } from '../../revert-types.ts'
import { fromBase64, shown } from '../bytes.ts'
import { writeBlocker } from '../cluster-state.ts'
import { isSilence } from '../server.ts'
import { Dialog } from '../ui/dialog.tsx'
import { focused } from '../ui/focused.ts'
import { Problem } from '../ui/problem.tsx'
import { SchemaProblems, useSchemaProblems } from '../ui/schema-problems.tsx'
import { MessageField } from '../ui/write-message.tsx'
import { WriteWarning } from '../ui/write-warning.tsx'
import { Preview, usePreview } from './preview.tsx'
import type { Apply, RevertTarget } from './revert-target.ts'
import { NO_PROGRESS, revertStep, writtenCount } from './steps.ts'
import { confirmText, t, textsOf } from './texts.ts'
import { openTarget, openUndo, revertCount } from './undo-button.tsx'

const NO_ENTRIES: Apply['entries'] = []

export function RevertDialog(): JSX.Element | null {
  useEffect(() => close, [])
  return openTarget.value ? <Revert key={openTarget.value} target={openTarget.value} /> : null
}

function close(): void {
  openTarget.value = undefined
}

function Revert({ target }: { readonly target: RevertTarget }): JSX.Element {
  const t = textsOf(target)
  const loaded = usePreview(target)
  const problems = useSchemaProblems('entries' in target ? target.entries : NO_ENTRIES)
  const progress = useSignal<RevertResponse | undefined>(undefined)
  const state = useSignal<'idle' | 'running' | 'stopping'>('idle')
  const error = useSignal<unknown>(undefined)
  const message = useSignal('')
  const isRunning = state.value !== 'idle'
  useEffect(() => {
    if (!isRunning) return undefined
    const warn = (event: Event): void => event.preventDefault()
    addEventListener('beforeunload', warn)
    return () => {
      removeEventListener('beforeunload', warn)
      // The dialog also goes away when the user logs out.
      if (state.peek() === 'running') state.value = 'stopping'
    }
  }, [isRunning])

  const run = async (preview: PreviewResponse): Promise<void> => {
    let sum = (progress.value ??= NO_PROGRESS)
    error.value = undefined
    state.value = 'running'
    try {
      while (sum.next !== null && state.peek() === 'running') {
        sum = progress.value = await revertStep(target, preview, sum, message.value)
        if (sum.error !== null) throw new Error(sum.error)
      }
    } catch (thrown) {
      error.value = thrown
      if (isSilence(thrown)) progress.value = { ...sum, revisions: null }
    }
    state.value = 'idle'
    revertCount.value++
  }

  const preview = loaded.preview.value?.next === null ? loaded.preview.value : undefined
  const count = preview === undefined ? 0 : writtenCount(preview)
  const sum = progress.value
  const canRun = preview !== undefined && count > 0 && !isRunning && sum?.next !== null
  const revisions = isRunning ? [] : (sum?.revisions ?? [])
  const [title, detail] = headingOf(target)
  return (
    <Dialog label={title} class="wide" onClose={() => isRunning || close()}>
      <div>
        <h2>{title}</h2>
        <p class="quiet">
          <code>{target.name === '' ? t('allKeys') : shown(target.name)}</code> · {detail}
        </p>
      </div>
      {sum === undefined && 'entries' in target && <ApplyOptions target={target} />}
      {sum === undefined ? (
        <Preview {...loaded} />
      ) : (
        <Result target={target} sum={sum} count={count} isRunning={isRunning} />
      )}
      <SchemaProblems problems={problems} />
      <Problem error={error.value} />
      {canRun && <MessageField text={message} />}
      {canRun && <WriteWarning />}
      <p class="actions end undo-actions">
        {revisions.length > 0 && (
          <button
            type="button"
            onClick={() =>
              openUndo({ name: target.name, isFolder: target.isFolder === true, revisions })
            }
          >
            {t('redo')}
          </button>
        )}
        {isRunning ? (
          <button
            key="stop"
            type="button"
            disabled={state.value === 'stopping'}
            onClick={() => (state.value = 'stopping')}
          >
            {t('stop')}
          </button>
        ) : (
          <button key="close" type="button" ref={focused} autofocus onClick={close}>
            {t(sum === undefined && (count > 0 || preview === undefined) ? 'cancel' : 'close')}
          </button>
        )}
        {canRun && (
          <button
            type="button"
            class="primary"
            disabled={writeBlocker.value !== undefined || problems?.length !== 0}
            onClick={() => void run(preview)}
          >
            {sum === undefined ? confirmText(target, count, preview.counts.delete) : t('resume')}
          </button>
        )}
      </p>
    </Dialog>
  )
}

/** Choosing to prune opens the dialog again, with a preview of those deletions. */
function ApplyOptions({ target }: { readonly target: Apply }): JSX.Element {
  const { entries, surplus, source, notes = [] } = target
  const kept = entries.filter(({ value }) => value !== undefined)
  const prunes = kept.length < entries.length
  const toggle = (): void => {
    const deleted = prunes ? [] : surplus.map((key) => ({ key, value: undefined }))
    openUndo({ ...target, entries: [...kept, ...deleted].sort((a, b) => (a.key < b.key ? -1 : 1)) })
  }
  return (
    <>
      {notes.map((note) => (
        <p key={note} class="caution">
          {note}
        </p>
      ))}
      {surplus.length > 0 && (
        <label class="check">
          <input type="checkbox" checked={prunes} onChange={toggle} />
          {t('prune', { count: surplus.length, source })}
        </label>
      )}
    </>
  )
}

function headingOf(target: RevertTarget): [title: string, detail: string] {
  if ('entries' in target) return [t('applyTitle'), t('fromSource', { source: target.source })]
  if ('revision' in target) {
    const title = t(target.isFolder ? 'putFolderBack' : 'backToValue')
    return [title, t('asAtRevision', { revision: String(target.revision) })]
  }
  const { length: count, 0: revision } = target.revisions
  return [
    t('undo'),
    count === 1
      ? t('undoneRevision', { revision: String(revision) })
      : t('undoneRevisions', { count }),
  ]
}

interface ResultProps {
  readonly target: RevertTarget
  readonly sum: RevertResponse
  /** The number of keys that the preview promised. */
  readonly count: number
  readonly isRunning: boolean
}

function Result({ target, sum, count, isRunning }: ResultProps): JSX.Element {
  const t = textsOf(target)
  const { reverted: done, next, revisions } = sum
  const isDone = next === null
  return (
    <>
      <p class={isRunning ? undefined : isDone ? 'notice' : 'caution'} role="status">
        {isDone
          ? t('done', { count: done })
          : t(isRunning ? 'progress' : 'stopped', { done, count })}
        {revisions === null && done < count && ` ${t('maybeMore')}`}
      </p>
      {isRunning && (
        <progress
          class="undo-progress"
          max={count}
          value={done}
          aria-label={t('progress', { done, count })}
        />
      )}
      <Left reason="conflict" left={sum.conflict} />
      <Left reason="tooLarge" left={sum.tooLarge} />
      <Left reason="badValue" left={sum.badValue} />
    </>
  )
}

function Left({
  reason,
  left: { count, keys },
}: {
  readonly reason: 'conflict' | 'tooLarge' | 'badValue'
  readonly left: LeftKeys
}): JSX.Element | null {
  if (count === 0) return null
  return (
    <div class="undo-group undo-conflict">
      <h3>{t(reason, { count })}</h3>
      <ul>
        {keys.map((key) => (
          <li key={key}>
            <code>{shown(fromBase64(key))}</code>
          </li>
        ))}
      </ul>
      {keys.length < count && <p class="quiet">{t('andMore', { count: count - keys.length })}</p>}
    </div>
  )
}
