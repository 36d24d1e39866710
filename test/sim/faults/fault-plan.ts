/** Draws the faults of a schedule from its seed and profile. */

import { busyMs, timeOf, type Period } from '../busy-times.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import { STRIKES, type Fault, type FaultKind, type Lost, type Target } from './fault.ts'
import type { Profile } from './fault-profiles.ts'
import { DISK_POINTS, PHASES } from '../world/files.ts'
import { MOMENTS } from './moments.ts'

const MINUTE = 60_000
const QUIET = 0.15
const FAULTS_MS = [150, 800, 2500, 7000]

export function faultsOf(
  seed: number,
  profile: Profile,
  members: number,
  durationMs: number,
  busy: readonly Period[],
): Fault[] {
  const faults: Fault[] = learnerOf(seed)
  for (const [kind, perMinute] of Object.entries(profile.perMinute) as [FaultKind, number][]) {
    const draws = new SeededRandom(seed, `faults ${kind}`)
    // Many seeds omit a kind of fault, so that other kinds also occur in isolation.
    const factor = draws.pick([0, 0, 0.5, 1, 2])
    const mean = (perMinute * factor * busyMs(busy)) / MINUTE
    const count = Math.floor(mean + draws.fraction())
    for (let i = 0; i < count; i++) {
      // Some faults happen while the cluster is idle.
      const isQuiet = draws.chance(QUIET)
      const share = draws.fraction()
      const atMs = Math.round(isQuiet ? share * durationMs : timeOf(busy, share))
      faults.push(faultOf(kind, atMs, draws, members, profile))
    }
  }
  return faults.sort((a, b) => a.atMs - b.atMs)
}

/** Some clusters have a learner for the whole run. */
function learnerOf(seed: number): Fault[] {
  const draws = new SeededRandom(seed, 'learner')
  if (!draws.chance(0.2)) return []
  return [{ kind: 'add-learner', atMs: draws.between(100, 2000), promoteAfterMs: 1e9 }]
}

function faultOf(
  kind: FaultKind,
  atMs: number,
  draws: SeededRandom,
  members: number,
  { cutPoints = DISK_POINTS, faultsMs = FAULTS_MS }: Profile,
): Fault {
  const target = (): Target => (draws.chance(0.4) ? 'leader' : draws.below(members))
  const forMs = (): number => Math.round(draws.pick(faultsMs) * (0.5 + draws.fraction()))
  switch (kind) {
    case 'crash':
      return {
        kind,
        atMs,
        target: target(),
        downMs: Math.round(draws.pick([5, 300, 3000, 12_000]) * (0.5 + draws.fraction())),
        keepInFlight: draws.chance(0.5),
        loseUnsynced: draws.chance(0.2),
        keeps: draws.below(2 ** 16),
      }
    case 'crash-all':
      return {
        kind,
        atMs,
        downMs: forMs(),
        keeps: draws.below(2 ** 16),
        keepsInFlight: draws.below(2 ** 16),
      }
    case 'short-reigns':
      return {
        kind,
        atMs,
        forMs: Math.round(draws.pick([7000, 20_000]) * (0.5 + draws.fraction())),
      }
    case 'ambush':
      return {
        kind,
        atMs,
        moment: draws.pick([...MOMENTS, 'leads', 'leads']),
        chance: draws.pick([0.05, 0.5, 1]),
        times: draws.pick([1, 3, 10]),
        afterMs: draws.pick([0, 0.5, 10, 80]),
        forMs: Math.round(draws.pick([800, 7000, 30_000]) * (0.5 + draws.fraction())),
        strike: draws.pick([...STRIKES, 'crash', 'isolate']),
        strikeMs: Math.round(draws.pick([5, 150, 800, 2500]) * (0.5 + draws.fraction())),
        keeps: draws.below(2 ** 16),
      }
    case 'stop':
      return { kind, atMs, target: target(), downMs: forMs() }
    case 'pause':
      return { kind, atMs, target: target(), forMs: forMs() }
    case 'isolate':
      return {
        kind,
        atMs,
        target: target(),
        way: draws.pick(['both', 'both', 'in', 'out']),
        forMs: forMs(),
      }
    case 'partition':
      return {
        kind,
        atMs,
        sides: draws.between(1, 2 ** members - 2 || 1),
        isOneWay: draws.chance(0.25),
        forMs: forMs(),
      }
    case 'cut-link':
      return {
        kind,
        atMs,
        from: target(),
        to: target(),
        isOneWay: draws.chance(0.5),
        forMs: forMs(),
      }
    case 'lossy':
      return { kind, atMs, probability: draws.pick([0.05, 0.3, 0.7]), forMs: forMs() }
    case 'slow-network':
      return { kind, atMs, factor: draws.pick([5, 30, 200]), forMs: forMs() }
    case 'disk-stall':
      return {
        kind,
        atMs,
        target: target(),
        disk: draws.pick(['log', 'state', 'both']),
        forMs: forMs(),
      }
    case 'slow-disk':
      return { kind, atMs, target: target(), meanMs: draws.pick([30, 200, 1000]), forMs: forMs() }
    case 'power-cut-at':
      return {
        kind,
        atMs,
        target: target(),
        point: draws.pick(cutPoints),
        phase: draws.pick(PHASES),
        keeps: draws.below(2 ** 16),
        downMs: Math.round(draws.pick([5, 300, 3000]) * (0.5 + draws.fraction())),
      }
    case 'disk-error':
      return {
        kind,
        atMs,
        target: target(),
        part: draws.pick(['log', 'state', 'staging', 'all']),
        failure: draws.pick(['full', 'failed-sync']),
        forMs: forMs(),
      }
    case 'damage':
      return {
        kind,
        atMs,
        target: target(),
        what: draws.pick(['log', 'log', 'record', 'checkpoint-copy', 'checkpoint']),
        keeps: draws.below(2 ** 16),
        downMs: forMs(),
      }
    case 'kill':
      return { kind, atMs, target: target(), downMs: forMs() }
    case 'hostile-network':
      return {
        kind,
        atMs,
        duplicates: draws.pick([0, 0.05, 0.5]),
        overtakings: draws.pick([0, 0.02, 0.3]),
        forMs: forMs(),
      }
    case 'old-news':
      return {
        kind,
        atMs,
        forMs: Math.round(draws.pick([7000, 20_000]) * (0.5 + draws.fraction())),
      }
    case 'delay-spike':
      return { kind, atMs, target: target(), delayMs: draws.pick([150, 900, 3000]), forMs: forMs() }
    case 'swizzle':
      return { kind, atMs, keeps: draws.below(2 ** 16), forMs: forMs() }
    case 'reset-link':
      return { kind, atMs, from: target(), to: target() }
    case 'false-evidence':
      return {
        kind,
        atMs,
        target: target(),
        believers: draws.pick([draws.below(2 ** members), 2 ** members - 1]),
        forMs: draws.pick([1, 20, 500, 5000]),
      }
    case 'drop-traffic':
      return {
        kind,
        atMs,
        target: target(),
        traffic: draws.pick(['snapshots', 'entries', 'control']),
        forMs: forMs(),
      }
    case 'clock-jump':
      return { kind, atMs, target: target(), ms: draws.pick([300, 1500, 6000]) }
    case 'wall-clock':
      return {
        kind,
        atMs,
        target: target(),
        ms: draws.pick([-3_600_000, 3_600_000, -2000, -1, undefined]),
        restarts: draws.chance(0.6),
      }
    case 'clock-rate':
      return { kind, atMs, target: target(), rate: draws.pick([0.5, 0.7, 1, 1.4, 2]) }
    case 'old-office':
      return { kind, atMs, forMs: draws.between(300, 900) }
    case 'transfer':
      return { kind, atMs, to: draws.below(members) }
    case 'add-learner':
      return { kind, atMs, promoteAfterMs: draws.pick([0, 200, 2000, 100_000]) }
    case 'add-voter':
      return { kind, atMs }
    case 'campaign':
    case 'remove':
      return { kind, atMs, target: target() }
    case 'crash-in-change':
      return {
        kind,
        atMs,
        change: draws.pick(['add-learner', 'add-voter', 'remove', 'promote']),
        target: target(),
        afterMs: draws.pick([0, 2, 10, 60]) * draws.fraction(),
        downMs: forMs(),
        keeps: draws.below(2 ** 16),
      }
    case 'cut-in-change':
      return {
        kind,
        atMs,
        change: draws.pick(['add-voter', 'promote']),
        target: draws.below(members),
        forMs: Math.round(draws.pick([800, 2500, 7000]) * (0.5 + draws.fraction())),
      }
    case 'strike-at-response':
      return {
        kind,
        atMs,
        change: draws.pick(['add-voter', 'remove', 'remove']),
        target: target(),
        strike: draws.pick(['crash-all', 'cut-all']),
        briefMs: draws.pick([5, 300, 8000]),
        lost: draws.chance(0.5) ? target() : undefined,
        forMs: forMs(),
        keeps: draws.below(2 ** 16),
      }
    case 'crash-in-removal':
      return {
        kind,
        atMs,
        target: target(),
        restarts: draws.chance(0.5),
        downMs: draws.pick([300, 3000, 8000]),
        keeps: draws.below(2 ** 16),
      }
    case 'move':
      return {
        kind,
        atMs,
        target: target(),
        away: draws.chance(0.7) ? target() : undefined,
        awayMoves: draws.chance(0.3),
        updatesAfterMs: draws.chance(0.25) ? forMs() : undefined,
        keepsSettings: draws.chance(0.3),
        leads: draws.chance(0.7),
      }
    case 'promote-race':
      return { kind, atMs, removes: draws.chance(0.5), afterMs: draws.pick([10, 500, 3000]) }
    case 'parallel-changes':
      return { kind, atMs, adds: draws.between(1, 3), removals: draws.below(3) }
    case 'remove-dead':
      return { kind, atMs, target: target(), downMs: forMs() }
    case 'wipe':
      return { kind, atMs, target: target() }
    case 'lose-disks':
      return {
        kind,
        atMs,
        targets: draws.chance(0.5) ? 1 << draws.below(members) : draws.below(2 ** members),
        forMs: Math.round(draws.pick([3000, 20_000]) * (0.5 + draws.fraction())),
      }
  }
}

/** These faults change which members form a majority. */
const CHANGES: ReadonlySet<FaultKind> = new Set<FaultKind>([
  'add-learner',
  'add-voter',
  'remove',
  'wipe',
  'crash-in-change',
  'cut-in-change',
  'strike-at-response',
  'crash-in-removal',
  'move',
  'promote-race',
  'parallel-changes',
  'remove-dead',
  'damage',
  'lose-disks',
])
const LOSING = 0.4

export function lostOf(seed: number, members: number, faults: readonly Fault[]): Lost | undefined {
  const draws = new SeededRandom(seed, 'lost')
  if (members < 3 || !draws.chance(LOSING)) return undefined
  if (faults.some(({ kind }) => CHANGES.has(kind))) return undefined
  const first = draws.below(members)
  const count = draws.between(1, Math.floor((members - 1) / 2))
  const lost = Array.from({ length: count }, (_, i) => (first + i) % members)
  return { members: lost, how: draws.pick(['down', 'isolated']) }
}
