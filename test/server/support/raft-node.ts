/** A Raft node whose log completes each append only when the test says so. */

import { RawNode } from '../../../src/raft/raw-node.ts'
import type { Entry, Message, ReadState, SnapshotMetadata } from '../../../src/raft/types.ts'
import { RaftNode, type RaftNodeEvents } from '../../../src/server/consensus/raft-node.ts'
import type { LogBlock } from '../../../src/storage/ports.ts'
import { ManualClock, recordingLogger, turns, type RecordingLogger } from './doubles.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import type { Stores } from '../../../src/storage/stores.ts'
import { Disks } from '../../support/storage/disks.ts'

export const VOTER = '00000000000000a1'
export const OTHERS = ['00000000000000a2', '00000000000000a3'] as const

interface NodeSettings {
  readonly disk?: Disks
  readonly applied?: number
  readonly maxBytes?: number
  readonly voters?: readonly string[]
}

export class NodeHarness implements RaftNodeEvents {
  readonly clock = new ManualClock()
  readonly logger: RecordingLogger = recordingLogger()
  readonly disk: Disks
  /** The appended blocks, and whether each append was allowed to block the thread. */
  readonly log = { blocks: [] as LogBlock[], mayBlock: [] as boolean[] }
  readonly raw: RawNode
  readonly node: RaftNode
  readonly synced: number[] = []
  readonly committed: Entry[] = []
  readonly events: string[] = []
  beforeReady: (() => void) | undefined
  whenLed: (() => void) | undefined
  leaderChanges = 0
  /** The state has no room after it has applied only a part of a batch. */
  appliesAtMost = Infinity
  isOverrun = false
  /** The number of client calls so far. */
  callCount = 0
  readonly #writes: (() => void)[]
  #putInPlace: () => void = () => undefined

  private constructor(
    disk: Disks,
    { log, recoveredLog }: Stores,
    writes: (() => void)[],
    { applied = 0, maxBytes = 1_000_000, voters = [VOTER] }: NodeSettings,
  ) {
    this.disk = disk
    this.#writes = writes
    const append = log.append.bind(log)
    log.append = (block, mayBlock = false) => {
      this.log.blocks.push(block)
      this.log.mayBlock.push(mayBlock)
      return append(block)
    }
    const { hardState, entries, compacted } = recoveredLog
    this.raw = new RawNode({
      id: VOTER,
      electionTicks: 10,
      heartbeatTicks: 1,
      preVote: true,
      checkQuorum: true,
      maxBytesPerMessage: maxBytes,
      maxInflightMessages: 100,
      maxInflightBytes: 1_000_000_000,
      maxUncommittedBytes: 1_000_000_000,
      random: new SeededRandom(),
      logger: this.logger,
      initial: {
        hardState,
        confState: {
          voters,
          learners: [],
        },
        snapshotIndex: compacted,
        snapshotTerm: 0,
        entries,
        applied,
      },
    })
    const onSynced = (seconds: number): void => void this.synced.push(seconds)
    this.node = new RaftNode(this.raw, log, {
      clock: this.clock,
      logger: this.logger,
      backlog: { hasRoomFor: () => true, isOverrun: () => this.isOverrun },
      logBacklog: { isFull: false },
      onSynced,
      callCount: () => this.callCount,
      heartbeatIntervalMs: 100,
      electionTimeoutMs: 1000,
    })
    this.node.listen(this)
  }

  static async start({ disk = new Disks(), ...settings }: NodeSettings = {}): Promise<NodeHarness> {
    const writes: (() => void)[] = []
    const stores = await disk.open((finish) => void writes.push(finish))
    return new NodeHarness(disk, stores, writes, settings)
  }

  /** A node that leads and has applied its own first entry. */
  static async leading(): Promise<NodeHarness> {
    const harness = await NodeHarness.start()
    harness.node.campaign()
    await harness.settle()
    harness.log.blocks.length = 0
    harness.committed.length = 0
    harness.events.length = 0
    return harness
  }

  /** One of three voters, elected by the others, with its first entry committed. */
  static async leadingOthers(): Promise<NodeHarness> {
    const harness = await NodeHarness.start({ voters: [VOTER, ...OTHERS] })
    harness.node.campaign()
    const vote = { from: OTHERS[0], to: VOTER, reject: false, commit: 0, commitTerm: 0 } as const
    await harness.settle()
    harness.node.step({ ...vote, type: 'MsgPreVoteResp', term: 1 })
    await harness.settle()
    harness.node.step({ ...vote, type: 'MsgVoteResp', term: 1 })
    await harness.settle()
    harness.acknowledge(OTHERS[0], 1)
    await harness.settle()
    harness.events.length = 0
    return harness
  }

  /** Acknowledges that member `from` has the log up to `index`. */
  acknowledge(from: string, index: number): void {
    const { term } = this.node
    this.node.step({
      type: 'MsgAppResp',
      from,
      to: VOTER,
      term,
      index,
      reject: false,
      rejectHint: 0,
      logTerm: 0,
    })
  }

  onCommitted(offered: readonly Entry[]): number {
    const entries = offered.slice(0, this.appliesAtMost)
    this.isOverrun ||= entries.length < offered.length
    this.committed.push(...entries)
    this.events.push(`committed ${entries.map(({ index }) => index).join(' ')}`)
    return entries.length
  }

  onReadStates(states: readonly ReadState[]): void {
    for (const { context, index } of states) this.events.push(`read ${context} at ${index}`)
  }

  onMessages(messages: readonly Message[]): void {
    for (const { type, to } of messages) this.events.push(`sent ${type} to ${to}`)
  }

  onRefused(forwardIds: readonly number[]): void {
    this.events.push(`refused ${forwardIds.join(' ')}`)
  }

  onSnapshotsDue(ids: readonly string[]): void {
    this.events.push(`snapshots due for ${ids.join(' ')}`)
  }

  /** Resolves when the test calls `putInPlace`. */
  onSnapshot({ index }: SnapshotMetadata): Promise<void> {
    this.events.push(`snapshot at ${index}`)
    return new Promise((resolve) => (this.#putInPlace = resolve))
  }

  putInPlace(): void {
    this.#putInPlace()
  }

  onInstalled(): void {
    this.events.push('installed')
  }

  onLeader(): void {
    this.leaderChanges++
    this.whenLed?.()
  }

  onAdvanced(): void {
    this.events.push('advanced')
  }

  onProposalTarget(): void {}

  onBeforeReady(): void {
    this.beforeReady?.()
    this.beforeReady = undefined
  }

  propose(...texts: string[]): void {
    for (const text of texts) this.node.propose('EntryNormal', Buffer.from(text))
  }

  get writesWaiting(): number {
    return this.#writes.length
  }

  get committedTexts(): string[] {
    return this.committed.map(({ data }) => Buffer.from(data).toString())
  }

  get blockTexts(): string[][] {
    return this.log.blocks.map(({ entries }) =>
      entries.map(({ data }) => Buffer.from(data).toString()),
    )
  }

  /** Completes the write in flight, and lets the node react. */
  async finishWrite(): Promise<void> {
    this.#writes.shift()?.()
    await turns(3)
  }

  /** Completes writes until the node is idle. */
  async settle(): Promise<void> {
    await turns(3)
    while (this.writesWaiting > 0) await this.finishWrite()
  }
}
