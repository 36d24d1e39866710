/** `quorate import --from …`: migrates a running cluster, or mirrors it. */

import { performance } from 'node:perf_hooks'
import type { Command } from 'commander'
import { keyFromText } from '../../base/key.ts'
import {
  clientCommand,
  exitOnSignal,
  parseWholeNumber,
  runClientCommand,
  UsageError,
} from '../client-command.ts'
import { ImportMetrics } from '../../mirror/import-metrics.ts'
import { runImport } from '../../mirror/importer.ts'
import { Lag } from '../../mirror/lag.ts'
import type { Proof } from '../../mirror/options.ts'
import { checkCopiesOfServices, orderedSections, type Section } from '../../mirror/sections.ts'
import { grouped, keysText, print } from '../output.ts'
import { sourceOptions, withSourceFlags, type SourceFlags } from '../source-flags.ts'

interface Flags extends SourceFlags {
  readonly prefix?: readonly string[]
  readonly destPrefix?: readonly string[]
  readonly overwrite?: boolean
  readonly cutOver?: boolean
  readonly maxTxnOps: number
  readonly listenMetricsUrl?: string
}

export function runImportCommand(words: readonly string[]): Promise<number> {
  const command = importCommand()
  return runClientCommand(command, words, async (to) => {
    const flags = command.opts<Flags>()
    const from = await sourceOptions(flags)
    const sections = sectionsOf(flags)
    const nowMs = (): number => performance.now()
    const lag = new Lag(nowMs)
    const metrics = new ImportMetrics(lag)
    if (flags.listenMetricsUrl !== undefined) {
      const { serveMetrics } = await import('../metrics-page.ts')
      await serveMetrics(flags.listenMetricsUrl, metrics.registry)
    }
    exitOnSignal()
    const report = (text: string): void => print([text])
    const { maxTxnOps, overwrite = false, cutOver = false } = flags
    const options = { from, to, sections, maxTxnOps, overwrites: overwrite, cutsOver: cutOver }
    const proof = await runImport(options, {
      metrics,
      lag,
      nowMs,
      report,
      progress: process.stderr,
    })
    if (proof === undefined)
      print(['this import has stopped: another process has taken it over with --cut-over'])
    else print(reportOf(proof))
    return 0
  })
}

export function importCommand(): Command {
  const description =
    'Copies the keys of a running cluster to another one, then follows changes until stopped. ' +
    'After a restart it resumes where it left off. To migrate: let it catch up, stop the writers, and ' +
    'run it once more with --cut-over; then point the clients to the new cluster.'
  const command = clientCommand('import', description)
    .option('--cut-over', 'finish the import once both sides are equal, and attach leases')
    .option('--prefix <text>', 'copy only keys with this prefix; may be repeated', append)
    .option('--dest-prefix <text>', 'prefix to use in the target; one for each --prefix', append)
    .option('--overwrite', 'allow changing and deleting keys that exist in the target')
    .option('--max-txn-ops <count>', "the target's --max-txn-ops", parseWholeNumber, 128)
    .option('--listen-metrics-url <url>', 'serve /metrics at this URL, including the lag')
  return withSourceFlags(command, 'target')
}

function append(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, text]
}

function sectionsOf({ prefix = [], destPrefix = [] }: Flags): readonly Section[] {
  if (destPrefix.length > 0 && destPrefix.length !== Math.max(prefix.length, 1)) {
    throw new UsageError('give --dest-prefix once for each --prefix, or not at all')
  }
  const prefixes = prefix.length === 0 ? [''] : prefix
  const sections = prefixes.map((from, i) => {
    return { from: keyFromText(from), to: keyFromText(destPrefix[i] ?? from) }
  })
  checkCopiesOfServices(sections)
  return orderedSections(sections)
}

function reportOf(proof: Proof): readonly string[] {
  const { revision, keys, leases, users, roles, isAuthEnabled, losses } = proof
  return [
    `equal: ${keysText(keys)} on both sides, at revision ${revision} of the source`,
    `leases, each with its full TTL: ${grouped(leases)}`,
    ...(users + roles > 0 ? [`users: ${users}, roles: ${roles}`] : []),
    ...(isAuthEnabled
      ? ['authentication is enabled on the new cluster; clients log in as before']
      : []),
    ...losses.map((loss) => `not carried over: ${loss}`),
    'the import is over: point the clients to the new cluster',
  ]
}
