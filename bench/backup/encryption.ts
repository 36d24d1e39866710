/**
 * encryption: measures the time and peak memory of a backup and a restore, with and without a key.
 */

import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import path from 'node:path'
import type { Options } from '../options.ts'
import { count, fixed, median, table } from '../report/table.ts'
import { fill } from '../requests/comparison.ts'
import type { Endpoint, Target } from '../servers/server-process.ts'
import { withServer } from '../turns.ts'
import { runTool } from './backup.ts'

type Run = Awaited<ReturnType<typeof runTool>>

export interface EncryptionSample {
  readonly hasKey: boolean
  readonly fileBytes: number
  readonly backup: Run
  readonly restore: Run
}

/** Returns the rounds of each case. The smaller store has a tenth of the keys. */
export async function benchEncryption(
  target: Target,
  options: Options,
): Promise<EncryptionSample[][]> {
  const cases: EncryptionSample[][] = []
  for (const keys of [Math.ceil(options.keys / 10), options.keys]) {
    await withServer(target, options, async (server) => {
      await fill(server, options, { count: keys, keySpace: keys })
      const plain: EncryptionSample[] = []
      const encrypted: EncryptionSample[] = []
      for (let round = 1; round <= options.rounds; round++) {
        plain.push(await measure(server, options, false))
        encrypted.push(await measure(server, options, true))
      }
      cases.push(plain, encrypted)
    })
  }
  return cases
}

async function measure(
  { host, port }: Endpoint,
  options: Options,
  hasKey: boolean,
): Promise<EncryptionSample> {
  const quorate = (...words: string[]) => runTool([process.execPath, options.server, ...words])
  const folder = mkdtempSync(path.join(options.dataDir, 'quorate-bench-'))
  const repository = path.join(folder, 'backups')
  const keyFile = path.join(folder, 'backup.key')
  const key = hasKey ? ['--backup-key-file', keyFile] : []
  try {
    if (hasKey) await quorate('backup-key', keyFile)
    const backup = await quorate('backup', repository, '--endpoints', `${host}:${port}`, ...key)
    const restore = await quorate(
      'restore',
      repository,
      '--data-dir',
      path.join(folder, 'data'),
      ...key,
    )
    const snapshot = readdirSync(repository).find((name) => name.endsWith('.db')) ?? ''
    return { hasKey, backup, restore, fileBytes: statSync(path.join(repository, snapshot)).size }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Shows medians over the rounds. */
export function encryptionTable(cases: readonly (readonly EncryptionSample[])[]): string {
  const rows = cases.map((rounds) => [
    rounds[0]?.hasKey ? 'with a key' : 'without',
    count(median(rounds.map(({ fileBytes }) => fileBytes / 1e6))),
    ...(['backup', 'restore'] as const).flatMap((step) => [
      fixed(median(rounds.map((one) => one[step].elapsedMs / 1000)), 1),
      count(median(rounds.map((one) => one[step].peakBytes / 2 ** 20))),
    ]),
  ])
  const headings = ['', 'file MB', 'backup s', 'its RSS MiB', 'restore s', 'its RSS MiB']
  return table(headings, rows, { names: 1 })
}
