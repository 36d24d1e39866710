/** storm: measures what a bystander suffers while other clients or faults overload a cluster. */

import { availableParallelism } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { withTls } from '../servers/certificate.ts'
import type { Options } from '../options.ts'
import { anonymousBytes, readUsage } from '../servers/server-process.ts'
import type { Target } from '../servers/server-process.ts'
import { Cleanup } from './cleanup.ts'
import { builtClients, Clients } from './clients.ts'
import { findObstacles, StormCluster } from './cluster.ts'
import type { Member } from './cluster.ts'
import { CALL_PERIOD_MS, hasHeld, RECOVERY_LIMIT_MS, recoveryMs, stormTable } from './figures.ts'
import type { Figures, StormSample } from './figures.ts'
import { planOf, STORMS } from './storms.ts'
import type { Storm } from './storms.ts'

const SETUP_LIMIT_MS = 600_000
const REPORT_LIMIT_MS = 30_000
/** A patient storm may take this long to reach the limit. */
const REFUSAL_LIMIT_MS = 90_000
const SETTLE_MS = 1000
const MEMORY_EVERY_MS = 20
/** Late enough for the other loads to hit a working leader first. */
const FREEZE_AT_SHARE = 0.4

export interface StormRun {
  readonly storm: Storm
  readonly target: Target
  readonly options: Options
  readonly program: string
  readonly hasCgroups: boolean
}

export async function benchStorm(
  found: readonly Target[],
  options: Options,
): Promise<{ readonly samples: StormSample[]; readonly text: string }> {
  const program = builtClients()
  if (program === undefined) return { samples: [], text: "skipped: the storm's clients need Go" }
  const targets = await withTls(found)
  const obstacles = findObstacles(options.dataDir)
  const hasCgroups = obstacles.memory === undefined
  const samples: StormSample[] = []
  for (const whole of STORMS) {
    if (options.storms.length > 0 && !options.storms.includes(whole.name)) continue
    for (const target of targets) {
      const own = target.kind === 'etcd' ? { 'hung-backup': 'etcd has no backup folder' } : {}
      const { storm, omissions } = planOf(whole, { ...obstacles, ...own })
      const notes = [...omissions]
      const result =
        storm === undefined
          ? 'skipped'
          : await attempt({ storm, target, options, program, hasCgroups }, notes)
      samples.push({ storm: whole.name, target: target.label, result, notes })
      console.error(`${stormTable(samples.slice(-1))}\n`)
    }
  }
  const budget = hasCgroups
    ? `Each member has a cgroup of ${options.memoryMib} MiB.`
    : `Quorate has --memory-limit ${options.memoryMib}MiB, and etcd has no limit: ${obstacles.memory}.`
  const legend = `Each storm lasts ${options.seconds} s. Leases, latencies and failed writes are the bystander's.`
  return { samples, text: `${budget}\n${legend}\n\n${stormTable(samples)}` }
}

/**
 * The command fails if a storm cannot be measured, or if this build does not hold. The others still
 * run.
 */
async function attempt(run: StormRun, notes: string[]): Promise<Figures | 'failed'> {
  const cleanup = new Cleanup()
  try {
    const figures = await measureStorm(run, cleanup, notes)
    if (run.target.label === 'quorate' && !hasHeld(figures)) {
      notes.push('FAILED: it lost a member, a lease, a watch or an event')
      process.exitCode = 1
    }
    return figures
  } catch (error) {
    notes.push((error as Error).message)
    process.exitCode = 1
    return 'failed'
  } finally {
    cleanup.run()
  }
}

/** Runs one storm on a new cluster, and adds its remarks to `notes`. */
export async function measureStorm(
  run: StormRun,
  cleanup: Cleanup,
  notes: string[],
): Promise<Figures> {
  const { storm, target, options, hasCgroups, program } = run
  const { dataDir: parentDir, memoryMib } = options
  const setup = { target, faults: storm.faults, parentDir, hasCgroups, memoryMib, program }
  const cluster = await StormCluster.start(setup, cleanup)
  const { members } = cluster
  // The bystander is established before the loads connect, but does not work during their setup.
  const bystander = startClients(run, cluster, ['bystander'], cleanup)
  await bystander.first('connected', SETUP_LIMIT_MS)
  const loads = startClients(run, cluster, storm.loads, cleanup)
  await loads.first('ready', SETUP_LIMIT_MS)
  bystander.proceed()
  await bystander.first('ready', SETUP_LIMIT_MS)
  const pids = members.map(({ process }) => process.pid)
  const peakBytes = trackPeaks(members, cleanup)
  await sleep(SETTLE_MS)

  const stormMs = options.seconds * 1000
  cluster.harmDisks()
  const startedAt = Date.now()
  const cpuBefore = readUsage(loads.pid).cpuSeconds
  loads.proceed()
  await sleep(stormMs * FREEZE_AT_SHARE)
  cluster.freezeLeader()
  const limitMs = stormMs + (storm.isPatient ? REFUSAL_LIMIT_MS : REPORT_LIMIT_MS)
  const { work } = await loads.first('work', limitMs)
  const clientCpuSeconds = readUsage(loads.pid).cpuSeconds - cpuBefore
  notes.push(...loads.all('note').map(({ text }) => text))
  loads.kill()
  cluster.heal()

  const endedAt = Date.now()
  bystander.proceed()
  const recovery = await recover(members, bystander, endedAt, notes)
  bystander.proceed()
  const { type: _, ...summary } = await bystander.first('summary', REPORT_LIMIT_MS)
  const normalAt = endedAt + (recovery ?? RECOVERY_LIMIT_MS)
  return {
    ...summary,
    ...{ startedAt, work, peakBytes, recoveryMs: recovery },
    writes: bystander
      .all('write')
      .filter(({ plannedAt }) => plannedAt >= startedAt && plannedAt < normalAt),
    clientCpuSeconds,
    probes: bystander.all('probe'),
    isKilled: members.some(({ cgroups }) => cgroups.hasKilled),
    hasExited: members.some(
      ({ process }, i) => process.exit !== undefined || process.pid !== pids[i],
    ),
    logs: members.map(({ process }) => process.log),
  }
}

/** The clients get at most half of the cores. */
function startClients(
  { program, target, options, storm }: StormRun,
  cluster: StormCluster,
  words: readonly string[],
  cleanup: Cleanup,
): Clients {
  const flags = [
    `--members=${cluster.addresses.join(',')}`,
    `--certificate=${target.certificate!.certFile}`,
    `--duration=${options.seconds}s`,
    `--memory=${options.memoryMib}`,
    `--full=${storm.isFull === true}`,
    `--patient=${storm.isPatient === true}`,
  ]
  const clients = new Clients(program, [...flags, ...words], Math.ceil(availableParallelism() / 2))
  cleanup.add(() => clients.kill())
  return clients
}

/** Returns an array that keeps each member's highest RssAnon from now on. */
function trackPeaks(members: readonly Member[], cleanup: Cleanup): number[] {
  const peaks = members.map(() => 0)
  const timer = setInterval(() => {
    for (const [index, { process }] of members.entries()) {
      if (process.exit !== undefined) continue
      peaks[index] = Math.max(peaks[index]!, anonymousBytes(process.pid))
    }
  }, MEMORY_EVERY_MS)
  cleanup.add(() => clearInterval(timer))
  return peaks
}

/**
 * Waits until all is normal. Like a supervisor, it restarts a member that has exited, but only
 * once.
 */
async function recover(
  members: readonly Member[],
  bystander: Clients,
  from: number,
  notes: string[],
): Promise<number | undefined> {
  const restarted = new Set<Member>()
  for (;;) {
    for (const [index, member] of members.entries()) {
      const { process, cgroups } = member
      if (process.exit === undefined || restarted.has(member)) continue
      restarted.add(member)
      const name = index === 0 ? 'the first leader' : `follower ${index}`
      if (cgroups.hasKilled) notes.push(`the kernel killed ${name} at its memory limit`)
      else notes.push(`${name} exited with ${process.exit}: ${process.log.slice(-300).trim()}`)
      await process.respawn()
    }
    const recovery = recoveryMs(bystander.all('write'), bystander.all('probe'), from)
    if (recovery !== undefined || Date.now() > from + RECOVERY_LIMIT_MS + SETTLE_MS) return recovery
    await sleep(CALL_PERIOD_MS)
  }
}
