/**
 * An in-memory state store whose disk outlives it, for tests and embedded servers. Writes are
 * volatile until a checkpoint's barrier. A crash keeps any subset of them that its caller picks,
 * because LevelDB promises no order between unsynced writes.
 */

import { assert } from '../../base/assert.ts'
import { keyFromBytes } from '../../base/key.ts'
import type { Key } from '../../base/key.ts'
import type { BackendRecord } from '../../base/ports.ts'
import type { DiskSchedule } from './memory-raft-log-store.ts'
import { MemoryRecordView } from './memory-record-view.ts'
import { MemoryStagedState } from './memory-staged-state.ts'
import type { PublishedState, StagingDisk } from './memory-staged-state.ts'
import { OpenReads, type ReadKind } from '../open-reads.ts'
import type { Exported, StagedState, StateStore } from '../ports.ts'

interface VolatileWrite {
  readonly key: Key
  readonly value: Uint8Array | undefined
}

export class MemoryStateDisk {
  #durable: Map<Key, Uint8Array>
  #volatile: VolatileWrite[]
  #checkpoint: Uint8Array | undefined
  #index: readonly Uint8Array[]
  #published: PublishedState | undefined
  #epoch: number
  /** Set this to make staging fail from now on, as on a full disk. */
  stagingFailure: string | undefined

  constructor() {
    this.#durable = new Map()
    this.#volatile = []
    this.#checkpoint = undefined
    this.#index = []
    this.#published = undefined
    this.#epoch = 0
    this.stagingFailure = undefined
  }

  get checkpoint(): Uint8Array | undefined {
    return this.#checkpoint
  }

  /** The blocks from the last saveIndex. */
  get index(): readonly Uint8Array[] {
    return this.#index
  }

  get epoch(): number {
    return this.#epoch
  }

  get volatileCount(): number {
    return this.#volatile.length
  }

  /** Whether a finished staged state is waiting to be installed. */
  get hasPublished(): boolean {
    return this.#published !== undefined
  }

  /** Simulates a power loss. Writes since the last barrier survive only if `keeps` picks them. */
  crash(keeps: (position: number) => boolean = () => false): void {
    this.#volatile.forEach((write, position) => {
      if (keeps(position)) apply(this.#durable, write)
    })
    this.#volatile = []
    // The staged state would survive on a real disk, but the next start removes it.
    this.#published = undefined
    this.#epoch++
  }

  write(write: VolatileWrite): void {
    this.#volatile.push(write)
  }

  /** Makes the oldest `count` volatile writes durable. */
  barrier(count: number): void {
    for (const write of this.#volatile.splice(0, count)) apply(this.#durable, write)
  }

  saveCheckpoint(checkpoint: Uint8Array): void {
    this.#checkpoint = checkpoint
  }

  saveIndex(blocks: readonly Uint8Array[]): void {
    this.#index = blocks
  }

  publish(state: PublishedState | undefined): void {
    this.#published = state
  }

  /**
   * Makes the published state live. It is one step, because a start finishes an interrupted switch.
   */
  switch(): void {
    assert(this.#published !== undefined, 'only a published state is put to use')
    this.#durable = this.#published.records
    this.#index = []
    this.#checkpoint = this.#published.checkpoint
    this.#volatile = []
    this.#published = undefined
  }

  records(): Map<Key, Uint8Array> {
    const records = new Map(this.#durable)
    for (const write of this.#volatile) apply(records, write)
    return records
  }
}

function apply(records: Map<Key, Uint8Array>, { key, value }: VolatileWrite): void {
  if (value === undefined) records.delete(key)
  else records.set(key, value)
}

export class MemoryStateStore implements StateStore {
  readonly #disk: MemoryStateDisk
  readonly #schedule: DiskSchedule
  readonly #epoch: number
  readonly #reads: OpenReads<MemoryRecordView>
  #records: Map<Key, Uint8Array>
  #bytesInUse: number
  #recordsInUse: number
  #isSaving: boolean
  #isInstalling: boolean
  #isClosed: boolean
  #staged: MemoryStagedState | undefined

  constructor(disk: MemoryStateDisk, schedule: DiskSchedule = queueMicrotask) {
    this.#disk = disk
    this.#schedule = schedule
    this.#epoch = disk.epoch
    this.#reads = new OpenReads()
    this.#records = disk.records()
    this.#bytesInUse = 0
    this.#recordsInUse = 0
    this.#isSaving = false
    this.#isInstalling = false
    this.#isClosed = false
    this.#staged = undefined
  }

  get bytesInUse(): number {
    return this.#bytesInUse
  }

  get checkpointBytes(): number {
    return this.#disk.checkpoint?.length ?? 0
  }

  get recordsInUse(): number {
    return this.#recordsInUse
  }

  get pendingBytes(): number {
    return 0
  }

  get isRead(): boolean {
    return !this.#reads.isEmpty
  }

  setBytesInUse(bytes: number): void {
    this.#bytesInUse = bytes
  }

  setRecordsInUse(records: number): void {
    this.#recordsInUse = records
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#checkLive()
    return this.#records.get(keyFromBytes(key))
  }

  put(key: Uint8Array, value: Uint8Array): void {
    const replaced = this.get(key)
    if (replaced === undefined) this.#recordsInUse++
    else this.#bytesInUse -= key.length + replaced.length
    this.#bytesInUse += key.length + value.length
    this.#write({ key: keyFromBytes(key), value })
  }

  delete(key: Uint8Array): void {
    const value = this.get(key)
    if (value === undefined) return
    this.#bytesInUse -= key.length + value.length
    this.#recordsInUse--
    this.#write({ key: keyFromBytes(key), value: undefined })
  }

  async *scan(start: Uint8Array, end: Uint8Array): AsyncGenerator<readonly BackendRecord[]> {
    this.#checkLive()
    const from = keyFromBytes(start)
    const to = keyFromBytes(end)
    const found = [...this.#records].filter(([key]) => key >= from && key < to)
    yield* this.#view('scan', found)
  }

  async *readAll(start?: Uint8Array): AsyncGenerator<readonly BackendRecord[]> {
    this.#checkLive()
    const from = keyFromBytes(start ?? new Uint8Array())
    const found = [...this.#records].filter(([key]) => key >= from)
    yield* this.#view('scan', found)
  }

  async exportRecords<T>(atOnce: () => T): Promise<Exported<T>> {
    this.#checkLive()
    const taken = atOnce()
    return { records: this.#view('export', [...this.#records]), taken }
  }

  readsEnded(withinMs: number): Promise<void> {
    return this.#reads.ended(withinMs)
  }

  async stage(): Promise<StagedState> {
    const before = this.#staged
    assert(before?.isOpen !== true, 'one state is staged at a time')
    const staged = new MemoryStagedState(this.#stagingDisk())
    this.#staged = staged
    await before?.abort()
    await staged.begin()
    return staged
  }

  /** Takes two disk steps. A crash before the second one leaves the old state. */
  async install(staged: StagedState): Promise<void> {
    this.#checkLive()
    const ready = this.#staged
    assert(ready !== undefined && ready === staged, 'a staged state of this store is installed')
    assert(!this.#isSaving, 'no checkpoint is saved while a state is installed')
    assert(!this.#reads.has('scan'), 'no scan is under way when a state is installed')
    ready.markInstalled()
    this.#isInstalling = true
    await this.#step(() => this.#endReads())
    await this.#step(() => {
      this.#disk.switch()
      this.#records = this.#disk.records()
      this.#bytesInUse = 0
      this.#recordsInUse = 0
      this.#isInstalling = false
    })
  }

  async saveIndex(blocks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#checkLive()
    const saved: Uint8Array[] = []
    for await (const block of blocks) saved.push(Uint8Array.from(block))
    await this.#step(() => this.#disk.saveIndex(saved))
  }

  async *readIndex(): AsyncGenerator<Uint8Array> {
    this.#checkLive()
    yield* this.#disk.index
  }

  async flush(): Promise<void> {
    return undefined
  }

  async flushBatch(): Promise<void> {
    return undefined
  }

  /** Takes two disk steps, the barrier and the record, so a crash can fall between them. */
  async saveCheckpoint(checkpoint: Uint8Array): Promise<void> {
    this.#checkLive()
    assert(!this.#isSaving, 'one checkpoint is saved at a time')
    this.#isSaving = true
    const count = this.#disk.volatileCount
    await this.#step(() => this.#disk.barrier(count))
    await this.#step(() => this.#disk.saveCheckpoint(Uint8Array.from(checkpoint)))
    this.#isSaving = false
  }

  /** Writes take no time here. */
  observeWrites(): void {
    return undefined
  }

  async diskBytes(): Promise<number> {
    let bytes = 0
    for (const [key, value] of this.#records) bytes += key.length + value.length
    return bytes
  }

  async defragment(): Promise<void> {
    return undefined
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#endReads()
    // Do not wait: the disk may have crashed.
    void this.#staged?.abort()
  }

  #checkLive(): void {
    assert(!this.#isClosed, 'a closed state store is left alone')
    assert(!this.#isInstalling, 'a state store that is being replaced is left alone')
  }

  #view(kind: ReadKind, records: [Key, Uint8Array][]): MemoryRecordView {
    const view = new MemoryRecordView(records, (ended) => this.#reads.delete(ended))
    this.#reads.add(view, kind)
    return view
  }

  #endReads(): void {
    for (const read of this.#reads.all) read.end()
  }

  #stagingDisk(): StagingDisk {
    return {
      step: (effect) => this.#step(effect),
      stagingFailure: () => this.#disk.stagingFailure,
      publish: (state) => this.#disk.publish(state),
    }
  }

  #write(write: VolatileWrite): void {
    this.#checkLive()
    apply(this.#records, write)
    if (this.#disk.epoch === this.#epoch) this.#disk.write(write)
  }

  #step(effect: () => void): Promise<void> {
    return new Promise((resolve) => {
      this.#schedule(() => {
        if (this.#disk.epoch !== this.#epoch) return
        effect()
        resolve()
      })
    })
  }
}

export function openMemoryStateStore(
  disk: MemoryStateDisk,
  schedule?: DiskSchedule,
): { readonly store: StateStore; readonly checkpoint: Uint8Array | undefined } {
  return { store: new MemoryStateStore(disk, schedule), checkpoint: disk.checkpoint }
}
