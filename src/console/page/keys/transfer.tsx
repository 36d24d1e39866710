/** Exports a folder to a file, and imports such files. */

import { signal, useSignal, type ReadonlySignal } from '@preact/signals'
import type { JSX } from 'preact'
import { useRef } from 'preact/hooks'
import { shown, type Bytes } from '../bytes.ts'
import { batchesOf, exportedKey, exportName, ImportError, importedKeys } from '../exported-keys.ts'
import { putKeys, readFolder, readModRevisions } from '../key-value.ts'
import { mayWrite } from '../own-permissions.ts'
import { confirmChange } from '../ui/confirmation.tsx'
import { Problem } from '../ui/problem.tsx'
import { t } from './texts.ts'
import { announce } from './writes.ts'

/** Limits an export, because the browser builds the file in memory. */
const EXPORTED_MAX = 100_000

export function Export({
  folder,
  count,
}: {
  readonly folder: Bytes
  readonly count: number
}): JSX.Element {
  const { isBusy, error, start } = useTask()
  const save = async (): Promise<void> => {
    if (count > EXPORTED_MAX) throw new Error(t('exportTooLarge', { count: EXPORTED_MAX }))
    const entries: string[] = []
    for await (const keys of readFolder(folder)) entries.push(...keys.map(exportedKey))
    const file = new Blob([`[\n${entries.join(',\n')}\n]\n`], { type: 'application/json' })
    const link = document.createElement('a')
    link.href = URL.createObjectURL(file)
    link.download = exportName(folder, new Date())
    link.click()
    URL.revokeObjectURL(link.href)
  }
  return (
    <>
      <button type="button" aria-busy={isBusy} onClick={() => start(save)}>
        {t(isBusy ? 'loading' : 'export')}
      </button>
      <Problem error={error} />
    </>
  )
}

export function Import({ folder }: { readonly folder: Bytes }): JSX.Element {
  const { isBusy, error, start } = useTask()
  const field = useRef<HTMLInputElement>(null)
  return (
    <>
      <button type="button" aria-busy={isBusy} onClick={() => field.current?.click()}>
        {t(isBusy ? 'loading' : 'import')}
      </button>
      <input
        ref={field}
        hidden
        type="file"
        accept=".json"
        onChange={({ currentTarget }) => {
          const [file] = currentTarget.files ?? []
          currentTarget.value = ''
          if (file !== undefined) start(() => confirmImport(file, folder))
        }}
      />
      <Problem error={error instanceof ImportError ? t(error.problem, error.values) : error} />
    </>
  )
}

function useTask(): {
  isBusy: boolean
  error: unknown
  start: (task: () => Promise<void>) => void
} {
  const state = useSignal<{ isBusy: boolean; error: unknown }>({ isBusy: false, error: undefined })
  const start = (task: () => Promise<void>): void => {
    if (state.value.isBusy) return
    state.value = { isBusy: true, error: undefined }
    const end = (error: unknown): void => void (state.value = { isBusy: false, error })
    task().then(end, end)
  }
  return { ...state.value, start }
}

/** Each batch is written only if its keys are still as they were when the file was chosen. */
async function confirmImport(file: File, folder: Bytes): Promise<void> {
  const pairs = importedKeys(new Uint8Array(await file.arrayBuffer()))
  const forbidden = pairs.find(({ key }) => !mayWrite(key))
  if (forbidden) throw new Error(t('importForbidden', { key: shown(forbidden.key) }))
  const batches = batchesOf(pairs)
  const modRevisions: number[][] = []
  for (const batch of batches)
    modRevisions.push(await readModRevisions(batch.map(({ key }) => key)))
  const known = modRevisions.flat().filter((revision) => revision !== 0).length
  const outside = pairs.filter(({ key }) => !key.startsWith(folder)).length

  const revisions: number[] = []
  const written = signal(0)
  // A second try continues after the batches that were written.
  const run = async (): Promise<void> => {
    const before = written.value
    try {
      for (const batch of batches.slice(revisions.length)) {
        const revision = await putKeys(batch, modRevisions[revisions.length] ?? [])
        if (revision === undefined) throw new Error(t('importStopped', { count: written.value }))
        revisions.push(revision)
        written.value += batch.length
      }
    } finally {
      const text = t('imported', { count: written.value })
      if (written.value > before)
        announce(text, commonPrefix(pairs.map(({ key }) => key)), [...revisions], true)
    }
  }
  const body = (
    <div class="stack">
      <p>{t(known > 0 ? 'importOverwrites' : 'importAllNew', { known })}</p>
      {outside > 0 && (
        <p class="caution">{t('importOutside', { count: outside, folder: shown(folder) })}</p>
      )}
      <Progress written={written} total={pairs.length} />
    </div>
  )
  const title = t('confirmImport', { count: pairs.length, file: file.name })
  confirmChange({ title, body, action: t('import'), run })
}

function Progress(props: {
  readonly written: ReadonlySignal<number>
  readonly total: number
}): JSX.Element | null {
  const count = props.written.value
  return count === 0 ? null : (
    <progress aria-label={t('imported', { count })} value={count} max={props.total} />
  )
}

function commonPrefix(keys: readonly Bytes[]): Bytes {
  return keys.reduce((prefix, key) => {
    let length = 0
    while (length < prefix.length && prefix[length] === key[length]) length++
    return prefix.slice(0, length) as Bytes
  })
}
