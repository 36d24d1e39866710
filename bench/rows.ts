/**
 * all: measures every row of the comparison with etcd in one run, each with its target ratio. A row
 * has one figure per server: the median over the rounds.
 */

import { benchBackup } from './backup/backup.ts'
import { withTls } from './servers/certificate.ts'
import { compare } from './requests/comparison.ts'
import type { Sample } from './requests/comparison.ts'
import { benchEtcdTool } from './etcd-tool/rows.ts'
import { benchFailOver } from './lifecycle/fail-over.ts'
import { benchKubernetes } from './requests/kubernetes.ts'
import { benchLease, leaseCases } from './requests/lease.ts'
import { benchList } from './requests/list.ts'
import type { GroupName, Options } from './options.ts'
import { benchPut, putCases } from './requests/put.ts'
import { fillForRanges, rangeCases } from './requests/range.ts'
import { benchResponsive } from './requests/responsive.ts'
import { MEMORY, MICROS, RATE, rowOf, TIME, type Row } from './report/row.ts'
import type { Target } from './servers/server-process.ts'
import { benchSize } from './footprint/size.ts'
import { count, fixed } from './report/table.ts'
import { checkTxn, txnCases } from './requests/txn.ts'
import { benchWatchFanout } from './watch/watch-fanout.ts'

const PUT_AIMS: Readonly<Record<number, number>> = { 1: 1.2, 32: 1.3, 256: 2, 1000: 2 }
const TLS_AIMS: Readonly<Record<number, number>> = { 1: 1, 256: 2 }
const MANY = 256

/** The groups of rows that are measured together, by the names that `--only` takes. */
const GROUPS: Readonly<Record<GroupName, (run: Run) => Promise<void>>> = {
  'etcd-tool': etcdToolRows,
  put: (run) => putRows(run, 1),
  read: readRows,
  list: listRow,
  tls: tlsRows,
  watch: watchRows,
  lease: leaseRows,
  size: sizeRows,
  backup: backupRows,
  responsive: responsiveRows,
  kubernetes: kubernetesRow,
  'put-3-nodes': (run) => putRows(run, 3),
  'fail-over': failOverRows,
}

export async function benchRows(targets: readonly Target[], options: Options): Promise<Row[]> {
  const rows: Row[] = []
  for (const [name, measureGroup] of Object.entries(GROUPS)) {
    if (options.groups.length > 0 && !options.groups.includes(name)) continue
    const startMs = performance.now()
    await measureGroup({ targets, options, rows })
    console.error(`${name} took ${fixed((performance.now() - startMs) / 1000, 0)} s`)
  }
  return rows
}

interface Run {
  readonly targets: readonly Target[]
  readonly options: Options
  readonly rows: Row[]
}

async function etcdToolRows({ targets, options, rows }: Run): Promise<void> {
  rows.push(...(await benchEtcdTool(targets, { ...options, rounds: 1, warmUpSeconds: 1 })))
}

async function putRows({ targets, options, rows }: Run, nodes: number): Promise<void> {
  const clients = Object.keys(PUT_AIMS).map(Number)
  const samples = await benchPut(targets, { ...options, nodes, clients })
  const where = nodes === 1 ? '1 node' : `${nodes} nodes`
  for (const number of clients) {
    const own = samples.filter((it) => it.clients === number)
    const name = `put, ${where}, ${number} ${number === 1 ? 'client' : 'clients'}`
    rows.push(rowOf(name, RATE, PUT_AIMS[number]!, own, (it) => it.perSecond))
  }
  const many = samples.filter((it) => it.clients === MANY)
  rows.push(rowOf(`put CPU, ${where}, ${MANY} clients`, MICROS, 0.5, many, cpuMicros))
}

const cpuMicros = (sample: Sample): number => sample.serverCpuSecondsPerThousand * 1000

async function readRows({ targets, options, rows }: Run): Promise<void> {
  const many = { ...options, clients: [MANY] }
  const cases = [
    ...rangeCases(many).filter(({ operation }) => operation !== 'prefix of 100'),
    ...rangeCases({ ...options, clients: [32] }).filter(({ operation }) =>
      operation.includes('100'),
    ),
    ...txnCases(many),
  ]
  const samples = await compare(targets, cases, options, async (server) => {
    await fillForRanges(server, options)
    await checkTxn(server, options)
  })
  for (const { operation, clients } of cases) {
    const own = samples.filter((it) => it.operation === operation)
    rows.push(rowOf(`${operation}, ${clients} clients`, RATE, 2, own, (it) => it.perSecond))
  }
}

/** Measures large lists, as in Kubernetes (see `list.ts`). */
async function listRow({ targets, options, rows }: Run): Promise<void> {
  const large = { ...options, keys: 10_000, valueBytes: 10_240, clients: [32] }
  const samples = await benchList(targets, large)
  rows.push(rowOf('pages of 5 MB, 32 clients', RATE, 2, samples, (it) => it.pagesPerSecond))
}

/** The same puts and gets over TLS. */
async function tlsRows({ targets, options, rows }: Run): Promise<void> {
  const clients = Object.keys(TLS_AIMS).map(Number)
  const cases = [
    ...putCases({ ...options, clients }),
    ...rangeCases({ ...options, clients }).filter(({ operation }) => operation === 'get'),
  ]
  const once = { ...options, rounds: 1 }
  const samples = await compare(await withTls(targets), cases, once, (server) =>
    fillForRanges(server, options),
  )
  for (const { operation, clients: number } of cases) {
    const own = samples.filter((it) => it.operation === operation && it.clients === number)
    const name = `${operation} over TLS, ${number} ${number === 1 ? 'client' : 'clients'}`
    rows.push(rowOf(name, RATE, TLS_AIMS[number]!, own, (it) => it.perSecond))
  }
}

async function watchRows({ targets, options, rows }: Run): Promise<void> {
  const clients = [100, 1000]
  const samples = await benchWatchFanout(targets, { ...options, clients, rounds: 1 })
  for (const watchers of clients) {
    const own = samples.filter((it) => it.watchers === watchers)
    const name = `events to ${count(watchers)} watchers`
    rows.push(rowOf(name, RATE, 3, own, (it) => it.eventsPerSecond))
  }
}

async function leaseRows({ targets, options, rows }: Run): Promise<void> {
  const leases = { ...options, keys: 10_000, clients: [MANY] }
  const cases = leaseCases(leases).filter(({ operation }) => operation === 'keep-alive')
  const samples = await benchLease(targets, leases, cases)
  rows.push(rowOf(`keep-alive, ${MANY} clients`, RATE, 2, samples, (it) => it.perSecond))
}

async function sizeRows({ targets, options, rows }: Run): Promise<void> {
  const keys = 1_000_000
  const samples = await benchSize(targets, { ...options, keys, rounds: 1 })
  const mib = 2 ** 20
  const name = `${count(keys)} keys`
  rows.push(
    rowOf(`memory with ${name}`, MEMORY, 1, samples, (it) => it.rssBytes / mib),
    rowOf('memory with them, restarted', MEMORY, 1, samples, (it) => it.restartedRssBytes / mib),
    rowOf(`restart with ${name}`, TIME, 1, samples, (it) => it.restartMs),
    rowOf(`disk with ${name}`, MEMORY, 1, samples, (it) => it.diskBytes / mib),
  )
}

async function backupRows({ targets, options, rows }: Run): Promise<void> {
  const keys = 1_000_000
  const samples = await benchBackup(targets, { ...options, keys, rounds: 1 })
  const name = `${count(keys)} keys`
  rows.push(
    rowOf(`snapshot of ${name}`, TIME, 1, samples, (it) => it.saveMs),
    rowOf('worst put meanwhile', TIME, 1, samples, (it) => it.worstPutMs),
    rowOf(`restore of ${name}`, TIME, 1.3, samples, (it) => it.restoreMs),
  )
}

async function kubernetesRow({ targets, options, rows }: Run): Promise<void> {
  const samples = await benchKubernetes(targets, { ...options, seconds: 120, rounds: 1 })
  if (samples.length === 0) return
  const name = 'CPU of two minutes of Kubernetes'
  rows.push(rowOf(name, TIME, 1, samples, (it) => it.cpuSeconds * 1000))
}

async function responsiveRows({ targets, options, rows }: Run): Promise<void> {
  const samples = await benchResponsive(targets, { ...options, keys: 200_000, rounds: 1 })
  for (const work of ['range', 'compare', 'deletion', 'compaction']) {
    const own = samples.filter(({ during }) => during.startsWith(work))
    rows.push(rowOf(`worst put during a large ${work}`, TIME, 1, own, (it) => it.maxMs))
  }
}

async function failOverRows({ targets, options, rows }: Run): Promise<void> {
  const samples = await benchFailOver(targets, { ...options, nodes: 3 })
  const after = (ending: 'SIGKILL' | 'SIGTERM', name: string, aim: number): void => {
    const own = samples.filter((it) => it.ending === ending)
    rows.push(rowOf(`next write after ${name} of the leader`, TIME, aim, own, (it) => it.nextMs))
  }
  after('SIGKILL', 'a kill', 0.1)
  after('SIGTERM', 'a stop', 1.5)
}
