/** The buttons that export a folder to a file, and import one. */

import { signal } from '@preact/signals'
import type { JSX } from 'preact'
import { useRef } from 'preact/hooks'
import type { Bytes } from '../bytes.ts'
import { useCommands } from '../commands.ts'
import { Problem } from '../ui/problem.tsx'
import type { ExportFormat } from './export-file.ts'
import { useTask } from './task.ts'
import { t } from './texts.ts'

/** The choice lasts from one folder to the next. */
const format = signal<ExportFormat>('yaml')

export function Export({ folder }: { readonly folder: Bytes }): JSX.Element {
  const { isBusy, error, start } = useTask()
  const save = async (): Promise<void> =>
    (await import('./files.ts')).exportFolder(folder, format.value)
  useCommands(() => [{ title: t('export'), run: () => start(save) }])
  return (
    <>
      <span class="export">
        <button type="button" aria-busy={isBusy} onClick={() => start(save)}>
          {t(isBusy ? 'loading' : 'export')}
        </button>
        <select
          aria-label={t('exportFormat')}
          value={format.value}
          onChange={(event) => (format.value = event.currentTarget.value as ExportFormat)}
        >
          <option value="yaml">YAML</option>
          <option value="json">JSON</option>
        </select>
      </span>
      <Problem error={error} />
    </>
  )
}

export function Import({ folder }: { readonly folder: Bytes }): JSX.Element {
  const { isBusy, error, start } = useTask()
  const field = useRef<HTMLInputElement>(null)
  useCommands(() => [{ title: t('import'), run: () => field.current?.click() }])
  return (
    <>
      <button type="button" aria-busy={isBusy} onClick={() => field.current?.click()}>
        {t(isBusy ? 'loading' : 'import')}
      </button>
      <input
        ref={field}
        hidden
        type="file"
        onChange={({ currentTarget }) => {
          const [file] = currentTarget.files ?? []
          currentTarget.value = ''
          if (file !== undefined)
            start(async () => (await import('./files.ts')).importFile(file, folder))
        }}
      />
      <Problem error={error} />
    </>
  )
}
