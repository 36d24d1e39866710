/** A member, from start to stop: when its parts (server-parts.ts) begin, work and end. */

import type { MemberId } from '../raft/types.ts'
import type { Method } from '../rpc/engine.ts'
import type { Bootstrapped, OpenedStorage } from './bootstrap/bootstrap.ts'
import type { DirectoryState } from '../discovery/service-directory.ts'
import type { HttpApi } from '../gateway/http-api.ts'
import type { Metrics } from './monitoring/metrics.ts'
import { Pulse } from './pulse.ts'
import type { Peers } from './cluster/peers.ts'
import type { ServerOptions } from '../config/server-options.ts'
import { SERVER } from './caller.ts'
import { ServerParts } from './server-parts.ts'

/** How long a member that stops waits for another one to lead. */
const HAND_OVER_LIMIT_MS = 500

export class Server {
  readonly metrics: Metrics
  readonly http: HttpApi
  readonly peers: Peers
  readonly #options: ServerOptions
  readonly #storage: OpenedStorage
  readonly #parts: ServerParts
  readonly #pulse: Pulse
  #isCaughtUp = false

  constructor(storage: OpenedStorage, member: Bootstrapped, options: ServerOptions) {
    const { clock } = options
    const parts = new ServerParts(storage, member, options)
    this.metrics = parts.metrics
    this.http = parts.http
    this.peers = parts.peers
    this.#options = options
    this.#storage = storage
    this.#parts = parts
    this.#pulse = new Pulse({
      clock,
      heartbeatIntervalMs: options.heartbeatIntervalMs,
      tick: (afterMs) => this.#tick(afterMs),
      mayRest: (ms) => options.mayRest === true && this.#mayRest(ms),
    })
    this.#listenToRaft()
  }

  get isAuthEnabled(): boolean {
    return this.#parts.applier.auth.enabled
  }

  /** Resolves when the member has caught up with its log, leads or follows, and has said so. */
  async start(): Promise<void> {
    const { consensus, startup, figures, stateGuard, upkeep } = this.#parts
    const { logger } = this.#options
    const { clusterId, memberId } = consensus.headers
    logger.info(`starting member ${memberId} in cluster ${clusterId}`)
    this.#pulse.start()
    this.#startPeers()
    await startup.replay()
    figures.forgetTimes()
    stateGuard.start()
    upkeep.compactor.schedule()
    await startup.publish()
    this.peers.onCaughtUp()
    this.#isCaughtUp = true
  }

  /** What the names of services are read from. */
  get directory(): DirectoryState {
    const { store, leases } = this.#parts.applier
    return {
      store,
      leases,
      changeCount: () => this.#parts.serviceChanges.count,
      datacenters: this.#parts.datacenters,
    }
  }

  /** All that clients may call. */
  methods(): Method[] {
    const { services, guard } = this.#parts
    return services.methods().map((method) => guard.guard(method))
  }

  /** What the console's page may call beside them. */
  consoleMethods(): Method[] {
    const { services, guard } = this.#parts
    return services.consoleMethods().map((method) => guard.guard(method))
  }

  /** This member, and the one that leads in this term as far as it knows. */
  get leadership(): {
    readonly memberId: MemberId
    readonly leader: MemberId
    readonly term: number
  } {
    const { memberId, leader, term } = this.#parts.consensus.raftNode
    return { memberId, leader, term }
  }

  /** Leases are past their end here, and their revocation is still to be applied. */
  get hasExpiredLeases(): boolean {
    return this.#parts.leaseLoop.hasExpired
  }

  /**
   * Lets another member lead first, so that the cluster goes on without an election timeout. False when
   * none does.
   */
  handOver(): Promise<boolean> {
    return this.#parts.consensus.leadership.handOver('the member stops', HAND_OVER_LIMIT_MS)
  }

  /** Ends what would never end by itself, so that the calls in flight can run out. */
  endStreams(): void {
    this.#parts.services.endStreams()
  }

  /** After the listeners are closed: nobody asks any more. A last checkpoint makes restarts short. */
  async stop(): Promise<void> {
    const { services, leaseLoop, consensus, stateGuard, startup, upkeep } = this.#parts
    this.#parts.isStopped = true
    services.authentication.stop()
    leaseLoop.stop()
    consensus.endRequests()
    this.#pulse.stop()
    stateGuard.stop()
    startup.stop()
    this.#parts.autoCompactor?.stop()
    await this.peers.stop()
    await consensus.reads.stop()
    await upkeep.stop()
    await consensus.raftNode.stop()
    await upkeep.finish()
    await this.#storage.log.close()
    await this.#storage.state.close()
  }

  #listenToRaft(): void {
    const { consensus, committed, leaseLoop, stateGuard, upkeep, startup } = this.#parts
    const { raftNode, readIndex, proposer, leadership } = consensus
    raftNode.listen({
      onBeforeReady: () => readIndex.flush(),
      onMessages: (messages) => this.peers.send(messages),
      onCommitted: (entries) => committed.apply(entries),
      onReadStates: (states) => readIndex.onReadStates(states),
      onRefused: (forwardIds) => proposer.onRefused(forwardIds),
      onSnapshotsDue: (ids) => this.peers.sendSnapshots(ids),
      onSnapshot: (snapshot) => this.peers.install(snapshot),
      onInstalled: () => this.#onInstalled(),
      onLeader: (leader) => this.#onLeader(leader),
      onAddressee: () => proposer.offerHeld(),
      onAdvanced: () => {
        this.#pulse.wake()
        leadership.onChange()
        leaseLoop.onAdvanced()
        stateGuard.onApplied()
        readIndex.onApplied()
        upkeep.onAdvanced()
        startup.onAdvanced()
      },
    })
  }

  #tick(afterMs: number): void {
    const { clock, ageClock, allowsTick } = this.#options
    if (allowsTick?.() === false) return
    const parts = this.#parts
    parts.consensus.tick(afterMs)
    parts.guard.tick()
    parts.figures.tick(afterMs)
    parts.services.tick()
    parts.slowRequests.tick()
    parts.leaseLoop.tick()
    parts.stateGuard.tick()
    parts.upkeep.tick()
    parts.autoCompactor?.tick((ageClock ?? clock).nowMs())
    parts.peers.tick()
    parts.startup.tick()
    parts.removal.tick()
    if (this.#isCaughtUp) parts.promotion?.tick()
  }

  /** Whether a tick finds nothing to do within `ms`, if Raft has nothing to tell before. */
  #mayRest(ms: number): boolean {
    const { applier, consensus, services, leaseLoop, autoCompactor } = this.#parts
    const { clock, ageClock } = this.#options
    const isAlone = this.#isCaughtUp && applier.membership.members.length === 1
    const isIdle = isAlone && consensus.isIdle && !services.authentication.hasTokens
    const lookMs = autoCompactor?.nextLookMs ?? Infinity
    return isIdle && leaseLoop.mayRest(ms) && lookMs > (ageClock ?? clock).nowMs() + ms
  }

  #onLeader(leader: MemberId): void {
    const { leaseLoop, consensus, elections } = this.#parts
    leaseLoop.onLeader()
    consensus.onLeader(leader)
    elections.onLeader(leader, consensus.raftNode.term)
  }

  #onInstalled(): void {
    this.#parts.figures.forgetTimes()
    this.peers.onInstalled()
    this.#parts.upkeep.onInstalled()
    this.#parts.consensus.proposer.onInstalled()
    this.#parts.stateGuard.onAlarms()
  }

  #startPeers(): void {
    const { applier, leaseLoop, services, stateGuard, readmission } = this.#parts
    applier.membership.onChanged(() => this.peers.updateMembers())
    this.peers.start({
      renew: (lease) => leaseLoop.renewForMember(lease),
      remaining: (lease) => leaseLoop.remainingForMember(lease),
      promote: (memberId) => services.cluster.promote(memberId, SERVER),
      compareState: (point) => stateGuard.compare(point),
      readmit: (request) => readmission.readmit(request),
    })
  }
}
