/**
 * Builds the parts of a member: first the core, then the background, and last the services for
 * clients. Each part is built from earlier ones only, and the linter rejects a closure over a later
 * one. Calls in the other direction are events, which server.ts connects.
 *
 *   services ─► proposer ─► raft node ─► applier ─► store                   (writes)
 *   services ─► read index ─► raft node, then the store                     (linearizable reads)
 *               raft node ─► log store      snapshotter ─► state store      (disk)
 *               raft node ◄─► peers ◄─► transport                           (other members)
 */

import type { MemberOptions } from '../config/server-options.ts'
import { buildBackground, type Background } from './background-parts.ts'
import { SERVER } from './caller.ts'
import { OwnPromotion } from './cluster/own-promotion.ts'
import { Reconfiguration } from './cluster/reconfiguration.ts'
import { buildCore, requestTimeoutOf, type PartsInput } from './core-parts.ts'
import { registerGauge, registerSamples } from './monitoring/plain-metric.ts'
import { registerFolderQuotas } from './monitoring/quota-metrics.ts'
import { registerStandbyGauges } from './monitoring/standby-health.ts'
import { CallGuard } from './services/call-guard.ts'
import { ClientServices } from './services/client-services.ts'
import { Readmission } from './services/readmission.ts'
import { SpaceGuard } from './services/space-guard.ts'
import { eraseLog } from './upkeep/log-eraser.ts'

export interface ServerParts extends Background {
  readonly services: ClientServices
  readonly readmission: Readmission
  /** Undefined unless this member asks for its own promotion from learner to voter. */
  readonly promotion: OwnPromotion | undefined
  readonly guard: CallGuard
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

function buildServices(
  parts: Background,
  reconfiguration: Reconfiguration,
  { storage: { log }, member, options, isStopped }: PartsInput,
): ClientServices {
  const { applier, raftNode, proposer, readIndex, reads, state, time, watchHub } = parts
  const { schemas, quotas, consensus, metrics, slowRequests, standbyHealth, operations } = parts
  const { leadership, peers, leaseLoop, reports, retention, keyMemory, confirmations, upkeep } =
    parts
  const usedBytes = (): number => state.bytesInUse
  const isMemoryFull = (): boolean => keyMemory.isFull
  const space = { proposer, memberId: raftNode.memberId, usedBytes, isMemoryFull }
  return new ClientServices(
    {
      applier,
      raftNode,
      leadership,
      peers,
      time,
      proposer,
      readIndex,
      reads,
      leaseLoop,
      watchHub,
      schemas,
      quotas,
      reports,
      eraseLog: () =>
        eraseLog({ log, raftNode, retention, reads, snapshotter: upkeep.snapshotter }),
      keyMemory,
      reconfiguration,
      confirmations,
      state,
      metrics,
      slowRequests,
      standbyHealth,
      operations,
      headers: consensus.headers,
      compactor: upkeep.compactor,
      spaceGuard: new SpaceGuard(space, options.quotaBackendBytes),
      sweepsFinished: () => upkeep.sweeper.finished(),
      replayTo: member.lastIndex,
      isStopped,
    },
    options,
    requestTimeoutOf(options),
  )
}

export function buildParts(input: PartsInput): ServerParts {
  const { options } = input
  const { clock, logger } = options
  const parts = buildBackground(buildCore(input), input)
  const { applier, consensus, raftNode, peers, metrics, operations } = parts
  const { memberId } = raftNode
  const { membership } = applier
  const activeSinceMs = peers.activeSinceMs.bind(peers)
  const isLearner = (): boolean => applier.isLearner
  const reconfiguration = new Reconfiguration(
    { membership, raftStatus: () => raftNode.status(), activeSinceMs, clock },
    { memberId, strictReconfigCheck: options.strictReconfigCheck },
  )
  const services = buildServices(parts, reconfiguration, input)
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
    'Whether this member compacts its history by itself.',
    () => Number(options.autoCompaction !== undefined),
  )
  registerGauge(
    metrics.registry,
    'quorate_history_age_seconds',
    'How far back undo reaches: the age of the oldest revision that can be read, or 0 if unknown.',
    () => {
      const oldest = applier.stamps.get(Math.max(1, applier.store.compactedRevision))
      return Math.max(0, Math.floor((options.wallMs() - (oldest?.timeMs ?? Infinity)) / 1000))
    },
  )
  registerSamples(
    metrics.registry,
    'gauge',
    'quorate_oidc_issuer_failing',
    "Whether the latest fetch of an issuer's keys has failed.",
    () =>
      authentication.issuerFailures.map(([issuer, fails]) => ({
        labels: { issuer },
        value: Number(fails),
      })),
  )
  observeParts(parts, watch, options)
  return { ...parts, services, readmission, promotion, guard }
}
