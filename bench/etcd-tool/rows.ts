/** etcd-tool: the rows that etcd's own `benchmark` program drives, for one member and for three. */

import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { measureRestore, saveBackup } from '../backup/backup.ts'
import { callOnce } from '../load-generator/call.ts'
import { GrpcConnection } from '../load-generator/connection.ts'
import { bytesField } from '../load-generator/protobuf.ts'
import type { Options } from '../options.ts'
import { mediansOf, TIME, type Row } from '../report/row.ts'
import { ServerCluster } from '../servers/server-cluster.ts'
import type { Endpoint, Server, Target } from '../servers/server-process.ts'
import { count, median } from '../report/table.ts'
import * as loads from './loads.ts'
import { Measurement, type Sample, WATCH_ROWS } from './measurement.ts'
import { builtTool, runTool } from './program.ts'
import type { Contender } from './runs.ts'
import { canSlowDisk, SYNC_MS, withSlowDisk } from './slow-disk.ts'

/** The measurements that share fresh clusters, one for each target. */
interface Session {
  readonly rows: readonly { readonly name: string }[]
  run(measurement: Measurement, options: Options): Promise<void>
}

const RESTORES = 3
const RESTORE_ROW = { name: `restore of ${count(loads.FULL_STORE_KEYS)} keys`, aim: 1.3, ...TIME }

export async function benchEtcdTool(targets: readonly Target[], options: Options): Promise<Row[]> {
  const tool = options.etcdTool ?? builtTool()
  if (tool === undefined) {
    console.error("skipping the rows of etcd's benchmark tool: install Go, or pass --etcd-tool")
    return []
  }
  const hasSlowDisk = canSlowDisk()
  if (!hasSlowDisk) console.error('skipping the rows with a slow disk: they need strace')
  const measure = async (
    all: readonly Target[],
    nodes: number,
    session: Session,
  ): Promise<Row[]> => {
    if (!session.rows.some(({ name }) => options.rowPattern.test(name))) return []
    const samples: Sample[] = []
    for (let round = 1; round <= options.rounds; round++) {
      samples.push(...(await runSession(tool, all, session, { ...options, nodes })))
    }
    return rowsOf(samples, `etcd's tool, ${nodes} ${nodes === 1 ? 'member' : 'members'}`)
  }
  const slowed = targets.map((target) => withSlowDisk(target, SYNC_MS))
  const rows: Row[] = []
  for (const nodes of [1, 3]) {
    rows.push(...(await measure(targets, nodes, fastDisk)))
    if (hasSlowDisk) rows.push(...(await measure(slowed, nodes, slowDisk)))
    if (nodes === 1) rows.push(...(await measure(targets, nodes, fullStore)))
  }
  if (rows.length === 0) {
    console.error(`no row matches --rows ${options.rowPattern.source}`)
    process.exitCode = 2
  }
  return rows
}

async function runSession(
  tool: string,
  targets: readonly Target[],
  session: Session,
  options: Options,
): Promise<Sample[]> {
  const contenders: (Contender & { readonly server: ServerCluster })[] = []
  try {
    for (const target of targets) {
      contenders.push(contenderOf(tool, target, await ServerCluster.start(target, options)))
    }
    const measurement = new Measurement(contenders, options)
    await measurement.warmUp()
    await session.run(measurement, options)
    return measurement.samples
  } finally {
    await Promise.all(contenders.map(({ server }) => server.stop()))
  }
}

export function contenderOf<Measured extends Server>(
  tool: string,
  target: Target,
  server: Measured,
): Contender & { readonly server: Measured } {
  const run: Contender['run'] = (words) =>
    runTool(tool, server.endpoints, [...trustFlags(target), ...words])
  return { target, server, run }
}

const fastDisk: Session = {
  rows: [...loads.SMALL_VALUES, ...WATCH_ROWS, ...loads.LARGE_VALUES],
  async run(measurement) {
    for (const { server } of measurement.contenders) await putReadKeys(server.endpoints[0]!)
    await measurement.rates(loads.SMALL_VALUES)
    await measurement.watchLatency()
    await measurement.rates(loads.LARGE_VALUES)
  },
}

const slowDisk: Session = {
  rows: loads.SLOW_DISK,
  run: (measurement) => measurement.rates(loads.SLOW_DISK),
}

const fullStore: Session = {
  rows: [RESTORE_ROW, loads.FULL_STORE],
  async run(measurement, options) {
    for (const contender of measurement.contenders) await contender.run(loads.FILL)
    await measureRestores(measurement, options)
    await measurement.rates([loads.FULL_STORE])
  },
}

async function measureRestores(measurement: Measurement, options: Options): Promise<void> {
  const parent = mkdtempSync(join(options.dataDir, 'quorate-bench-'))
  try {
    await measurement.record([RESTORE_ROW], RESTORES, async ({ target, server }) => {
      const folder = mkdtempSync(join(parent, 'backup-'))
      await saveBackup(server.endpoints[0]!, options, folder, trustFlags(target))
      const times: number[] = []
      return {
        takeTurn: async () => times.push((await measureRestore(target, folder)).restoreMs),
        figures: () => [{ value: median(times) }],
      }
    })
  } finally {
    rmSync(parent, { recursive: true, force: true })
  }
}

function trustFlags({ certificate }: Target): string[] {
  return certificate === undefined ? [] : [`--cacert=${certificate.certFile}`]
}

async function putReadKeys({ host, port, certificate }: Endpoint): Promise<void> {
  const connection = await GrpcConnection.connect(host, port, certificate)
  for (const [key, bytes] of Object.entries(loads.READ_KEYS)) {
    const put = Buffer.concat([bytesField(1, Buffer.from(key)), bytesField(2, randomBytes(bytes))])
    await callOnce(connection, '/etcdserverpb.KV/Put', put)
  }
  connection.close()
}

/** A server that failed in any round gets no figure in that row. */
export function rowsOf(samples: readonly Sample[], section: string): Row[] {
  const rows = new Map(samples.map(({ row }) => [row.name, row]))
  return [...rows.values()].map((row) => {
    const own = samples.filter((sample) => sample.row.name === row.name)
    const failed = own.filter(({ figure }) => figure === undefined).map(({ target }) => target)
    const passed = own.flatMap(({ target, figure }) =>
      figure === undefined || failed.includes(target) ? [] : [{ target, ...figure }],
    )
    const withCpu = passed.filter(({ cpuMicros }) => cpuMicros !== undefined)
    return {
      ...row,
      section,
      figures: mediansOf(passed, ({ value }) => value),
      cpuMicros: mediansOf(withCpu, ({ cpuMicros = NaN }) => cpuMicros),
      failed,
    }
  })
}
