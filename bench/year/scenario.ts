/**
 * soak --year: an operator's year on a production set-up. See docs/development/benchmarks.md.
 *
 * Unlike in docs/production.md, machines are folders and loopback addresses, the archive replaces
 * the Debian package, and the benchmark replaces systemd. All clients need a certificate, because
 * `kube-apiserver` has no other way to log in.
 *
 * The backup's alert always takes over three minutes, so a short run may compact revisions that the
 * backup lacks, and allows `QuorateBackupHole`. The backup's size is not judged, because it keeps a
 * day.
 */

import { rmSync } from 'node:fs'
import type { Options } from '../options.ts'
import { count, median } from '../report/table.ts'
import { Cleanup } from '../storm/cleanup.ts'
import { judgeAlerts } from './alert-verdict.ts'
import { Application } from './application.ts'
import { Gauges } from './gauges.ts'
import { Kubernetes } from './kubernetes.ts'
import { judgeLevel, p99 } from './level-verdict.ts'
import { Member } from './member.ts'
import { Production } from './production.ts'
import { providePrograms, versionOf, type Programs } from './programs.ts'
import { Prometheus } from './prometheus.ts'
import { runSteps } from './schedule.ts'
import { Site } from './site.ts'
import { stepsFor, type Stage } from './steps.ts'
import { attempted, checksTable, hasPassed, judged, notRun, briefReason } from './verdict.ts'
import type { Check } from './verdict.ts'

/** A shorter run scales these two down. Kubernetes compacts every five minutes by default. */
const FULL = { seconds: 5400, rebootSeconds: 60, compactSeconds: 300 }
const OVERTIME_MS = 20 * 60_000
const LATENCIES = [
  { title: 'write p50 ms', slack: 2, summary: median },
  { title: 'write p99 ms', slack: 20, summary: p99 },
]

interface YearSample {
  readonly checks: readonly Check[]
  /** The data behind the checks, for `--json`. */
  readonly details?: object
}

export async function benchYear(
  options: Options,
): Promise<{ text: string; samples: YearSample[] }> {
  const programs = providePrograms()
  const cleanup = new Cleanup()
  const watchdog = setTimeout(giveUp, options.seconds * 1000 + OVERTIME_MS)
  const site = await Site.create(options.dataDir, cleanup)
  console.error(`the logs go to ${site.logs}, and stay there unless the run passes`)
  const sample = await liveYear(site, programs, options, cleanup).catch(
    (error: unknown): YearSample => ({ checks: [notRun('the whole year', briefReason(error))] }),
  )
  clearTimeout(watchdog)
  cleanup.run()
  if (hasPassed(sample.checks)) rmSync(site.logs, { recursive: true })
  else process.exitCode = 1
  const versions = [programs.oldRelease, programs.newRelease].map(versionOf).join(' and ')
  const title = `archives of ${versions} with Node ${programs.node}, in ${options.memoryMib} MiB each`
  return { samples: [sample], text: `${title}\n\n${checksTable(sample.checks)}` }
}

async function liveYear(
  site: Site,
  programs: Programs,
  { seconds, memoryMib }: Options,
  cleanup: Cleanup,
): Promise<YearSample> {
  const scaled = (full: number): number => Math.ceil(full * Math.min(1, seconds / FULL.seconds))
  const compactSeconds = scaled(FULL.compactSeconds)
  const members = [1, 2, 3].map((number) => new Member(site, number, memoryMib, cleanup))
  const production = new Production(site, members)
  await production.setUp(programs.oldRelease)
  const prometheus = await Prometheus.start(programs.prometheus, site, cleanup)
  const kubernetes = await Kubernetes.start(programs.apiServer, production, compactSeconds, cleanup)
  const application = await Application.start(production, cleanup)
  const gauges = new Gauges(members, cleanup)
  const stage: Stage = {
    production,
    prometheus,
    newRelease: programs.newRelease,
    rebootMs: scaled(FULL.rebootSeconds) * 1000,
    compactMs: compactSeconds * 1000,
    causes: [],
  }

  const fromMs = Date.now()
  const ledgers = [kubernetes.ledger, application.ledger]
  const planned = { fromMs, toMs: fromMs + seconds * 1000 }
  const { checks: steps, steady } = await runSteps(stepsFor(members), stage, ledgers, planned)

  const latencies = new Map([
    ['Kubernetes', kubernetes.ledger.latencies],
    ['our client', application.ledger.latencies],
  ])
  const alerts = prometheus.record(fromMs)
  const checks = [
    ...steps,
    await attempted('no alert fires without cause', async (name) =>
      judgeAlerts(name, await alerts, stage.causes),
    ),
    ...(await kubernetes.finish()),
    ...(await application.finish()),
    await attempted('the history is compacted', (name) => judgeCompaction(name, production)),
    judgeExits(members, gauges),
    ...gauges.judge(steady),
    ...LATENCIES.map((measure) => judgeLevel(measure, latencies, steady)),
  ]
  const details = { steady, resources: gauges.readings, alerts: await alerts.catch(briefReason) }
  return { checks, details }
}

/** Without compactions the run would be easier than production, and its disk could not be level. */
async function judgeCompaction(name: string, production: Production): Promise<Check> {
  const leader = await production.leader()
  const revision = Number(await leader.metric(/^etcd_debugging_mvcc_compact_revision (\S+)/m))
  return judged(name, [], revision, `up to revision ${count(revision)}`)
}

function judgeExits(members: readonly Member[], gauges: Gauges): Check {
  const readings = Object.values(gauges.readings).flat()
  const peak = readings.reduce((most, { memoryMiB }) => Math.max(most, memoryMiB), 0)
  const crashes = members.flatMap((member) => member.crashes)
  return judged('no member exits by itself', crashes, readings.length, `peak ${count(peak)} MiB`)
}

/** The 'exit' handlers clean up. */
function giveUp(): never {
  console.error(`the run is ${OVERTIME_MS / 60_000} minutes late; giving up`)
  process.exit(1)
}
