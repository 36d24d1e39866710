/**
 * Builds the parts of a member. Each part is built from earlier ones only, and the linter rejects a
 * closure over a later one. Calls in the other direction are events, which server.ts connects.
 *
 *   services ─► proposer ─► raft node ─► applier ─► store                   (writes)
 *   services ─► read index ─► raft node, then the store                     (linearizable reads)
 *               raft node ─► log store      snapshotter ─► state store      (disk)
 *               raft node ◄─► peers ◄─► transport                           (other members)
 */

import type { MemberOptions } from '../config/server-options.ts'
import type { Commit } from '../mvcc/store.ts'
import { WatchHub } from '../mvcc/watch-hub.ts'
import { WATCH_LIMITS, type WatchLimits } from '../mvcc/watch-limits.ts'
import type { StateStore } from '../storage/ports.ts'
import { Applier } from './apply/applier.ts'
import type { Bootstrapped, OpenedStorage } from './bootstrap/bootstrap.ts'
import { Startup } from './bootstrap/startup.ts'
import { SERVER } from './caller.ts'
import { ChangeConfirmations } from './cluster/change-confirmations.ts'
import { ClusterTime } from './cluster/cluster-time.ts'
import { CommitWatch } from './cluster/commit-watch.ts'
import { isDiskSlow } from './cluster/slow-disk.ts'
import { FollowerLags } from './monitoring/follower-lag.ts'
import { KeyMemory } from './cluster/key-memory.ts'
import { MemoryStop } from './cluster/memory-stop.ts'
import { Leadership } from './cluster/leadership.ts'
import { MemberReports } from './cluster/member-reports.ts'
import { OwnPromotion } from './cluster/own-promotion.ts'
import { PeerCalls } from './cluster/peer-calls.ts'
import { Peers } from './cluster/peers.ts'
import { Reconfiguration } from './cluster/reconfiguration.ts'
import { Removal } from './cluster/removal.ts'
import { StateGuard } from './cluster/state-guard.ts'
import { CommittedEntries } from './committed-entries.ts'
import { readThreadsOf } from '../config/thread-pool.ts'
import { SlicedReads } from './reads/sliced-reads.ts'
import { Consensus } from './consensus/consensus.ts'
import { ElectionLog } from './monitoring/election-log.ts'
import { registerFollowerLags } from './monitoring/lag-metrics.ts'
import { registerKeyMemory } from './monitoring/load-metrics.ts'
import { measureSeconds } from './monitoring/measure.ts'
import { Metrics } from './monitoring/metrics.ts'
import { OperationCounter } from './monitoring/operation-counter.ts'
import { registerGauge } from './monitoring/plain-metric.ts'
import { registerFolderQuotas } from './monitoring/quota-metrics.ts'
import { RecentFigures } from './monitoring/recent-figures.ts'
import { SlowRequests } from './monitoring/slow-requests.ts'
import { registerStandbyGauges, StandbyHealth } from './monitoring/standby-health.ts'
import { CallGuard } from './services/call-guard.ts'
import { ClientServices } from './services/client-services.ts'
import { Readmission } from './services/readmission.ts'
import { SchemaTable } from './services/settings/schema-table.ts'
import { raiseSpaceAlarm, SpaceGuard } from './services/space-guard.ts'
import { QuotaTable } from './services/usage/quota-table.ts'
import type { Supervisor } from './supervisor.ts'
import { AutoCompactor } from './upkeep/auto-compactor.ts'
import { LeaseLoop } from './upkeep/lease-loop.ts'
import { LogRetention } from './upkeep/log-retention.ts'
import { Upkeep } from './upkeep/upkeep.ts'
import { ClientAccounts } from '../memory/client-accounts.ts'
import { MemoryGovernor } from '../memory/governor.ts'
import type { MemoryLimits } from '../memory/policy.ts'

/** As in etcd, a request may take this long plus two election timeouts. */
const REQUEST_BASE_TIMEOUT_MS = 5000
const LEASE_CHECKPOINT_MS = 300_000
/**
 * The metrics ports have memory of their own, so that no client locks a probe out: 100 TLS
 * connections at least.
 */
const MONITORS_SHARE = 1 / 16
const UNKNOWN_HEAP = {
  limitBytes: Infinity,
  usedBytes: () => Infinity,
  advice: 'give it more memory',
  onFull: () => undefined,
}

export interface PartsInput {
  readonly storage: OpenedStorage
  readonly member: Bootstrapped
  readonly options: MemberOptions
  /** Called for every new revision, before watchers are notified. */
  readonly onCommit: (commit: Commit) => void
  readonly isStopped: () => boolean
  /** How late the next tick is already. */
  readonly overdueMs: () => number
  readonly jobs: readonly Supervisor[]
}

/** The replicated state, the Raft node that drives it, and the instruments on both. */
interface Core extends Pick<Consensus, 'raftNode' | 'proposer' | 'readIndex' | 'backlog'> {
  readonly accounts: ClientAccounts
  readonly monitors: ClientAccounts
  readonly reads: SlicedReads
  readonly applier: Applier
  readonly state: StateStore
  readonly watchHub: WatchHub
  readonly schemas: SchemaTable
  readonly quotas: QuotaTable
  readonly time: ClusterTime
  readonly consensus: Consensus
  readonly metrics: Metrics
  readonly operations: OperationCounter
  readonly figures: RecentFigures
  readonly elections: ElectionLog
  readonly slowRequests: SlowRequests
  readonly standbyHealth: StandbyHealth
}

/** The core, and the parts that work without a client asking. */
interface Background extends Core {
  readonly upkeep: Upkeep
  readonly confirmations: ChangeConfirmations
  readonly removal: Removal
  readonly peers: Peers
  readonly leaseLoop: LeaseLoop
  readonly reports: MemberReports
  readonly retention: LogRetention
  readonly keyMemory: KeyMemory
  readonly memoryStop: MemoryStop
  readonly stateGuard: StateGuard
  readonly commitWatch: CommitWatch
  readonly leadership: Leadership
  readonly committed: CommittedEntries
  readonly startup: Startup
  readonly autoCompactor: AutoCompactor | undefined
}

export interface ServerParts extends Background {
  readonly services: ClientServices
  readonly readmission: Readmission
  /** Undefined unless this member asks for its own promotion from learner to voter. */
  readonly promotion: OwnPromotion | undefined
  readonly guard: CallGuard
}

function requestTimeoutOf({ electionTimeoutMs }: MemberOptions): number {
  return REQUEST_BASE_TIMEOUT_MS + 2 * electionTimeoutMs
}

function watchLimitsOf({ memory, watchLimits }: MemberOptions): WatchLimits {
  const gatheringBytes = Math.min(WATCH_LIMITS.gatheringBytes, memory.backupWindowBytes)
  return watchLimits ?? { ...WATCH_LIMITS, recentBytes: memory.recentBytes, gatheringBytes }
}

function buildAccounts({ memory, heap = UNKNOWN_HEAP, clock, logger, governor }: MemberOptions) {
  const accountsWithin = (
    limits: Partial<MemoryLimits>,
    given?: MemoryGovernor,
  ): ClientAccounts => {
    const all = { ...memory, heapLimitBytes: heap.limitBytes, ...limits }
    return new ClientAccounts(given ?? new MemoryGovernor(all, clock), clock, logger)
  }
  return {
    accounts: accountsWithin({}, governor),
    monitors: accountsWithin({ limitBytes: memory.limitBytes * MONITORS_SHARE }),
  }
}

function buildCore({ storage, member, options, onCommit, overdueMs }: PartsInput): Core {
  const { clock, wallMs, logger, random, transport, memory, heap } = options
  const { heartbeatIntervalMs, electionTimeoutMs, maxRequestBytes } = options
  const { store, leases, checkpoint } = member
  const { clusterId, memberId } = checkpoint
  const { log, state } = storage
  const metrics = new Metrics()
  const operations = new OperationCounter()
  const figures = new RecentFigures({
    clock,
    revision: () => store.currentRevision,
    reads: () => operations.range,
  })
  const { accounts, monitors } = buildAccounts(options)
  const watchHub = new WatchHub(store, watchLimitsOf(options), accounts.governor)
  const schemas = new SchemaTable(store)
  const reads = new SlicedReads(clock, readThreadsOf(process.env))
  const quotas = new QuotaTable(store, reads)
  const publish = (commit: Commit): void => {
    operations.onCommit(commit)
    schemas.onCommit(commit)
    quotas.onCommit(commit)
    onCommit(commit)
    watchHub.onCommit(commit)
  }
  const applier = new Applier(store, leases, checkpoint, publish, options.manyKeys)
  const time = new ClusterTime({ clock, wallMs, logger })
  const consensus = new Consensus(
    {
      raw: member.raw,
      log,
      applier,
      state,
      reads,
      activeSinceMs: (id) => transport.activeSinceMs(id),
      onSynced: (seconds, bytes) => {
        metrics.disk.onWalSynced(seconds, bytes)
        figures.noteSync(seconds)
      },
      overdueMs,
      isPaused: () => accounts.governor.keys.isPaused,
      callCount: () => operations.calls,
      timeMs: () => time.nowMs(),
    },
    {
      clusterId,
      memberId,
      heartbeatIntervalMs,
      electionTimeoutMs,
      requestTimeoutMs: requestTimeoutOf(options),
      maxRequestBytes,
      memory,
      heap,
      clock,
      random,
      logger,
    },
  )
  const { raftNode, proposer, readIndex, backlog } = consensus
  const elections = new ElectionLog({
    clock,
    wallMs,
    memberId,
    isReachable: (id) => transport.activeSinceMs(id) !== undefined,
  })
  const slowRequests = new SlowRequests(
    options,
    clock,
    logger,
    () => metrics.host?.isShortOfCpu === true,
  )
  state.observeWrites((seconds) => metrics.disk.backendCommit.observe(seconds))
  const standbyHealth = new StandbyHealth(applier.standby, clock, time)
  const instruments = { metrics, operations, figures, elections, slowRequests, standbyHealth }
  return {
    accounts,
    monitors,
    applier,
    state,
    watchHub,
    schemas,
    quotas,
    time,
    consensus,
    raftNode,
    proposer,
    readIndex,
    reads,
    backlog,
    ...instruments,
  }
}

function buildLeaseLoop(core: Core, { calls }: Peers, options: MemberOptions): LeaseLoop {
  const { applier, consensus, readIndex, proposer, metrics } = core
  const { clock, ageClock = clock, logger, electionTimeoutMs } = options
  return new LeaseLoop(
    applier.leases,
    {
      clock,
      ageClock,
      logger,
      leadingTerm: () => consensus.leadingTerm,
      heldBefore: () => applier.standby.heldBefore,
      confirmRead: () => readIndex.wait(),
      isConfirmed: () => readIndex.isCurrent,
      propose: (request) => proposer.propose(request, SERVER, 'upkeep'),
      onGranted: (ttl) => metrics.leaseTtl.observe(ttl),
      remoteLeader: () => consensus.remoteLeader,
      renewAt: (leader, id) => calls.renew(leader, id),
      remainingAt: (leader, id) => calls.remaining(leader, id),
    },
    {
      electionTimeoutMs,
      timeoutMs: requestTimeoutOf(options),
      checkpointIntervalMs: options.leaseCheckpointIntervalMs ?? LEASE_CHECKPOINT_MS,
    },
  )
}

function buildAutoCompactor(
  { applier, raftNode, proposer }: Core,
  { autoCompaction, logger }: MemberOptions,
): AutoCompactor | undefined {
  if (autoCompaction === undefined) return undefined
  return new AutoCompactor(autoCompaction, {
    logger,
    currentRevision: () => applier.store.currentRevision,
    // A standby compacts only after its source.
    isLeader: () => raftNode.isLeader && !applier.standby.isFollowing,
    compact: (revision) => {
      const value = { revision, physical: false }
      return proposer.propose({ case: 'compaction', value }, SERVER, 'upkeep')
    },
  })
}

function buildKeyMemory(
  { accounts, applier, proposer, raftNode, metrics }: Core,
  { options: { memory, heap = UNKNOWN_HEAP }, jobs }: PartsInput,
): KeyMemory {
  const hasBackup = () => jobs.some(({ report }) => report.name === 'backup')
  const raiseAlarm = () => raiseSpaceAlarm(proposer, raftNode.memberId)
  const keyMemory = new KeyMemory(
    { applier, heap, hasBackup, raiseAlarm, accounts },
    memory.keyBytes,
  )
  registerKeyMemory(metrics.registry, keyMemory)
  return keyMemory
}

function buildLeadership(
  { applier, raftNode, backlog }: Core,
  { peers, stateGuard, commitWatch }: Pick<Background, 'peers' | 'stateGuard' | 'commitWatch'>,
  { clock, logger, electionTimeoutMs }: MemberOptions,
): Leadership {
  return new Leadership({
    raftNode,
    detectors: {
      'its disk stalls': () => raftNode.isStalled,
      'its state is corrupt': () => stateGuard.refusal() !== undefined,
      'its disk cannot keep up': () => isDiskSlow({ raftNode, backlog, peers }, electionTimeoutMs),
      'its entries are lost': () => commitWatch.isStuck,
    },
    appliedTerm: () => applier.appliedTerm,
    intakeOf: (id, timeoutMs) => peers.calls.intake(id, timeoutMs),
    isConnected: (id) => peers.activeSinceMs(id) !== undefined,
    clock,
    logger,
    electionTimeoutMs,
  })
}

function buildStartup(
  { applier, raftNode, proposer }: Core,
  peers: Peers,
  { member, options }: PartsInput,
): Startup {
  const { clock, logger, name, advertiseClientUrls, onForeign, quorumAdvice } = options
  const { heartbeatIntervalMs, electionTimeoutMs, initialElectionTickAdvance } = options
  return new Startup(
    { applier, raftNode, proposer, peers, clock, logger },
    {
      name,
      advertiseClientUrls,
      heartbeatIntervalMs,
      electionTimeoutMs,
      initialElectionTickAdvance,
      replayTo: member.lastIndex,
      onForeign,
      quorumAdvice,
    },
  )
}

function buildBackground(core: Core, input: PartsInput): Background {
  const { storage, member, options, jobs } = input
  const { accounts, applier, raftNode, proposer, state, reads, time, watchHub } = core
  const { metrics, slowRequests } = core
  const { clock, logger, transport, memory, electionTimeoutMs, quotaBackendBytes } = options
  const { checkpoint, founders, savedRecords } = member
  const { memberId, clusterId, joinedPeers = [] } = checkpoint
  const calls = new PeerCalls(transport, REQUEST_BASE_TIMEOUT_MS + electionTimeoutMs)
  const appliedIndex = (): number => applier.appliedIndex
  const confirmations = new ChangeConfirmations({ memberId, appliedIndex, calls, clock })
  const { membership } = applier
  const endRequests = (): void => core.consensus.endRequests()
  const removal = new Removal({
    memberId,
    membership,
    confirmations,
    endRequests,
    onRemoved: options.onRemoved,
    clock,
    logger,
  })
  const lags = new FollowerLags(clock, (id) => transport.activeSinceMs(id) !== undefined)
  registerFollowerLags(metrics.registry, lags, membership)
  const retention = new LogRetention({ raftNode, log: storage.log, state, lags }, options)
  const upkeep = new Upkeep(
    {
      applier,
      state,
      watchHub,
      metrics: metrics.disk,
      retention,
      savedRecords,
      isLeaving: () => removal.isLeaving,
    },
    options,
  )
  const peers = new Peers({
    applier,
    raftNode,
    state,
    reads,
    time,
    clock,
    logger,
    memberId,
    clusterId,
    transport,
    calls,
    heap: options.heap,
    joinedPeers,
    founders,
    hub: watchHub,
    measureSnapshot: measureSeconds(clock, metrics.disk.snapshot),
    measureReceivedSync: measureSeconds(clock, metrics.disk.receivedSync),
    pauseBackground: () => upkeep.pause(),
    sweepUntil: (isReached) => upkeep.sweeper.until(isReached),
    onRemoved: () => removal.release(),
  })
  const leaseLoop = buildLeaseLoop(core, peers, options)
  const leaseClients = leaseLoop.clients
  const keyMemory = buildKeyMemory(core, input)
  const isConnected = (id: string): boolean => peers.activeSinceMs(id) !== undefined
  const memoryStop = new MemoryStop({
    applier,
    raftNode,
    proposer,
    governor: accounts.governor,
    isConnected,
  })
  const reports = new MemberReports({
    accounts,
    applier,
    raftNode,
    state,
    watchHub,
    metrics,
    slowRequests,
    memory,
    quotaBackendBytes,
    clock,
    peers,
    lags,
    leaseClients,
    jobs,
    keyMemory,
  })
  const stateGuard = new StateGuard({
    applier,
    raftNode,
    proposer,
    peers,
    keyMemory,
    clock,
    logger,
  })
  const committed = new CommittedEntries({
    applier,
    raftNode,
    proposer,
    metrics,
    slowRequests,
    clock,
    snapshotter: upkeep.snapshotter,
    onAlarms: () => stateGuard.onAlarms(),
  })
  const startup = buildStartup(core, peers, input)
  const autoCompactor = buildAutoCompactor(core, options)
  const commitWatch = new CommitWatch({ raftNode, calls, electionTimeoutMs })
  const leadership = buildLeadership(core, { peers, stateGuard, commitWatch }, options)
  const cluster = { reports, removal, peers, stateGuard, commitWatch, leadership, startup }
  const background = { upkeep, retention, leaseLoop, committed, autoCompactor }
  return { ...core, ...cluster, ...background, confirmations, keyMemory, memoryStop }
}

function observeParts(
  parts: Background,
  watch: ClientServices['watch'],
  { quotaBackendBytes, peerLocalAddress, ownPeerUrls }: MemberOptions,
): void {
  const { applier, raftNode, proposer, readIndex, leaseLoop, state, reads, peers } = parts
  const { watchHub, operations, consensus, metrics } = parts
  metrics.observe({
    applier,
    raftNode,
    proposer,
    readIndex,
    leaseLoop,
    state,
    reads,
    peers,
    watchHub,
    watch,
    operations,
    identity: consensus.headers,
    putBytes: () => operations.putBytes,
    quotaBackendBytes,
    peerLocalAddress,
    ownPeerUrls,
  })
}

export function buildParts(input: PartsInput): ServerParts {
  const { member, options, isStopped } = input
  const { clock, logger, quotaBackendBytes } = options
  const parts = buildBackground(buildCore(input), input)
  const { applier, consensus, raftNode, state, peers, upkeep, metrics, operations } = parts
  const { memberId } = raftNode
  const { membership } = applier
  const activeSinceMs = peers.activeSinceMs.bind(peers)
  const isLearner = (): boolean => applier.isLearner
  const reconfiguration = new Reconfiguration(
    { membership, raftStatus: () => raftNode.status(), activeSinceMs, clock },
    { memberId, strictReconfigCheck: options.strictReconfigCheck },
  )
  const usedBytes = (): number => state.bytesInUse
  const isMemoryFull = (): boolean => parts.keyMemory.isFull
  const space = { proposer: parts.proposer, memberId, usedBytes, isMemoryFull }
  const spaceGuard = new SpaceGuard(space, quotaBackendBytes)
  const services = new ClientServices(
    {
      ...parts,
      headers: consensus.headers,
      compactor: upkeep.compactor,
      spaceGuard,
      reconfiguration,
      sweepsFinished: () => upkeep.sweeper.finished(),
      replayTo: member.lastIndex,
      isStopped,
    },
    options,
    requestTimeoutOf(options),
  )
  const { cluster, authentication, watch } = services
  const readmission = new Readmission({
    membership,
    cluster,
    leader: () => raftNode.leader,
    readIndex: parts.readIndex,
    activeSinceMs,
    reconfiguration,
    maxLearners: options.maxLearners,
    logger,
  })
  const requestPromotion = async (): Promise<void> => {
    // The leader logs why it refuses.
    await cluster.memberPromote({ id: memberId }, SERVER).catch(() => undefined)
  }
  const promotion =
    options.rejoinAfterLoss === true
      ? new OwnPromotion({ clock, isLearner, requestPromotion })
      : undefined
  const guard = new CallGuard({
    clock,
    electionTimeoutMs: options.electionTimeoutMs,
    hasLeader: () => consensus.hasLeader,
    isLearner,
    refusal: () => parts.stateGuard.refusal(),
    identify: (context) => authentication.identify(context),
    onCall: () => operations.calls++,
  })
  guard.register(metrics.registry)
  registerFolderQuotas(metrics.registry, () => parts.quotas.uses())
  registerStandbyGauges(metrics.registry, parts.standbyHealth)
  registerGauge(
    metrics.registry,
    'quorate_auto_compaction_enabled',
    'Whether this member has --auto-compaction-retention.',
    () => Number(options.autoCompaction !== undefined),
  )
  observeParts(parts, watch, options)
  return { ...parts, services, readmission, promotion, guard }
}
