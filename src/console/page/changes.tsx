/** Lists the changes of a key or a prefix, each with a diff and a restore button. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import type { Change, HistoryResponse, HistoryRequest } from '../api-types.ts'
import { fromBase64, NO_BYTES, shown, toBase64, type Bytes } from './bytes.ts'
import { Difference } from './difference.tsx'
import { putKeys, readKey, saveKey } from './key-value.ts'
import { useLoaded } from './loaded.ts'
import { Problem } from './ui/problem.tsx'
import { linkTo } from './route.ts'
import { ask } from './server.ts'
import { IS_READ_ONLY } from './shell-mode.ts'
import { t } from './history/texts.ts'

const FIRST = 50
/** The most changes that the server returns. */
const MOST = 1000
/** The default of --max-txn-ops. */
const TXN_MAX = 128
/** The number of diffs that start expanded. */
const OPEN = 10

interface ChangesProps {
  readonly name: Bytes
  readonly isFolder: boolean
  /** The number of changes to load initially. */
  readonly first?: number
}

export function Changes({ name, isFolder, first = FIRST }: ChangesProps): JSX.Element {
  const response = useSignal<HistoryResponse | undefined>(undefined)
  const limit = useSignal(first)
  const notice = useSignal('')
  const error = useSignal<unknown>(undefined)
  const load = async (): Promise<void> => {
    const request: HistoryRequest = { key: toBase64(name), isFolder, limit: limit.value }
    response.value = await ask<HistoryResponse>('api/history', request)
  }
  const onError = (thrown: unknown): void => void (error.value = thrown)
  useLoaded(load, error, [limit.value])

  const restore = async (change: Change): Promise<void> => {
    const key = fromBase64(change.key)
    const { found } = await readKey(key)
    const value = change.value === null ? NO_BYTES : fromBase64(change.value)
    const result = await saveKey(key, value, found?.modRevision ?? 0)
    if (result.type === 'saved') {
      notice.value = t('restored', { revision: String(result.revision) })
    }
    await load()
  }
  const restoreAll = async (deleted: readonly Change[]): Promise<void> => {
    const values = deleted.map(({ key, value }) => ({
      key: fromBase64(key),
      value: fromBase64(value ?? ''),
    }))
    const isDone = await putKeys(values, [])
    notice.value = isDone ? t('imported', { count: values.length }) : t('existsAlready')
    await load()
  }
  const { changes = [], more = false, compactedRevision = 0 } = response.value ?? {}
  const deleted = isFolder ? deletedKeys(changes) : []
  const newest = new Set<string>()
  const end =
    compactedRevision > 0
      ? t('compacted', { revision: String(compactedRevision) })
      : changes.length > 0
        ? t('startOfHistory')
        : ''
  return (
    <>
      <Problem error={error.value} />
      {notice.value !== '' && (
        <p class="notice" role="status">
          {notice.value}
        </p>
      )}
      {!IS_READ_ONLY && deleted.length > 1 && (
        <p class="actions">
          <button type="button" onClick={() => void restoreAll(deleted).catch(onError)}>
            {t('restoreAll', { count: deleted.length })}
          </button>
        </p>
      )}
      <ol class="changes">
        {changes.map((change, i) => {
          const isCurrent = !newest.has(change.key)
          newest.add(change.key)
          return (
            <ChangeView
              key={`${change.revision} ${change.key}`}
              change={change}
              isNamed={isFolder}
              isOpen={i < OPEN}
              isCurrent={isCurrent}
              onRestore={() => void restore(change).catch(onError)}
            />
          )
        })}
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

/**
 * Returns the latest deletion of each key that is still deleted, as many as fit in a transaction.
 */
function deletedKeys(changes: readonly Change[]): Change[] {
  const newest = new Map<string, Change>()
  for (const change of changes) if (!newest.has(change.key)) newest.set(change.key, change)
  const deleted = [...newest.values()].filter(
    ({ version, value }) => version === 0 && value !== null,
  )
  return deleted.slice(0, TXN_MAX)
}

interface ChangeViewProps {
  readonly change: Change
  readonly isNamed: boolean
  readonly isOpen: boolean
  /** This is the key's latest change. */
  readonly isCurrent: boolean
  readonly onRestore: () => void
}

function ChangeView(props: ChangeViewProps): JSX.Element {
  const { change, isNamed, isOpen, isCurrent, onRestore } = props
  const { revision, version, value, previous, lease, time } = change
  const isDeletion = version === 0
  const kind = isDeletion ? 'deletedAt' : version === 1 ? 'createdAt' : 'changedAt'
  const key = shown(fromBase64(change.key))
  const bytes = (text: string | null): Bytes => (text === null ? NO_BYTES : fromBase64(text))
  return (
    <li class="card">
      <details open={isOpen}>
        <summary>
          <span class={`kind ${kind}`}>{t(kind)}</span>
          {isNamed && <a href={linkTo('history', { key })}>{key}</a>}
          <span class="quiet">{t('revision', { revision: String(revision) })}</span>
          {time !== null && <time class="quiet">{new Date(time).toLocaleString()}</time>}
          {lease !== '0' && (
            <span class="quiet">{t('leased', { lease: BigInt(lease).toString(16) })}</span>
          )}
          {isCurrent && !isDeletion && <span class="badge">{t('isCurrent')}</span>}
          {!IS_READ_ONLY && value !== null && !(isCurrent && !isDeletion) && (
            <button
              type="button"
              onClick={(event) => {
                event.preventDefault()
                onRestore()
              }}
            >
              {t('restore')}
            </button>
          )}
        </summary>
        {value === null ? (
          <p class="quiet">{t('unknownValue')}</p>
        ) : isDeletion ? (
          <Difference before={bytes(value)} after={undefined} />
        ) : (
          <Difference before={bytes(previous)} after={bytes(value)} />
        )}
      </details>
    </li>
  )
}
