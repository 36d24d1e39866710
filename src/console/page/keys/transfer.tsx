/** Exports a folder to a file, and imports such files. */

import { useSignal } from '@preact/signals'
import type { JSX } from 'preact'
import type { Bytes } from '../bytes.ts'
import { exportedKey, importedKeys, type KeyPair } from '../exported-keys.ts'
import { putKeys, readFolder, readModRevisions } from '../key-value.ts'
import { Problem } from '../ui/problem.tsx'
import { IS_READ_ONLY } from '../shell-mode.ts'
import { t } from './texts.ts'

/** Limits an export, because the browser builds the file in memory. */
const EXPORTED_MAX = 100_000
/** The default of --max-txn-ops. */
const TXN_MAX = 128

interface Plan {
  readonly pairs: readonly KeyPair[]
  /** Each key's mod revision when the file was chosen; 0 for a new key. */
  readonly modRevisions: readonly number[]
}

interface TransferProps {
  readonly folder: Bytes
  readonly count: number
  readonly onImported: (notice: string) => void
}

export function Transfer({ folder, count, onImported }: TransferProps): JSX.Element {
  const plan = useSignal<Plan | undefined>(undefined)
  const error = useSignal<unknown>(undefined)
  const onError = (thrown: unknown): void => void (error.value = thrown)

  const choose = async (file: File): Promise<void> => {
    error.value = undefined
    const pairs = importedKeys(await file.text())
    const modRevisions: number[] = []
    for (const part of partsOf(pairs)) {
      modRevisions.push(...(await readModRevisions(part.map(({ key }) => key))))
    }
    plan.value = { pairs, modRevisions }
  }
  const run = async ({ pairs, modRevisions }: Plan): Promise<void> => {
    let done = 0
    for (const part of partsOf(pairs)) {
      const isDone = await putKeys(part, modRevisions.slice(done, done + part.length))
      if (!isDone) throw new Error(t('importStopped', { count: done }))
      done += part.length
    }
    plan.value = undefined
    onImported(t('imported', { count: done }))
  }
  return (
    <>
      <p class="actions">
        <button
          type="button"
          disabled={count > EXPORTED_MAX}
          onClick={() => void saveFolder(folder).catch(onError)}
        >
          {t('export')}
        </button>
        {!IS_READ_ONLY && (
          <label class="button">
            {t('import')}…
            <input
              class="hidden"
              type="file"
              accept=".json"
              onChange={(event) => {
                const [file] = event.currentTarget.files ?? []
                event.currentTarget.value = ''
                if (file !== undefined) choose(file).catch(onError)
              }}
            />
          </label>
        )}
      </p>
      <Problem error={error.value} />
      {plan.value && (
        <Confirmation
          plan={plan.value}
          onConfirmed={(confirmed) => void run(confirmed).catch(onError)}
          onCancel={() => (plan.value = undefined)}
        />
      )}
    </>
  )
}

interface ConfirmationProps {
  readonly plan: Plan
  readonly onConfirmed: (plan: Plan) => void
  readonly onCancel: () => void
}

function Confirmation({ plan, onConfirmed, onCancel }: ConfirmationProps): JSX.Element {
  const known = plan.modRevisions.filter((revision) => revision !== 0).length
  return (
    <div class="card ask" role="alertdialog" aria-label={t('import')}>
      <p>{t('confirmImport', { count: plan.pairs.length, known })}</p>
      <p class="actions">
        <button type="button" class="primary" onClick={() => onConfirmed(plan)}>
          {t('import')}
        </button>
        <button type="button" onClick={onCancel}>
          {t('cancel')}
        </button>
      </p>
    </div>
  )
}

async function saveFolder(folder: Bytes): Promise<void> {
  const entries: string[] = []
  for await (const keys of readFolder(folder)) entries.push(...keys.map(exportedKey))
  const file = new Blob([`[\n${entries.join(',\n')}\n]\n`], { type: 'application/json' })
  const link = document.createElement('a')
  link.href = URL.createObjectURL(file)
  link.download = 'keys.json'
  link.click()
  URL.revokeObjectURL(link.href)
}

function partsOf(pairs: readonly KeyPair[]): KeyPair[][] {
  const count = Math.ceil(pairs.length / TXN_MAX)
  return Array.from({ length: count }, (_, i) => pairs.slice(i * TXN_MAX, (i + 1) * TXN_MAX))
}
