/**
 * backup: measures how saving a snapshot affects put latency and memory, and how long each server
 * takes to restore it with its own tool, and to serve it.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import path from 'node:path'
import { assert } from '../../src/base/assert.ts'
import { fill } from '../requests/comparison.ts'
import { callOnce } from '../load-generator/call.ts'
import type { GrpcConnection } from '../load-generator/connection.ts'
import type { Options } from '../options.ts'
import { measureDuring } from '../requests/responsive.ts'
import { ServerCluster } from '../servers/server-cluster.ts'
import { environment } from '../servers/server-process.ts'
import type { Endpoint, Target } from '../servers/server-process.ts'
import { count, fixed, median, table } from '../report/table.ts'
import { inTurns, withServer } from '../turns.ts'

export interface BackupSample {
  readonly target: string
  readonly round: number
  readonly saveMs: number
  /** The server's additional memory during the save. */
  readonly saveRssBytes: number
  readonly worstPutMs: number
  readonly fileBytes: number
  readonly restoreMs: number
  readonly restoreRssBytes: number
}

/** The interval between memory samples. */
const LOOK_MS = 20

export async function benchBackup(
  targets: readonly Target[],
  options: Options,
): Promise<BackupSample[]> {
  return inTurns(targets, options, async (target, round) => {
    const folder = mkdtempSync(path.join(options.dataDir, 'quorate-bench-'))
    try {
      const saved = await measureSave(target, options, folder)
      const restored = await measureRestore(target, folder)
      const sample = { target: target.label, round, ...saved, ...restored }
      report(sample)
      return [sample]
    } finally {
      rmSync(folder, { recursive: true, force: true })
    }
  })
}

type Saved = Pick<BackupSample, 'saveMs' | 'saveRssBytes' | 'worstPutMs'>

async function measureSave(target: Target, options: Options, folder: string): Promise<Saved> {
  return withServer(target, options, async (server) => {
    await fill(server, options, { count: options.keys, keySpace: options.keys })
    let peak = 0
    const { rssBytes } = server.usage()
    const look = setInterval(() => (peak = Math.max(peak, server.usage().rssBytes)), LOOK_MS)
    const { workMs, maxMs, errorCount } = await measureDuring(server, saveAll)
    clearInterval(look)
    assert(errorCount === 0, 'puts succeed while a snapshot is saved')
    await saveBackup(server, options, folder)
    return { saveMs: workMs, saveRssBytes: Math.max(0, peak - rssBytes), worstPutMs: maxMs }
  })
}

/** Saves a snapshot of any server into `folder`, with our own command. */
export async function saveBackup(
  { host, port, certificate }: Endpoint,
  { server }: Options,
  folder: string,
  flags: readonly string[] = [],
): Promise<void> {
  await runTool([
    process.execPath,
    server,
    'backup',
    folder,
    '--endpoints',
    `${certificate === undefined ? 'http' : 'https'}://${host}:${port}`,
    ...flags,
  ])
}

function saveAll(connection: GrpcConnection): Promise<{ elapsedMs: number; bytes: number }> {
  const nothing = Buffer.alloc(0)
  return callOnce(connection, '/etcdserverpb.Maintenance/Snapshot', nothing, { keepBody: false })
}

type Restored = Pick<BackupSample, 'fileBytes' | 'restoreMs' | 'restoreRssBytes'>

/**
 * Restores the snapshot in `folder` with the target's own tool, and stops the clock when a member
 * serves it.
 */
export async function measureRestore(target: Target, folder: string): Promise<Restored> {
  const [name = ''] = readdirSync(folder).filter((one) => one.endsWith('.db'))
  const file = path.join(folder, name)
  const cluster = await ServerCluster.prepare(target, { dataDir: folder, nodes: 1 })
  const server = cluster.members[0]!
  const into = ['--data-dir', path.join(server.dataDir, 'data')]
  const { elapsedMs, peakBytes } =
    target.kind === 'quorate'
      ? await runTool([process.execPath, target.entry, 'snapshot', 'restore', file, ...into])
      : await runTool([...restorerOf(target), 'snapshot', 'restore', file, ...into])
  const startMs = performance.now()
  await cluster.launch()
  const restoreMs = elapsedMs + performance.now() - startMs
  assert((await server.revision()) > 1, 'the member serves the restored keys')
  await server.end('SIGKILL')
  await cluster.stop()
  return { fileBytes: statSync(file).size, restoreMs, restoreRssBytes: peakBytes }
}

/** etcd moved the restore command from etcdctl to etcdutl. */
function restorerOf({ entry: etcd }: Target): string[] {
  const folders = etcd.includes('/') ? [path.dirname(etcd)] : (process.env['PATH'] ?? '').split(':')
  const programs = folders.flatMap((folder) =>
    ['etcdutl', 'etcdctl'].map((name) => path.join(folder, name)),
  )
  const found = programs.find((program) => existsSync(program))
  assert(found !== undefined, 'etcdutl or etcdctl is installed next to etcd', { etcd })
  return [found]
}

/** Runs a program to its end, and measures it. */
export async function runTool([program = '', ...args]: readonly string[]): Promise<{
  elapsedMs: number
  peakBytes: number
}> {
  const startMs = performance.now()
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'], env: environment })
  let log = ''
  child.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()))
  let peakBytes = 0
  const look = setInterval(() => (peakBytes = peakOf(child.pid) ?? peakBytes), LOOK_MS)
  const [code] = (await once(child, 'exit')) as [number | null]
  clearInterval(look)
  assert(code === 0, 'the tool succeeds', { program, code, log })
  return { elapsedMs: performance.now() - startMs, peakBytes }
}

/** Returns undefined if the process has exited. */
function peakOf(pid: number | undefined): number | undefined {
  try {
    const peak = /^VmHWM:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))
    return peak === null ? undefined : Number(peak[1]) * 1024
  } catch {
    return undefined
  }
}

/** Prints progress to stderr, so that stdout has only the result. */
function report({ round, target, saveMs, worstPutMs, restoreMs }: BackupSample): void {
  console.error(
    `round ${round}  ${target}: saved in ${count(saveMs)} ms with puts of ${fixed(worstPutMs, 1)} ms ` +
      `at worst, restored in ${count(restoreMs)} ms`,
  )
}

const columns: readonly [title: string, digits: number, pick: (sample: BackupSample) => number][] =
  [
    ['save ms', 0, (it) => it.saveMs],
    ['worst put ms', 1, (it) => it.worstPutMs],
    ['RSS + MiB', 0, (it) => it.saveRssBytes / 2 ** 20],
    ['file MiB', 0, (it) => it.fileBytes / 2 ** 20],
    ['restore ms', 0, (it) => it.restoreMs],
    ['its RSS MiB', 0, (it) => it.restoreRssBytes / 2 ** 20],
  ]

/** One row per target, medians over the rounds. */
export function backupTable(targets: readonly Target[], samples: readonly BackupSample[]): string {
  const rows = targets.map(({ label }) => {
    const own = samples.filter(({ target }) => target === label)
    return [label, ...columns.map(([, digits, pick]) => fixed(median(own.map(pick)), digits))]
  })
  return table(['server', ...columns.map(([title]) => title)], rows, { names: 1 })
}
