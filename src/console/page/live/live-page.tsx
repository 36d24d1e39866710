/** Shows changes below a prefix as they happen. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect, useMemo, useRef } from 'preact/hooks'
import { containsSecret } from '../../../transfer/secret-shapes.ts'
import { fromShown, shown, toText } from '../bytes.ts'
import { followKeys } from '../follow.ts'
import { CompactedError, type KeyEvent } from '../key-value.ts'
import { Problem } from '../ui/problem.tsx'
import { useCommands } from '../commands.ts'
import { now as clock, serverTime } from '../cluster-state.ts'
import { mayReadPrefix, readablePrefixes } from '../own-permissions.ts'
import { goTo, linkTo, parameter, setParameters } from '../route.ts'
import { isSilence } from '../server.ts'
import { Page } from '../ui/page.tsx'
import { ScopeNote } from '../ui/scope-note.tsx'
import { Secret } from '../ui/secret.tsx'
import { Clock } from '../ui/time.tsx'
import { kubernetesLabel } from '../kubernetes-label.ts'
import { t } from './texts.ts'
import { WatchPosition } from './watch-position.ts'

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
  readonly hasSecret: boolean
  /** Null for a change that arrived late. */
  readonly time: number | null
}

/** Stands for changes that could not be fetched. */
interface Gap {
  readonly id: number
}

interface Arrival {
  readonly time: number
  readonly count: number
}

export function LivePage(): JSX.Element {
  const prefixes = readablePrefixes.value.map(shown)
  const prefix = parameter('folder') ?? prefixes[0] ?? ''
  const filter = parameter('filter') ?? ''
  return (
    <Page title={t('live')}>
      <div class="choice">
        <label>
          {t('livePrefix')}
          <input
            key={prefix}
            defaultValue={prefix}
            list="readable-prefixes"
            spellcheck={false}
            autocomplete="off"
            placeholder={t('everyKey')}
            onChange={({ currentTarget }) => {
              goTo('live', { folder: currentTarget.value, filter: filter || undefined })
            }}
          />
          <datalist id="readable-prefixes">
            {prefixes.map((one) => one !== '' && <option key={one} value={one} />)}
          </datalist>
        </label>
        <label>
          {t('filter')}
          <input
            type="search"
            value={filter}
            placeholder={t('filterHelp')}
            onInput={(event) => setParameters({ filter: event.currentTarget.value || undefined })}
          />
        </label>
      </div>
      <ScopeNote />
      {mayReadPrefix(fromShown(prefix)) ? (
        <Changes key={prefix} prefix={prefix} filter={filter} />
      ) : (
        <p class="empty quiet">{t('notWatchable')}</p>
      )}
    </Page>
  )
}

function Changes({
  prefix,
  filter,
}: {
  readonly prefix: string
  readonly filter: string
}): JSX.Element {
  const lines = useSignal<readonly (Line | Gap)[]>([])
  /** Changes that arrived while paused. */
  const held = useSignal<readonly (Line | Gap)[]>([])
  const heldCount = useSignal(0)
  const isPaused = useSignal(false)
  const error = useSignal<unknown>(undefined)
  const wanted = useRef('')
  wanted.current = filter.toLowerCase()
  /** The arrival times of the latest changes, whether they match the filter or not. */
  const arrivals = useRef<readonly Arrival[]>([])
  const startTime = useRef(serverTime())

  useEffect(() => {
    const position = new WatchPosition()
    let nextId = 0
    const add = (newestFirst: readonly (Line | Gap)[]): void => {
      const list = isPaused.value ? held : lines
      list.value = [...newestFirst, ...list.value].slice(0, KEPT)
    }
    return followKeys(fromShown(prefix), true, {
      begin: () => Promise.resolve(position.resume()),
      onUpdate: (update) => {
        if (position.isAhead(update)) throw new CompactedError(0)
        error.value = undefined
        const time = serverTime()
        const come = position
          .take(update)
          .map((event) => lineOf(event, nextId++, position.isPast(event) ? null : time))
        const recent = arrivals.current.filter((one) => one.time >= time - RATE_MS)
        const count = come.filter((line) => line.time !== null).length
        arrivals.current = [...recent, { time, count }]
        // Filter on arrival too, or a busy key would push the wanted changes out of the list.
        const matching = come.filter((line) => matches(line, wanted.current))
        if (isPaused.value) heldCount.value += matching.length
        add(matching.reverse())
      },
      onError: (thrown) => {
        if (!(thrown instanceof CompactedError)) return void (error.value = thrown)
        position.skipTo(thrown.revision)
        add([{ id: nextId++ }])
      },
    })
  }, [])

  const pause = (): void => {
    isPaused.value = !isPaused.value
    lines.value = [...held.value, ...lines.value].slice(0, KEPT)
    held.value = []
    heldCount.value = 0
  }
  useCommands(() => [{ title: t(isPaused.value ? 'resume' : 'pause'), shortcut: 'p', run: pause }])
  const seen = lines.value.filter((line) => !('name' in line) || matches(line, wanted.current))
  return (
    <section>
      <p class="actions">
        <button type="button" onClick={pause}>
          {isPaused.value ? t('resume') : t('pause')}
        </button>
        <span class="quiet">
          {isPaused.value
            ? t('unseen', { count: heldCount.value })
            : t('rate', { rate: rateOf(arrivals.current, startTime.current, clock.value) })}
        </span>
      </p>
      <Problem error={isSilence(error.value) ? undefined : error.value} />
      {seen.length === 0 && error.value === undefined && <p class="empty quiet">{t('waiting')}</p>}
      <ol class="lines">
        {seen.map((line) =>
          'name' in line ? (
            <Row key={line.id} line={line} />
          ) : (
            <li key={line.id} class="gap">
              {t('gap')}
            </li>
          ),
        )}
      </ol>
    </section>
  )
}

/** A line never changes, so a new one does not render the hundreds below it again. */
function Row({ line }: { readonly line: Line }): JSX.Element {
  const { name, isDeletion, revision, text, hasSecret, time } = line
  const deleted = t('deleted')
  return useMemo(
    () => (
      <li>
        <Clock time={time} withSeconds />
        <a href={linkTo('history', { key: name })} title={String(revision)}>
          {name}
        </a>
        {isDeletion ? (
          <span class="absent">{deleted}</span>
        ) : (
          <span class="text">
            <Secret name={fromShown(name)} hasSecret={hasSecret}>
              {text}
            </Secret>
          </span>
        )}
      </li>
    ),
    [line, deleted],
  )
}

function lineOf({ now, isDeletion }: KeyEvent, id: number, time: number | null): Line {
  const text =
    kubernetesLabel(now.value) ??
    toText(now.value)?.slice(0, PREVIEW) ??
    t('size', { bytes: now.value.length })
  const { modRevision: revision } = now
  // A character has up to four bytes.
  const hasSecret = containsSecret(now.value.slice(0, 4 * PREVIEW))
  return { id, name: shown(now.key), isDeletion, revision, text, hasSecret, time }
}

function matches({ name, text }: Line, wanted: string): boolean {
  return `${name}\n${text}`.toLowerCase().includes(wanted)
}

function rateOf(arrivals: readonly Arrival[], startMs: number, tickMs: number): number {
  const nowMs = Math.max(tickMs, arrivals.at(-1)?.time ?? 0)
  const recent = arrivals.filter(({ time }) => time >= nowMs - RATE_MS)
  // A page that has just opened has watched for less than the whole period.
  const periodMs = Math.min(RATE_MS, Math.max(1000, nowMs - startMs))
  return Math.round((recent.reduce((sum, { count }) => sum + count, 0) * 1000) / periodMs)
}
