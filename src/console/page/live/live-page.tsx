/** Shows changes below a prefix as they happen. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { fromShown, shown, toText } from '../bytes.ts'
import { followKeys } from '../follow.ts'
import type { KeyEvent } from '../key-value.ts'
import { Problem } from '../ui/problem.tsx'
import { goTo, linkTo, route } from '../route.ts'
import { t } from './texts.ts'

/** The number of changes kept, and of characters shown per value. */
const KEPT = 500
const PREVIEW = 200
const RATE_MS = 5000

interface Line {
  readonly id: number
  readonly name: string
  readonly isDeletion: boolean
  readonly revision: number
  readonly text: string
  readonly time: Date
}

export function LivePage(): JSX.Element {
  const prefix = route.value.parameters.get('folder') ?? ''
  const filter = useSignal('')
  return (
    <div class="page">
      <div class="choice">
        <label>
          {t('livePrefix')}
          <input
            defaultValue={prefix}
            spellcheck={false}
            autocomplete="off"
            placeholder="/"
            onChange={(event) => goTo('live', { folder: event.currentTarget.value })}
          />
        </label>
        <label>
          {t('filter')}
          <input
            type="search"
            value={filter.value}
            onInput={(event) => (filter.value = event.currentTarget.value)}
          />
        </label>
      </div>
      <Changes key={prefix} prefix={prefix} filter={filter.value} />
    </div>
  )
}

function Changes({
  prefix,
  filter,
}: {
  readonly prefix: string
  readonly filter: string
}): JSX.Element {
  const lines = useSignal<readonly Line[]>([])
  /** Changes that arrived while paused. */
  const held = useSignal<readonly Line[]>([])
  const heldCount = useSignal(0)
  const isPaused = useSignal(false)
  const error = useSignal<unknown>(undefined)
  const next = useRef({ id: 0, revision: 0 })
  const nowMs = useSignal(Date.now())

  useEffect(
    () =>
      followKeys(fromShown(prefix), true, {
        begin: () => Promise.resolve(next.current.revision),
        onUpdate: ({ revision, events }) => {
          error.value = undefined
          next.current.revision = revision + 1
          const come = events.map((event) => lineOf(event, next.current.id++)).reverse()
          const list = isPaused.value ? held : lines
          if (isPaused.value) heldCount.value += come.length
          list.value = [...come, ...list.value].slice(0, KEPT)
        },
        onError: (thrown) => {
          error.value = thrown
          // Restart from the current revision, since the missed ones may have been compacted.
          next.current.revision = 0
        },
      }),
    [],
  )
  useEffect(() => {
    const timer = setInterval(() => (nowMs.value = Date.now()), 1000)
    return () => clearInterval(timer)
  }, [])

  const pause = (): void => {
    isPaused.value = !isPaused.value
    lines.value = [...held.value, ...lines.value].slice(0, KEPT)
    held.value = []
    heldCount.value = 0
  }
  const wanted = filter.toLowerCase()
  const seen = lines.value.filter(({ name, text }) =>
    `${name}\n${text}`.toLowerCase().includes(wanted),
  )
  return (
    <>
      <p class="actions">
        <button type="button" onClick={pause} aria-pressed={isPaused.value}>
          {isPaused.value ? t('resume') : t('pause')}
        </button>
        <span class="quiet" role="status">
          {isPaused.value
            ? t('unseen', { count: heldCount.value })
            : t('rate', { rate: rateOf(lines.value, nowMs.value) })}
        </span>
      </p>
      <Problem error={error.value} />
      {seen.length === 0 && error.value === undefined && <p class="empty quiet">{t('waiting')}</p>}
      <ol class="lines">
        {seen.map(({ id, name, isDeletion, revision, text, time }) => (
          <li key={id}>
            <time class="quiet">{time.toLocaleTimeString()}</time>
            <span class={`kind ${isDeletion ? 'deletedAt' : 'changedAt'}`}>
              {t(isDeletion ? 'deletedAt' : 'changedAt')}
            </span>
            <a href={linkTo('history', { key: name })} title={String(revision)}>
              {name}
            </a>
            <span class="text">{text}</span>
          </li>
        ))}
      </ol>
    </>
  )
}

function lineOf({ now, isDeletion }: KeyEvent, id: number): Line {
  const text = toText(now.value)?.slice(0, PREVIEW) ?? t('size', { bytes: now.value.length })
  const { modRevision: revision } = now
  return { id, name: shown(now.key), isDeletion, revision, text, time: new Date() }
}

function rateOf(lines: readonly Line[], nowMs: number): number {
  const since = nowMs - RATE_MS
  const count = lines.filter(({ time }) => time.getTime() >= since).length
  return Math.round((count * 1000) / RATE_MS)
}
