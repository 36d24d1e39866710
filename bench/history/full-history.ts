/**
 * history: three members with a backup and `--auto-compaction-mode space`, in five stages.
 *
 * 1. Settings and services, without history.
 * 2. The writes of 30 days, at full speed. Nothing may be compacted.
 * 3. More such days, until the history is full.
 * 4. Writers that never rest, for `--seconds`. No write may fail.
 * 5. Large values, on top of that history of small ones, until more than the quota is written. No
 *    write may fail.
 *
 * Time is compressed, so the members spare ten seconds instead of five minutes.
 */

import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { connect, type Client } from '../../src/client.ts'
import type { Options } from '../options.ts'
import { limited } from '../ordinary-day/deployment.ts'
import { count, fixed, table } from '../report/table.ts'
import { ServerCluster } from '../servers/server-cluster.ts'
import { environment, type Target } from '../servers/server-process.ts'
import { Cleanup } from '../storm/cleanup.ts'
import { Days } from './days.ts'

export interface HistorySample {
  readonly stage: string
  readonly revisions: number
  readonly keyShare: number
  readonly usedBytes: number
  readonly startMs: number
  readonly snapshotMs: number
  readonly snapshotBytes: number
  readonly backupBytes: number
}

interface Site {
  readonly target: Target
  readonly cluster: ServerCluster
  readonly folder: string
}

const MONTH_DAYS = 30
/** Small writes reach the limit for keys first, and large ones then fill this quota. */
const QUOTA_BYTES = 2 ** 29
/** The room above the mark must last for six steps. At this rate, each may take ten seconds. */
const FLOOD = { bytes: 1.25 * QUOTA_BYTES, bytesPerSecond: QUOTA_BYTES / 240 }
const COMPACTED = 'etcd_debugging_mvcc_compact_revision'

export async function benchHistory(target: Target, options: Options): Promise<HistorySample[]> {
  const cleanup = new Cleanup()
  const folder = mkdtempSync(join(options.dataDir, 'quorate-bench-'))
  cleanup.add(() => rmSync(folder, { recursive: true, force: true }))
  try {
    const cluster = await ServerCluster.start(
      { ...target, quotaBytes: QUOTA_BYTES },
      {
        nodes: 3,
        dataDir: folder,
        token: 'production',
        cleanup,
        commandOf: () => [
          ...limited(target, options, cleanup),
          `--backup-to=${join(folder, 'backup')}`,
          '--auto-compaction-mode=space',
          '--auto-compaction-retention=10s',
        ],
      },
    )
    await using db = await connect({ endpoints: cluster.endpoints.map(addressOf) })
    return await runStages({ target, cluster, folder }, db, options)
  } finally {
    cleanup.run()
  }
}

export function historyTable(samples: readonly HistorySample[]): string {
  const head = ['after', 'revisions kept', '% of key limit', 'MB in use', 'start ms']
  const rows = samples.map((one) => [
    one.stage,
    count(one.revisions),
    fixed(100 * one.keyShare, 0),
    fixed(one.usedBytes / 1e6, 1),
    count(one.startMs),
    count(one.snapshotMs),
    fixed(one.snapshotBytes / 1e6, 1),
    fixed(one.backupBytes / 1e6, 1),
  ])
  return table([...head, 'snapshot ms', 'snapshot MB', 'backup MB'], rows, { names: 1 })
}

async function runStages(site: Site, db: Client, options: Options): Promise<HistorySample[]> {
  const days = new Days(db)
  const isCompacted = async (): Promise<boolean> => (await metricsOf(site))(COMPACTED) > 0
  await days.setUp()
  const samples = [await measure('no history', site)]
  while (days.count < MONTH_DAYS) await days.next()
  samples.push(await measure(`${MONTH_DAYS} days`, site))
  if (await isCompacted()) throw new Error(`the history of ${MONTH_DAYS} days did not fit`)
  while (!(await isCompacted())) await days.next()
  samples.push(await measure(`${days.count} days: full`, site))
  const writes = await days.rush(options.seconds * 1000)
  samples.push(await measure(`${count(writes / options.seconds)} writes/s`, site))
  const floodMs = await timed(() => days.flood(FLOOD.bytes, FLOOD.bytesPerSecond))
  samples.push(await measure(`${count(FLOOD.bytes / floodMs / 1000)} MB/s of 100 kB`, site))
  return samples
}

async function measure(stage: string, site: Site): Promise<HistorySample> {
  const { target, cluster, folder } = site
  const metric = await metricsOf(site)
  const leader = await cluster.leader()
  const follower = cluster.members.find((member) => member !== leader)!
  await follower.end('SIGTERM')
  const startMs = await timed(() => follower.restart())
  const file = join(folder, 'snapshot.db')
  const save = [target.entry, 'snapshot', 'save', file, `--endpoints=${addressOf(leader)}`]
  const snapshotMs = await timed(() =>
    promisify(execFile)(process.execPath, save, { env: environment }),
  )
  console.error(`measured after ${stage}`)
  return {
    stage,
    revisions: metric('etcd_debugging_mvcc_current_revision') - Math.max(0, metric(COMPACTED)),
    keyShare: metric('quorate_key_memory_bytes') / metric('quorate_key_memory_limit_bytes'),
    usedBytes: metric('etcd_mvcc_db_total_size_in_use_in_bytes'),
    startMs,
    snapshotMs,
    snapshotBytes: statSync(file).size,
    backupBytes: bytesIn(join(folder, 'backup')),
  }
}

async function metricsOf({ cluster }: Site): Promise<(name: string) => number> {
  const page = await (await fetch(`http://${addressOf(cluster.endpoints[0]!)}/metrics`)).text()
  return (name) => Number(new RegExp(`^${name} (\\S+)`, 'm').exec(page)?.[1])
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return performance.now() - startMs
}

function bytesIn(folder: string): number {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((name) => statSync(join(folder, name), { throwIfNoEntry: false }))
    .reduce((sum, file) => sum + (file?.isFile() ? file.size : 0), 0)
}

function addressOf({ host, port }: { readonly host: string; readonly port: number }): string {
  return `${host}:${port}`
}
