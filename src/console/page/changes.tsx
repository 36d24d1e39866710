/** Lists and follows the changes of a key, each with a diff and a way to undo it. */

import { computed, useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import type { ListedChange, HistoryResponse, HistoryRequest } from '../api-types.ts'
import { fromBase64, NO_BYTES, toBase64, type Bytes } from './bytes.ts'
import { member } from './cluster-state.ts'
import { MaskedDifference } from './difference.tsx'
import { followState } from './follow.ts'
import { Problem } from './ui/problem.tsx'
import { ask } from './server.ts'
import { t } from './history/texts.ts'
import { Loading } from './ui/loading.tsx'
import { Clock } from './ui/time.tsx'
import { WriteMessage } from './ui/write-message.tsx'
import { BackButton, UndoButton } from './undo/undo-button.tsx'

const FIRST = 50
/** The most changes that the server returns. */
const MOST = 1000
/** The number of diffs that start expanded. */
const OPEN = 10

/** A compaction shortens the history without a change that a watch would report. */
const oldestRevision = computed(() => member.value?.oldest?.revision)

export function Changes({ name }: { readonly name: Bytes }): JSX.Element {
  const response = useSignal<HistoryResponse | undefined>(undefined)
  const limit = useSignal(FIRST)
  const error = useSignal<unknown>(undefined)
  const read = async (abort: AbortSignal): Promise<number> => {
    const request: HistoryRequest = { key: toBase64(name), limit: limit.value }
    response.value = await ask<HistoryResponse>('api/history', request, abort)
    error.value = undefined
    return response.value.revision
  }
  useEffect(
    () => followState(name, false, { read, onError: (thrown) => (error.value = thrown) }),
    [limit.value, oldestRevision.value],
  )

  const { changes = [], more = false, compactedRevision = 0 } = response.value ?? {}
  const end =
    compactedRevision > 0
      ? t('compacted', { revision: String(compactedRevision) })
      : changes.length > 0
        ? t('startOfHistory')
        : ''
  return (
    <>
      <Problem error={error.value} />
      {response.value === undefined && error.value === undefined && <Loading />}
      <ol class="changes">
        {changes.map((change, i) => (
          <ChangeView
            key={`${change.revision} ${change.version}`}
            change={change}
            isOpen={i < OPEN}
            isCurrent={i === 0}
            compactedRevision={compactedRevision}
          />
        ))}
      </ol>
      {response.value !== undefined && changes.length === 0 && (
        <p class="empty">{t('noHistory')}</p>
      )}
      {more
        ? limit.value < MOST && (
            <button type="button" onClick={() => (limit.value = Math.min(MOST, limit.value * 4))}>
              {t('more')}…
            </button>
          )
        : end !== '' && <p class="cut quiet">{end}</p>}
    </>
  )
}

interface ChangeViewProps {
  readonly change: ListedChange
  readonly isOpen: boolean
  /** This is the key's latest change. */
  readonly isCurrent: boolean
  readonly compactedRevision: number
}

function ChangeView(props: ChangeViewProps): JSX.Element {
  const { change, isOpen, isCurrent, compactedRevision } = props
  const { revision, version, value, previous, lease, time, user } = change
  const isDeletion = version === 0
  const kind = isDeletion ? 'deletedAt' : version === 1 ? 'createdAt' : 'changedAt'
  const name = fromBase64(change.key)
  const bytes = (text: string | null): Bytes => (text === null ? NO_BYTES : fromBase64(text))
  return (
    <li class="card">
      <details open={isOpen}>
        <summary>
          <span class={`kind ${kind}`}>{t(kind)}</span>
          <span class="quiet">{t('revision', { revision: String(revision) })}</span>
          {time !== null && (
            <span class="quiet">
              <Clock time={time} withSeconds />
            </span>
          )}
          {user !== '' && <span class="change-user">{user}</span>}
          {lease !== '0' && (
            <span class="quiet">{t('leased', { lease: BigInt(lease).toString(16) })}</span>
          )}
          {isCurrent && !isDeletion && <span class="badge">{t('isCurrent')}</span>}
          <WriteMessage text={change.message} />
        </summary>

        {value === null ? (
          <p class="quiet">{t('unknownValue')}</p>
        ) : isDeletion ? (
          <MaskedDifference name={name} before={bytes(value)} after={undefined} />
        ) : (
          <MaskedDifference name={name} before={bytes(previous)} after={bytes(value)} />
        )}
      </details>
      {lease === '0' && (
        <p class="actions">
          {isCurrent
            ? revision > compactedRevision && (
                <UndoButton name={name} revisions={[revision]} label="undoChange" />
              )
            : !isDeletion && (
                <BackButton name={name} revision={Math.max(revision, compactedRevision)} />
              )}
        </p>
      )}
    </li>
  )
}
