/** Applies committed entries, completes the calls waiting for them, and records their timings. */

import type { Clock } from '../base/ports.ts'
import type { ConfChange, ConfState, Entry } from '../raft/types.ts'
import type { Applier } from './apply/applier.ts'
import type { Proposer } from './consensus/proposer.ts'
import type { RaftNode } from './consensus/raft-node.ts'
import type { Metrics } from './monitoring/metrics.ts'
import type { SlowRequests } from './monitoring/slow-requests.ts'
import type { Snapshotter } from './upkeep/snapshotter.ts'

export interface CommittedEntriesPorts {
  readonly applier: Applier
  readonly raftNode: RaftNode
  readonly proposer: Proposer
  readonly snapshotter: Snapshotter
  readonly metrics: Metrics
  readonly slowRequests: SlowRequests
  readonly clock: Clock
  readonly onAlarms: () => void
}

export class CommittedEntries {
  readonly #ports: CommittedEntriesPorts

  constructor(ports: CommittedEntriesPorts) {
    this.#ports = ports
  }

  apply(entries: readonly Entry[]): void {
    const { applier, raftNode, proposer, snapshotter, metrics, clock } = this.#ports
    const committedMs = clock.nowMs()
    const applyToRaft = (change: ConfChange): ConfState => raftNode.applyConfChange(change)
    for (const entry of entries) {
      snapshotter.onEntry(entry.data.length)
      const startMs = clock.nowMs()
      const applied =
        entry.type === 'EntryConfChange'
          ? applier.applyConfChange(entry, applyToRaft)
          : applier.applyNormal(entry)
      if (applied === undefined) continue
      const { operation, outcome } = applied
      const appliedMs = clock.nowMs()
      metrics.observeApply(operation, outcome.ok, (appliedMs - startMs) / 1000)
      if (operation === 'alarm') this.#ports.onAlarms()
      const proposal = proposer.onApplied(applied)
      if (proposal === undefined) continue
      const tookMs = appliedMs - proposal.requestedMs
      metrics.observeRequest(operation, outcome.ok, tookMs / 1000)
      const { slowRequests } = this.#ports
      const isSlow = slowRequests.isSlow(tookMs, appliedMs - startMs)
      const { onStages } = proposal.caller
      if (!isSlow && onStages === undefined) continue
      const { requestedMs, acceptedMs } = proposal
      const times = { requestedMs, acceptedMs, committedMs, appliedMs }
      const stages = raftNode.stagesOf(entry.index, times)
      onStages?.(stages, appliedMs)
      if (isSlow) slowRequests.onWrite(entry, tookMs, stages, proposal.caller)
    }
  }
}
