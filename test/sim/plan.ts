/**
 * A schedule as data, drawn from a seed. Removing one part changes no other part, so a failing
 * schedule can be shrunk and saved.
 */

import type { WatchLimits } from '../../src/mvcc/watch-limits.ts'
import { busyTimes, type Period } from './busy-times.ts'
import { SeededRandom } from '../support/seeded-random.ts'
import type { Fault, Lost } from './faults/fault.ts'
import { faultsOf, lostOf } from './faults/fault-plan.ts'
import { OVERLOAD_UNWRITTEN_BYTES } from './faults/overload.ts'
import { VERDICT_MS } from './rules/service-law.ts'
import { PROFILES, type Profile, type ProfileName } from './faults/fault-profiles.ts'

/** The actions that a client chooses from, by weight. */
export const ACTIONS = [
  'put',
  'delete',
  'range',
  'local-range',
  'old-range',
  'txn',
  'big-txn',
  'compact',
  'grant',
  'renew',
  'revoke',
  'leased-put',
  'time-to-live',
  'lock',
  'odd-range',
  'odd-txn',
  'move-leases',
  'delete-and-compact',
  'renew-near-expiry',
  'hand-over',
  'read-each-member',
  'upkeep',
  'campaign',
  'leader',
  'observe',
  'make-room',
] as const

export type Action = (typeof ACTIONS)[number]

export interface ClientPlan {
  readonly number: number
  /** Mean time between two calls, in busy periods and outside them. */
  readonly thinkMs: number
  readonly idleMs: number
  readonly timeoutMs: number
  readonly weights: Readonly<Record<Action, number>>
  /** Switches to another member when its own fails. */
  readonly wanders: boolean
  /** The share of rounds in which it contends for a lock, and cancels and repeats its calls. */
  readonly impatience?: number
  /** The share of rounds in which one transaction fills or deletes several ranges of keys. */
  readonly bulk?: number
  /** The rounds to run. All rounds run if this is absent. */
  readonly only?: readonly number[]
}

export interface WatcherPlan {
  readonly number: number
  /** Undefined watches all keys. */
  readonly key: string | undefined
  readonly prevKv: boolean
  /** The time spent on each response. Most watchers take none. */
  readonly readMs: number
  /** How many revisions to go back on a restart. Undefined resumes where it stopped. */
  readonly rewind: number | undefined
  readonly fragment: boolean
  /** The time after which it gives up and restarts. */
  readonly patienceMs: number
  readonly filter: 'none' | 'no-put' | 'no-delete'
  /** The probability of an action besides the main watch, drawn ten times a second. */
  readonly bustle: number
}

/** A member's limits, small enough to be reached. */
export interface LimitsPlan {
  readonly watch: WatchLimits
  readonly fragmentBytes: number
  readonly leaseCheckpointMs: number
  /** The key count that makes a deletion large on odd-numbered members. Unlimited if absent. */
  readonly manyKeys?: number
  /** The limit on writes that wait for the state disk. Defaults to the production limit. */
  readonly unwrittenBytes?: number | undefined
  /** The log between two checkpoints. */
  readonly checkpointBytes?: number | undefined
  /** The applied entries in memory. Unlimited if absent. */
  readonly logCacheBytes?: number | undefined
}

export interface Plan {
  readonly seed: number
  readonly profile: ProfileName
  readonly members: number
  readonly durationMs: number
  /** The periods with heavy client load and most of the faults. */
  readonly busy: readonly Period[]
  readonly snapshotCount: number
  /** Undefined keeps the default tail. */
  readonly catchUpEntries: number | undefined
  readonly preVote: boolean
  /** The size limit of a message of entries. A small one allows one entry per message. */
  readonly messageBytes?: number | undefined
  /** The limit on messages of entries in flight to one member. */
  readonly inflightMessages?: number | undefined
  /** Small limits of Raft. Leaders then also delay the commit index, as they do in production. */
  readonly tightLimits?: { readonly maxInflightBytes: number; readonly maxUncommittedBytes: number }
  readonly initialAdvance: boolean
  readonly latencyMs: number
  readonly loss: number
  readonly logMs: number
  readonly stateMs: number
  readonly limits: LimitsPlan
  /** 0 means no quota. */
  readonly quotaBytes: number
  readonly keys: number
  readonly clients: readonly ClientPlan[]
  readonly watchers: readonly WatcherPlan[]
  readonly faults: readonly Fault[]
  /** Members that are not healed with the others. */
  readonly lost?: Lost | undefined
  /** Enables authentication, and adds and removes users. */
  readonly hasUsers: boolean
  /** Also runs the search for a linearization, which is slow. */
  readonly search: boolean
}

export interface PlanOptions {
  readonly durationMs?: number
  readonly profile?: ProfileName
}

/** Most schedules are long, because leases, log growth and compactions take minutes. */
const DURATIONS_MS = [20_000, 60_000, 300_000, 300_000, 420_000, 600_000]
/** One in this many schedules is searched for a linearization. */
const SEARCHED = 8
/** The share of schedules that have users and permissions. */
const AUTH_SHARE = 0.04
/** The share of schedules whose clients repeat their calls. */
const IMPATIENT_SHARE = 0.1
/**
 * Only later seeds choose a scenario, `lasting` or a short log, so that earlier ones keep their
 * schedules.
 */
const SCENARIOS_AFTER_SEED = 100_000
const SCENARIO_SHARE = 0.1
const LASTING_SHARE = 0.15
/** The commands poll, so idle time is not free. */
const SCENARIO_DURATIONS_MS = [20_000, 20_000, 60_000]
const SCENARIOS: readonly ProfileName[] = ['standby', 'undo']
/** Most schedules use the production limit. */
const MESSAGE_BYTES = [undefined, undefined, undefined, 1] as const
const INFLIGHT_MESSAGES = [undefined, undefined, 1, 8] as const

/** One single-entry message at a time could not keep up with the clients. */
function messagesOf(
  draws: SeededRandom,
  profile: Profile,
): Pick<Plan, 'messageBytes' | 'inflightMessages'> {
  const messageBytes = draws.pick(profile.messageBytes ?? MESSAGE_BYTES)
  const inflightMessages = draws.pick(INFLIGHT_MESSAGES)
  return messageBytes === undefined ? { inflightMessages } : { messageBytes }
}

export function planOf(seed: number, options: PlanOptions = {}): Plan {
  const draws = new SeededRandom(seed, 'plan')
  const shares = Object.fromEntries(
    Object.entries(PROFILES).map(([name, { share }]) => [name, share]),
  ) as Record<ProfileName, number>
  const usual = draws.weighted(shares)
  const drawn = new SeededRandom(seed, 'rights').chance(AUTH_SHARE) ? 'rights' : usual
  const isImpatient = new SeededRandom(seed, 'impatient').chance(IMPATIENT_SHARE)
  const profileName = options.profile ?? scenarioOf(seed) ?? (isImpatient ? 'impatient' : drawn)
  const hasScenario = SCENARIOS.includes(profileName)
  const profile: Profile = PROFILES[profileName]
  const durationMs =
    options.durationMs ??
    draws.pick(hasScenario || profileName === 'catch-up' ? SCENARIO_DURATIONS_MS : DURATIONS_MS)
  const busy = busyTimes(seed, durationMs)
  const members = draws.pick(profile.members)
  const snapshotCount = draws.pick(profile.snapshotCounts)
  const keys = draws.pick([2, 5, 10])
  const hasUsers = profileName === 'rights' || (profileName === 'undo' && seed % 2 === 0)
  const isScripted = profileName === 'overload' || profileName === 'catch-up'
  const quotaBytes = hasUsers || hasScenario || isScripted ? 0 : quotaOf(seed, keys)
  const faults = faultsOf(seed, profile, members, durationMs, busy)
  const plan: Plan = {
    seed,
    profile: profileName,
    members,
    // Its last fault gets a verdict too.
    durationMs: profileName === 'lasting' ? durationMs + VERDICT_MS : durationMs,
    busy,
    snapshotCount,
    catchUpEntries: draws.pick([0, 1, 5, 50]),
    preVote: draws.chance(profile.preVote ?? 0.8),
    initialAdvance: draws.chance(0.8),
    latencyMs: draws.pick(profile.latenciesMs),
    loss: draws.pick(profile.losses),
    logMs: draws.pick(profile.diskMs),
    stateMs: draws.pick(profile.diskMs),
    limits: {
      ...limitsOf(seed),
      ...pressureOf(seed, profileName),
      ...shortLogOf(seed),
      ...logCacheOf(seed, profileName),
    },
    quotaBytes,
    keys,
    clients: clientsOf(seed, draws.between(2, 6), quotaBytes, !hasScenario).map((client) =>
      profileName === 'impatient' ? { ...client, impatience: 0.3 } : client,
    ),
    watchers: watchersOf(seed, draws.between(1, 4), keys),
    faults,
    lost: isScripted ? undefined : lostOf(seed, members, faults),
    hasUsers,
    search: seed % SEARCHED === 0,
    ...messagesOf(draws, profile),
    // The small window stands for a limited link.
    ...(profileName === 'catch-up' && {
      catchUpEntries: draws.pick([0, 5, undefined, undefined]),
      messageBytes: 1500,
      inflightMessages: 2,
    }),
    ...(profileName === 'tight-limits' && {
      tightLimits: {
        maxInflightBytes: draws.pick([40, 300, 1 << 20]),
        maxUncommittedBytes: draws.pick([200, 2000, 1 << 20]),
      },
    }),
  }
  return profileName === 'large-revisions' ? withLargeRevisions(plan) : plan
}

/**
 * Lowers the thresholds, so that a few keys make a large revision with one event in each slice.
 * The watchers read at different speeds, and often give up in the middle of a revision.
 */
function withLargeRevisions(plan: Plan): Plan {
  const { seed, limits, clients } = plan
  const draws = new SeededRandom(seed, 'large revisions')
  const keys = 10
  const small = { listedBytes: 300, sliceBytes: 1, recentRevisions: draws.pick([1, 4]) }
  const roomy = { totalBytes: 1 << 20, recentBytes: 1 << 20 }
  return {
    ...plan,
    keys,
    quotaBytes: 0,
    limits: { ...limits, manyKeys: 1, watch: { ...limits.watch, ...small, ...roomy } },
    clients: clientsOf(seed, clients.length, 0, false).map((client) => ({ ...client, bulk: 0.5 })),
    watchers: watchersOf(seed, 4, keys).map((watcher, i) => ({
      ...watcher,
      key: undefined,
      prevKv: i % 2 === 0,
      fragment: i < 3,
      readMs: draws.pick([2, 10, 50]),
      patienceMs: draws.pick([150, 400, 3000]),
    })),
  }
}

function scenarioOf(seed: number): ProfileName | undefined {
  const draws = new SeededRandom(seed, 'scenario')
  if (seed <= SCENARIOS_AFTER_SEED) return undefined
  if (draws.chance(SCENARIO_SHARE)) return draws.pick(SCENARIOS)
  return draws.chance(LASTING_SHARE) ? 'lasting' : undefined
}

function limitsOf(seed: number): LimitsPlan {
  const draws = new SeededRandom(seed, 'limits')
  const watch = {
    streamBytes: draws.pick([300, 3000, 256 * 1024]),
    totalBytes: draws.pick([2000, 256 * 1024 * 1024]),
    outputBytes: draws.pick([100, 1000, 64 * 1024]),
    recentRevisions: draws.pick([1, 4, 30, 4096]),
    recentBytes: draws.pick([200, 8 * 1024 * 1024]),
    roundRevisions: draws.pick([2, 20, 10_000]),
  }
  return {
    fragmentBytes: draws.pick([100, 400, 1_500_000]),
    leaseCheckpointMs: draws.pick([1000, 3000, 300_000]),
    manyKeys: draws.pick([1, 2, 1000]),
    watch: {
      ...watch,
      gatheringBytes: watch.streamBytes,
      listedBytes: draws.pick([300, 2 * 1024 * 1024]),
      sliceBytes: draws.pick([1, 128 * 1024]),
    },
  }
}

/** The share of schedules in which a slow state disk soon slows its member down. */
const SMALL_BACKLOG_SHARE = 0.15

function pressureOf(seed: number, profile: ProfileName): Partial<LimitsPlan> {
  // With frequent lease checkpoints, a renewal would wait for a commit.
  if (profile === 'overload') {
    return { unwrittenBytes: OVERLOAD_UNWRITTEN_BYTES, leaseCheckpointMs: 300_000 }
  }
  const draws = new SeededRandom(seed, 'pressure')
  const isSmall = profile === 'tight-limits' || draws.chance(SMALL_BACKLOG_SHARE)
  return isSmall && !SCENARIOS.includes(profile) ? { unwrittenBytes: draws.pick([400, 3000]) } : {}
}

const SHORT_LOG_SHARE = 0.3

function shortLogOf(seed: number): Partial<LimitsPlan> {
  const draws = new SeededRandom(seed, 'short log')
  const isShort = seed > SCENARIOS_AFTER_SEED && draws.chance(SHORT_LOG_SHARE)
  return isShort ? { checkpointBytes: draws.pick([1000, 10_000]) } : {}
}

function logCacheOf(seed: number, profile: ProfileName): Partial<LimitsPlan> {
  const draws = new SeededRandom(seed, 'log cache')
  const isSmall = profile === 'catch-up' || (seed > SCENARIOS_AFTER_SEED && draws.chance(0.5))
  return isSmall ? { logCacheBytes: draws.pick([0, 0, 1000]) } : {}
}

const WEIGHTS: Readonly<Record<Action, number>> = {
  put: 30,
  delete: 8,
  range: 14,
  'local-range': 8,
  'old-range': 5,
  txn: 14,
  'big-txn': 5,
  compact: 3,
  grant: 5,
  renew: 6,
  revoke: 1.5,
  'leased-put': 5,
  'time-to-live': 2,
  lock: 4,
  'odd-range': 4,
  'odd-txn': 4,
  'move-leases': 3,
  'delete-and-compact': 3,
  'renew-near-expiry': 1.5,
  'hand-over': 1.5,
  'read-each-member': 1.5,
  upkeep: 1.5,
  campaign: 2,
  leader: 2,
  observe: 1,
  'make-room': 0,
}

/** The share of schedules with a small quota and an operator who frees space. */
const SMALL_QUOTA_SHARE = 0.15
const MAKE_ROOM = 6
/** The size of a key, and the number of keys besides those of the plan. */
const KEY_BYTES = 70
const OTHER_KEYS = 10

/** After a compaction, the quota always fits all keys and one more put. */
function quotaOf(seed: number, keys: number): number {
  const draws = new SeededRandom(seed, 'quota')
  if (!draws.chance(SMALL_QUOTA_SHARE)) return 0
  return (keys + OTHER_KEYS) * KEY_BYTES + draws.pick([500, 900, 2000])
}

/** A scenario compacts by itself, because its copy must not be overtaken. */
function clientsOf(
  seed: number,
  count: number,
  quotaBytes: number,
  mayCompact: boolean,
): ClientPlan[] {
  return Array.from({ length: count }, (_, i) => {
    const draws = new SeededRandom(seed, `client plan ${i}`)
    // Swarm testing: not every client uses every action.
    const weights = Object.fromEntries(
      ACTIONS.map((name) => [name, draws.chance(0.75) ? WEIGHTS[name] : 0]),
    ) as Record<Action, number>
    weights.put = Math.max(weights.put, 1)
    if (!mayCompact) weights.compact = weights['delete-and-compact'] = 0
    if (quotaBytes > 0) weights['make-room'] = MAKE_ROOM
    return {
      number: i + 1,
      thinkMs: draws.pick([20, 100, 400]),
      idleMs: draws.pick([2000, 10_000, 60_000]),
      timeoutMs: draws.pick([500, 2000, 9000]),
      weights,
      wanders: draws.chance(0.5),
    }
  })
}

function watchersOf(seed: number, count: number, keys: number): WatcherPlan[] {
  return Array.from({ length: count }, (_, i) => {
    const draws = new SeededRandom(seed, `watcher plan ${i}`)
    return {
      number: i + 1,
      key: draws.chance(0.6) ? undefined : `k${draws.below(keys)}`,
      prevKv: draws.chance(0.4),
      readMs: draws.pick([0, 0, 50, 600, 3000]),
      rewind: draws.pick([undefined, undefined, 3, 50]),
      fragment: draws.chance(0.3),
      patienceMs: draws.pick([3000, 15_000, 1_000_000]),
      filter: draws.pick(['none', 'none', 'none', 'none', 'no-put', 'no-delete']),
      bustle: draws.pick([0, 0.05, 0.3]),
    }
  })
}
