/**
 * What a member is made of: each part, and what it knows of the others.
 *
 *   services ─► proposer ─► raft node ─► applier ─► store            (writes)
 *   services ─► read index ─► raft node, then the store              (linearizable reads)
 *               raft node ─► log store      snapshotter ─► state store      (disk)
 *               raft node ◄─► peers ◄─► transport                    (the other members)
 */

import type { Commit } from '../mvcc/store.ts'
import { WatchHub } from '../mvcc/watch-hub.ts'
import type { MemberId } from '../raft/types.ts'
import { Applier } from './apply/applier.ts'
import { AutoCompactor } from './upkeep/auto-compactor.ts'
import type { Bootstrapped, OpenedStorage } from './bootstrap/bootstrap.ts'
import { CallGuard } from './services/call-guard.ts'
import { ClientServices } from './services/client-services.ts'
import { Datacenters } from '../discovery/datacenters.ts'
import { ChangeCount } from '../discovery/change-count.ts'
import { Health } from '../gateway/health.ts'
import { HttpApi } from '../gateway/http-api.ts'
import { LeaseLoop } from './upkeep/lease-loop.ts'
import { OperationCounter } from './monitoring/operation-counter.ts'
import { measureSeconds } from './monitoring/measure.ts'
import { Metrics } from './monitoring/metrics.ts'
import { ElectionLog } from './monitoring/election-log.ts'
import { RecentFigures } from './monitoring/recent-figures.ts'
import { OwnPromotion } from './cluster/own-promotion.ts'
import { SlowRequests } from './monitoring/slow-requests.ts'
import { Peers } from './cluster/peers.ts'
import type { ProposedRequest } from './consensus/proposer.ts'
import { Reconfiguration } from './cluster/reconfiguration.ts'
import { Removal } from './cluster/removal.ts'
import type { ServerOptions } from '../config/server-options.ts'
import { Readmission } from './services/readmission.ts'
import { SpaceGuard } from './services/space-guard.ts'
import { Startup } from './bootstrap/startup.ts'
import { StateGuard, type StateGuardPorts } from './cluster/state-guard.ts'
import { SERVER } from './caller.ts'
import { Consensus } from './consensus/consensus.ts'
import { CommittedEntries } from './committed-entries.ts'
import { Upkeep } from './upkeep/upkeep.ts'

/** As etcd: a request may take this long beside two elections. */
const REQUEST_BASE_TIMEOUT_MS = 5000
const LEASE_CHECKPOINT_MS = 300_000

export class ServerParts {
  readonly metrics = new Metrics()
  readonly http: HttpApi
  readonly #options: ServerOptions
  readonly #storage: OpenedStorage
  readonly consensus: Consensus
  readonly peers: Peers
  readonly #reconfiguration: Reconfiguration
  readonly readmission: Readmission
  /** Undefined for a learner that is to stay one. */
  readonly promotion: OwnPromotion | undefined
  readonly stateGuard: StateGuard
  readonly startup: Startup
  readonly removal: Removal
  readonly autoCompactor: AutoCompactor | undefined
  readonly services: ClientServices
  readonly applier: Applier
  readonly leaseLoop: LeaseLoop
  readonly watchHub: WatchHub
  readonly upkeep: Upkeep
  readonly committed: CommittedEntries
  readonly #spaceGuard: SpaceGuard
  readonly guard: CallGuard
  readonly slowRequests: SlowRequests
  readonly #operations = new OperationCounter()
  readonly serviceChanges = new ChangeCount()
  readonly figures: RecentFigures
  readonly elections: ElectionLog
  /** Others, whose services are copied here. */
  readonly datacenters: Datacenters
  /** Set when the member stops. */
  isStopped = false

  constructor(storage: OpenedStorage, member: Bootstrapped, options: ServerOptions) {
    const { clock, logger } = options
    const { clusterId, memberId } = member.checkpoint
    const requestTimeoutMs = REQUEST_BASE_TIMEOUT_MS + 2 * options.electionTimeoutMs
    this.#options = options
    this.#storage = storage
    this.slowRequests = new SlowRequests(options, clock, logger)
    this.applier = new Applier(
      member.store,
      member.leases,
      member.checkpoint,
      (commit) => this.#onCommit(commit),
      options.manyKeys,
    )
    this.elections = new ElectionLog({
      clock,
      wallMs: options.wallMs,
      memberId,
      isReachable: (id) => this.peers.activeSinceMs(id) !== undefined,
    })
    this.figures = new RecentFigures({
      clock,
      wallMs: options.wallMs,
      revision: () => this.applier.store.currentRevision,
      reads: () => this.#operations.range,
    })
    this.datacenters = new Datacenters(member.store, options.wallMs)
    this.watchHub = new WatchHub(member.store, options.watchLimits)
    this.consensus = new Consensus(
      {
        raw: member.raw,
        log: storage.log,
        applier: this.applier,
        unwrittenBytes: () => storage.state.pendingBytes,
        activeSinceMs: (id) => this.peers.activeSinceMs(id),
        onSynced: (seconds, bytes) => {
          this.metrics.disk.onWalSynced(seconds, bytes)
          this.figures.noteSync(seconds)
        },
        callCount: () => this.guard.callCount,
      },
      { ...options, clusterId, memberId, requestTimeoutMs },
    )
    this.peers = this.#newPeers(member)
    this.leaseLoop = this.#newLeaseLoop(requestTimeoutMs)
    this.upkeep = new Upkeep(
      {
        applier: this.applier,
        state: storage.state,
        watchHub: this.watchHub,
        metrics: this.metrics.disk,
        compactLog: (index) => this.consensus.raftNode.compactLog(index),
        heldIndex: () => this.peers.heldIndex,
        savedRecords: member.savedRecords,
      },
      options,
    )
    storage.state.observeWrites((seconds) => this.metrics.disk.backendCommit.observe(seconds))
    this.#spaceGuard = new SpaceGuard(
      this.consensus.proposer,
      memberId,
      () => storage.state.bytesInUse,
      options.quotaBackendBytes,
    )
    const health = new Health(this.applier, this.consensus.raftNode, this.consensus.readIndex)
    this.http = new HttpApi({
      health,
      metrics: this.metrics,
      membership: this.applier.membership,
      raftStatus: () => this.consensus.raftNode.status(),
      logger,
    })
    this.#reconfiguration = this.#newReconfiguration(memberId)
    this.services = this.#newServices(member.lastIndex, requestTimeoutMs)
    this.readmission = new Readmission({
      membership: this.applier.membership,
      cluster: this.services.cluster,
      leader: () => this.consensus.raftNode.leader,
      readIndex: this.consensus.readIndex,
      activeSinceMs: (id) => this.peers.activeSinceMs(id),
      reconfiguration: this.#reconfiguration,
      maxLearners: options.maxLearners,
      logger,
    })
    this.promotion = this.#newPromotion(memberId)
    this.stateGuard = new StateGuard(this.#parts())
    this.committed = new CommittedEntries({
      ...this.#parts(),
      snapshotter: this.upkeep.snapshotter,
      metrics: this.metrics,
      slowRequests: this.slowRequests,
      onAlarms: () => this.stateGuard.onAlarms(),
    })
    this.startup = this.#newStartup(member.lastIndex)
    this.removal = this.#newRemoval()
    this.autoCompactor = this.#newAutoCompactor()
    this.guard = new CallGuard({
      clock,
      electionTimeoutMs: options.electionTimeoutMs,
      hasLeader: () => this.consensus.hasLeader,
      isLearner: () => this.applier.isLearner,
      refusal: () => this.stateGuard.refusal(),
      identify: (context) => this.services.authentication.identify(context),
    })
    this.guard.register(this.metrics.registry)
    this.datacenters.register(this.metrics.registry)
    this.#observe()
  }

  #newServices(replayTo: number, requestTimeoutMs: number): ClientServices {
    const { raftNode, leadership, proposer, readIndex, reads, headers } = this.consensus
    const parts = {
      raftNode,
      leadership,
      proposer,
      readIndex,
      reads,
      headers,
      applier: this.applier,
      peers: this.peers,
      leaseLoop: this.leaseLoop,
      watchHub: this.watchHub,
      compactor: this.upkeep.compactor,
      spaceGuard: this.#spaceGuard,
      reconfiguration: this.#reconfiguration,
      state: this.#storage.state,
      sweepsFinished: () => this.upkeep.sweeper.finished(),
      metrics: this.metrics,
      slowRequests: this.slowRequests,
      operations: this.#operations,
      figures: this.figures,
      elections: this.elections,
      datacenters: this.datacenters,
      replayTo,
      isStopped: () => this.isStopped,
    }
    return new ClientServices(parts, this.#options, requestTimeoutMs)
  }

  #newLeaseLoop(timeoutMs: number): LeaseLoop {
    const { clock, ageClock, logger, electionTimeoutMs } = this.#options
    const consensus = this.consensus
    const ports = {
      clock,
      ageClock: ageClock ?? clock,
      logger,
      leadingTerm: () => consensus.leadingTerm,
      confirmRead: () => consensus.readIndex.wait(),
      propose: (request: ProposedRequest) => consensus.proposer.propose(request, SERVER, 'upkeep'),
      onGranted: (ttl: number) => this.metrics.leaseTtl.observe(ttl),
      remoteLeader: () => consensus.remoteLeader,
      renewAt: (leader: MemberId, id: bigint) => this.peers.calls.renew(leader, id),
      remainingAt: (leader: MemberId, id: bigint) => this.peers.calls.remaining(leader, id),
    }
    const checkpointIntervalMs = this.#options.leaseCheckpointIntervalMs ?? LEASE_CHECKPOINT_MS
    return new LeaseLoop(this.applier.leases, ports, {
      electionTimeoutMs,
      timeoutMs,
      checkpointIntervalMs,
    })
  }

  #newPeers(member: Bootstrapped): Peers {
    const { clock, logger, transport, electionTimeoutMs } = this.#options
    const { clusterId, memberId } = member.checkpoint
    return new Peers({
      memberId,
      clusterId,
      transport,
      initialPeers: member.initialPeers,
      founders: member.founders,
      raftNode: this.consensus.raftNode,
      applier: this.applier,
      state: this.#storage.state,
      hub: this.watchHub,
      reads: this.consensus.reads,
      clock,
      logger,
      measureSnapshot: measureSeconds(clock, this.metrics.disk.snapshot),
      measureReceivedSync: measureSeconds(clock, this.metrics.disk.receivedSync),
      callTimeoutMs: REQUEST_BASE_TIMEOUT_MS + electionTimeoutMs,
      appliedBytes: () => this.upkeep.snapshotter.appliedBytes,
      pauseBackground: () => this.upkeep.pause(),
      sweepUntil: (isReached) => this.upkeep.sweeper.until(isReached),
      onRemoved: () => this.removal.note(),
      onForeign: () => this.startup.onForeign(),
    })
  }

  #newReconfiguration(memberId: MemberId): Reconfiguration {
    const { clock, strictReconfigCheck } = this.#options
    const ports = {
      membership: this.applier.membership,
      raftStatus: () => this.consensus.raftNode.status(),
      activeSinceMs: (id: MemberId) => this.peers.activeSinceMs(id),
      clock,
    }
    return new Reconfiguration(ports, { memberId, strictReconfigCheck })
  }

  /** What several of the parts are made of. */
  #parts(): StateGuardPorts {
    const { clock, logger } = this.#options
    return {
      applier: this.applier,
      raftNode: this.consensus.raftNode,
      proposer: this.consensus.proposer,
      peers: this.peers,
      clock,
      logger,
    }
  }

  #newStartup(replayTo: number): Startup {
    return new Startup(this.#parts(), { ...this.#options, replayTo })
  }

  #newRemoval(): Removal {
    const { clock, logger, electionTimeoutMs, onRemoved } = this.#options
    const { membership } = this.applier
    const raftNode = this.consensus.raftNode
    return new Removal({ membership, raftNode, clock, logger, electionTimeoutMs, onRemoved })
  }

  #newPromotion(memberId: MemberId): OwnPromotion | undefined {
    const { rejoinAfterLoss, clock } = this.#options
    if (rejoinAfterLoss !== true) return undefined
    const { cluster } = this.services
    return new OwnPromotion({
      clock,
      isLearner: () => this.applier.isLearner,
      askForVote: async () => {
        // A refusal comes as an error; the leader has said why in its log.
        await cluster.memberPromote({ id: memberId }, SERVER).catch(() => undefined)
      },
    })
  }

  #newAutoCompactor(): AutoCompactor | undefined {
    const { autoCompaction, logger } = this.#options
    if (autoCompaction === undefined) return undefined
    return new AutoCompactor(autoCompaction, {
      logger,
      currentRevision: () => this.applier.store.currentRevision,
      isLeader: () => this.consensus.raftNode.isLeader,
      compact: (revision) => {
        const value = { revision, physical: false }
        return this.consensus.proposer.propose({ case: 'compaction', value }, SERVER, 'upkeep')
      },
    })
  }

  #onCommit(commit: Commit): void {
    this.#operations.onCommit(commit)
    this.serviceChanges.onCommit(commit)
    this.watchHub.onCommit(commit)
  }

  #observe(): void {
    this.metrics.observe({
      applier: this.applier,
      raftNode: this.consensus.raftNode,
      proposer: this.consensus.proposer,
      readIndex: this.consensus.readIndex,
      leaseLoop: this.leaseLoop,
      state: this.#storage.state,
      reads: this.consensus.reads,
      identity: this.consensus.headers,
      operations: this.#operations,
      putBytes: () => this.#operations.putBytes,
      watchHub: this.watchHub,
      watch: this.services.watch,
      quotaBackendBytes: this.#options.quotaBackendBytes,
    })
  }
}
