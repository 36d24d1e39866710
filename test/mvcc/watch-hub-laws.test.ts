/** With random histories and watchers, each watcher's events equal a replay of the log. */

import fc from 'fast-check'
import { expect, test } from 'vitest'
import { keyRange, rangeContains, type KeyRange } from '../../src/base/key-range.ts'
import { keyFromText, type Key } from '../../src/base/key.ts'
import type { CatchUpRound } from '../../src/mvcc/catch-up-round.ts'
import type { HistoricChange } from '../../src/mvcc/history.ts'
import { Store, type Commit } from '../../src/mvcc/store.ts'
import { WatchHub } from '../../src/mvcc/watch-hub.ts'
import type { WatchStream } from '../../src/mvcc/watch-stream.ts'
import type { WatchOptions } from '../../src/mvcc/watcher.ts'
import { HistoryModel } from '../support/comparison/history-model.ts'
import { MemoryBackend } from '../support/storage/memory-backend.ts'
import { OutputReader, type ReadOutput } from './support/output-reader.ts'
import { WatchChecker } from './support/watch-checker.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'

const KEYS = ['a', 'b', 'ba', 'c', 'd'].map(keyFromText)
const FOLDERS = ['x', 'y', 'z']
/** Two folders together are enough for a run in an outline, and one alone is not. */
const keysIn = (folder: string): Key[] => [1, 2, 3, 4, 5].map((i) => keyFromText(`${folder}/${i}`))
const ALL_KEYS = [...KEYS, ...FOLDERS.flatMap(keysIn)]
/** Small enough that a few commands reach every code path. */
const LIMITS = {
  streamBytes: 300,
  gatheringBytes: 1200,
  totalBytes: 2000,
  outputBytes: 120,
  recentRevisions: 3,
  recentBytes: 500,
  listedBytes: 500,
  sliceBytes: 20,
  roundRevisions: 4,
}
const STREAMS = 3
/** The watch of a continuous backup. */
const ALL_CHANGES: Omit<WatchOptions, 'startRevision'> = {
  range: { type: 'all' },
  withoutPuts: false,
  withoutDeletes: false,
  withPrevious: false,
  progressNotify: true,
  fragment: false,
}

type Write =
  | { readonly type: 'put'; readonly key: Key; readonly value: string }
  | { readonly type: 'delete'; readonly range: KeyRange; readonly isSweep: boolean }

type Command =
  | { readonly type: 'txn'; readonly writes: readonly Write[] }
  | {
      readonly type: 'adopt'
      readonly txns: readonly (readonly Write[])[]
      readonly compact: { readonly at: number; readonly steps: number } | undefined
      readonly endsRound: boolean
    }
  | ({
      readonly type: 'watch'
      readonly stream: number
      readonly id: number
      readonly back: number
    } & { readonly options: Omit<WatchOptions, 'startRevision'> })
  | { readonly type: 'cancel'; readonly stream: number; readonly which: number }
  | {
      readonly type: 'progress' | 'notify' | 'block' | 'unblock' | 'reopen' | 'resume'
      readonly stream: number
    }
  | { readonly type: 'take'; readonly stream: number; readonly count: number }
  | { readonly type: 'feed'; readonly moves: number }
  | { readonly type: 'write-swept'; readonly keys: number; readonly agings: number }
  | { readonly type: 'compact'; readonly at: number; readonly steps: number }

const anyKey = fc.constantFrom(...KEYS)
const anyRange: fc.Arbitrary<KeyRange> = fc.oneof(
  anyKey.map((key): KeyRange => ({ type: 'point', key })),
  fc
    .tuple(anyKey, anyKey)
    .filter(([a, b]) => a < b)
    .map(([a, b]) => keyRange(a, b)),
  anyKey.map((key) => keyRange(key, '\0' as Key)),
  fc.constant<KeyRange>({ type: 'all' }),
)
const anyWrite: fc.Arbitrary<Write> = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({
      type: fc.constant('put' as const),
      key: anyKey,
      value: fc.string({ maxLength: 20 }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('delete' as const),
      range: anyRange,
      isSweep: fc.boolean(),
    }),
  },
)
const anyWrites = fc.array(anyWrite, { maxLength: 3 })
const anyShare = fc.nat(100).map((n) => n / 100)
const anyStream = fc.nat(STREAMS - 1)
const anyOptions = fc.record({
  range: anyRange,
  withoutPuts: fc.nat(5).map((n) => n === 0),
  withoutDeletes: fc.nat(5).map((n) => n === 0),
  withPrevious: fc.boolean(),
  progressNotify: fc.boolean(),
  fragment: fc.boolean(),
})
const anyCommand: fc.Arbitrary<Command> = fc.oneof(
  {
    weight: 10,
    arbitrary: fc.record({ type: fc.constant('txn' as const), writes: anyWrites }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('adopt' as const),
      txns: fc.array(anyWrites, { maxLength: 8, size: 'max' }),
      compact: fc.option(fc.record({ at: anyShare, steps: fc.nat(9) }), { nil: undefined }),
      endsRound: fc.boolean(),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constant('watch' as const),
      stream: anyStream,
      id: fc.constantFrom(0, 0, 0, 1, 7),
      back: fc.integer({ min: -4, max: 25 }),
      options: fc.oneof({ weight: 3, arbitrary: anyOptions }, fc.constant(ALL_CHANGES)),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('cancel' as const),
      stream: anyStream,
      which: fc.nat(3),
    }),
  },
  {
    weight: 5,
    arbitrary: fc.record({
      type: fc.constantFrom(
        'progress' as const,
        'notify' as const,
        'block' as const,
        'unblock' as const,
        'unblock' as const,
      ),
      stream: anyStream,
    }),
  },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('reopen' as const), stream: anyStream }) },
  {
    weight: 5,
    arbitrary: fc.record({
      type: fc.constant('take' as const),
      stream: anyStream,
      count: fc.integer({ min: 1, max: 5 }),
    }),
  },
  {
    weight: 5,
    arbitrary: fc.record({
      type: fc.constant('feed' as const),
      moves: fc.integer({ min: 1, max: 6 }),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      type: fc.constant('write-swept' as const),
      keys: fc.nat(2),
      agings: fc.constantFrom(0, 0, 0, 1, 7),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.constant('compact' as const),
      at: anyShare,
      steps: fc.nat(4),
    }),
  },
)

/** One transaction fills or deletes several folders, in any order. */
const anyFolderWrites: fc.Arbitrary<Write[]> = fc
  .tuple(fc.oneof(fc.constant(FOLDERS), fc.shuffledSubarray(FOLDERS)), fc.boolean(), fc.nat(3))
  .map(([folders, isFill, listed]) =>
    folders.flatMap((folder, i): Write[] => {
      if (isFill) return keysIn(folder).map((key) => ({ type: 'put', key, value: 'v' }))
      const range = keyRange(keyFromText(`${folder}/`), keyFromText(`${folder}0`))
      return [{ type: 'delete', range, isSweep: i !== listed }]
    }),
  )
/** Readers get only a few events at a time, so that most of them are inside a large revision. */
const anyFolderCommand: fc.Arbitrary<Command> = fc.oneof(
  { weight: 1, arbitrary: anyFolderWrites.map((writes) => ({ type: 'txn' as const, writes })) },
  { weight: 1, arbitrary: anyWrites.map((writes) => ({ type: 'txn' as const, writes })) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('resume' as const), stream: anyStream }) },
  {
    weight: 6,
    arbitrary: fc.record({
      type: fc.constant('take' as const),
      stream: anyStream,
      count: fc.integer({ min: 1, max: 12 }),
    }),
  },
  { weight: 2, arbitrary: fc.constant({ type: 'feed' as const, moves: 6 }) },
)

/** A stream with its reader. */
class Reading {
  readonly stream: WatchStream
  /** The newest watch with each id. */
  readonly checkers = new Map<bigint, WatchChecker>()
  readonly #asked: WatchChecker[] = []
  readonly #expectedRejections: string[] = []
  readonly all: WatchChecker[] = []
  progressAnswers = 0
  isBlocked = false
  /** A client whose stream has failed receives nothing more. */
  hasFailed = false
  readonly reader: OutputReader

  constructor(hub: WatchHub, stream: WatchStream) {
    this.stream = stream
    this.reader = new OutputReader(hub, stream)
  }

  ask(checker: WatchChecker): void {
    this.#asked.push(checker)
    this.all.push(checker)
  }

  expectRejection(reason: string): void {
    this.#expectedRejections.push(reason)
  }

  take(): boolean {
    const output = this.reader.next()
    if (output === 'lost') this.hasFailed = true
    if (output === undefined || output === 'lost') return false
    if (output !== 'busy') this.#on(output)
    return true
  }

  #on(output: ReadOutput): void {
    if (output.type === 'rejected') {
      expect(output.reason).toBe(this.#expectedRejections.shift())
      return
    }
    if (output.type === 'created') {
      const checker = this.#asked.shift()!
      expect(this.checkers.get(output.watchId)?.isOpen ?? false).toBe(false)
      this.checkers.set(output.watchId, checker)
    }
    if (output.type === 'progress' && output.watchId === undefined) {
      this.progressAnswers++
      for (const checker of this.checkers.values()) if (checker.isOpen) checker.on(output)
      return
    }
    const checker = this.checkers.get(output.watchId!)
    if (checker === undefined) throw new Error(`nobody watches as ${output.watchId}`)
    checker.on(output)
  }
}

/** Drives rounds manually, so that anything may happen between two steps. */
class Feeding {
  readonly #hub: WatchHub
  #round: CatchUpRound | undefined
  #batches: AsyncGenerator<readonly HistoricChange[]> | undefined

  constructor(hub: WatchHub) {
    this.#hub = hub
  }

  /** Returns false if there was nothing to do. */
  async move(): Promise<boolean> {
    if (this.#round === undefined) {
      this.#round = this.#hub.beginRound()
      if (this.#round?.needsHistory === true) this.#batches = this.#round.history()
      return this.#round !== undefined
    }
    if (this.#round.step()) return true
    if (this.#batches !== undefined && !this.#round.isEmpty) {
      const { done, value } = await this.#batches.next()
      if (done !== true) {
        this.#round.push(value)
        return true
      }
      this.#batches = undefined
      this.#round.endHistory()
      return true
    }
    await this.end()
    return true
  }

  /** Whether history is being read, or is still pinned after a read. */
  get hasHistory(): boolean {
    return this.#round?.needsHistory ?? false
  }

  /** Pauses as the server does before it replaces the state. */
  async end(): Promise<void> {
    await this.#batches?.return(undefined)
    this.#batches = undefined
    if (this.#round !== undefined) this.#hub.endRound(this.#round)
    this.#round = undefined
  }
}

class World {
  readonly model = new HistoryModel()
  backend = new MemoryBackend()
  readonly store = new Store(this.backend)
  readonly hub = new WatchHub(this.store, LIMITS)
  readonly feeding = new Feeding(this.hub)
  readonly readings = Array.from({ length: STREAMS }, (_, i) => this.#open(i))
  readonly ended: Reading[] = []
  compactions = 0
  adoptions = 0
  resumptions = 0

  async run(command: Command): Promise<void> {
    switch (command.type) {
      case 'txn':
        return this.hub.onCommit(this.#write(this.store, command.writes))
      case 'adopt':
        return this.#adopt(command)
      case 'watch':
        return this.#watch(command)
      case 'cancel': {
        const reading = this.readings[command.stream]!
        const id = [...reading.checkers.keys()][command.which] ?? 99n
        reading.stream.cancel(id)
        return
      }
      case 'progress':
        this.readings[command.stream]!.stream.requestProgress()
        return
      case 'notify':
        this.readings[command.stream]!.stream.notifyProgress()
        return
      case 'block':
        this.readings[command.stream]!.isBlocked = true
        this.readings[command.stream]!.stream.hold(LIMITS.streamBytes - 10)
        return
      case 'unblock':
        this.readings[command.stream]!.isBlocked = false
        this.readings[command.stream]!.stream.hold(0)
        return
      case 'reopen':
        return this.#reopen(command.stream)
      case 'resume':
        return this.#resume(command.stream)
      case 'take': {
        const reading = this.readings[command.stream]!
        for (let i = 0; i < command.count && !reading.isBlocked; i++) reading.take()
        return
      }
      case 'feed':
        for (let i = 0; i < command.moves; i++) await this.feeding.move()
        return
      case 'write-swept':
        this.store.writeSweeps(command.keys)
        for (let i = 0; i < command.agings; i++) this.hub.stored.age()
        return
      case 'compact':
        return this.#compact(this.store, command.at, command.steps)
    }
  }

  /** Drains every stream without further writes, so that every watch catches up. */
  async settle(): Promise<void> {
    for (const reading of this.readings) reading.stream.requestProgress()
    const answers = this.readings.map((reading) => reading.progressAnswers)
    for (let idle = 0; idle < 2;) {
      this.store.writeSweeps(1)
      let moved = await this.feeding.move()
      for (const [i, reading] of this.readings.entries()) {
        reading.isBlocked = false
        reading.stream.hold(0)
        while (reading.take()) moved = true
        if (reading.hasFailed) this.#reopen(i)
      }
      idle = moved ? 0 : idle + 1
    }
    for (const [i, reading] of this.readings.entries()) {
      for (const checker of reading.all) checker.finish()
      const open = reading.all.filter((checker) => checker.isOpen)
      const isReached = open.every(({ options }) => options.startRevision <= this.model.current)
      if (open.length > 0 && isReached) {
        expect(reading.progressAnswers, 'every progress request is answered').toBeGreaterThan(
          answers[i]!,
        )
      }
      expect(reading.stream.watchCount).toBe(open.length)
      expect(reading.stream.bytes).toBe(0)
    }
    expect(this.hub.waitingBytes).toBe(0)
    expect(this.hub.waitingEvents).toBe(0)
    expect(this.hub.slowCount).toBe(0)
    for (const reading of this.readings) reading.reader.close()
    this.store.writeSweeps()
    this.store.markCompacted(this.model.current)
    expect(this.store.compaction()?.blocked, 'no pin is left').not.toBe(true)
    expect([this.hub.watcherCount, this.hub.streamCount]).toEqual([0, 0])
  }

  #reopen(index: number): void {
    const [old] = this.readings.splice(index, 1, this.#open(index))
    old!.reader.close()
    this.ended.push(old!)
  }

  /** Breaks a stream inside a large revision, and watches again from that revision. */
  #resume(stream: number): void {
    const { reader, all } = this.readings[stream]!
    const revision = reader.unfinishedRevision
    if (revision === undefined) return
    this.#reopen(stream)
    const back = this.model.current - revision
    for (const { options } of all) this.#watch({ type: 'watch', stream, id: 0, back, options })
    this.resumptions++
  }

  /** Every stream but the first gathers. */
  #open(index: number): Reading {
    const ignore = () => undefined
    return new Reading(this.hub, this.hub.open(ignore, index === 0 ? undefined : ignore))
  }

  /** Replaces the state with that of a member that is further ahead. */
  async #adopt({ txns, compact, endsRound }: Extract<Command, { type: 'adopt' }>): Promise<void> {
    this.store.writeSweeps()
    const sender = this.backend.copy()
    const ahead = await restored(sender, this.store)
    for (const writes of txns) this.#write(ahead, writes)
    if (compact !== undefined) this.#compact(ahead, compact.at, compact.steps)
    // A round that reads only from memory may be in progress.
    if (endsRound || this.feeding.hasHistory) await this.feeding.end()
    this.hub.stored.pause()
    ahead.writeSweeps()
    this.backend = sender.copy()
    this.store.adopt(await restored(this.backend, ahead))
    this.hub.onAdopted()
    expect(this.hub.revision).toBe(this.model.current)
    this.adoptions++
  }

  #write(store: Store, writes: readonly Write[]): Commit {
    const transaction = store.beginWrite()
    const touched = new Set<Key>()
    for (const write of writes) {
      // As in etcd, a key changes at most once per transaction.
      const keys =
        write.type === 'put'
          ? [write.key]
          : ALL_KEYS.filter((key) => rangeContains(write.range, key))
      if (keys.some((key) => touched.has(key))) continue
      for (const key of keys) touched.add(key)
      if (write.type === 'put') {
        transaction.put(write.key, Buffer.from(write.value), 0n)
        this.model.put(write.key, write.value, 0n)
      } else {
        if (write.isSweep && transaction.canSweep(write.range)) transaction.sweep(write.range)
        else transaction.deleteRange(write.range)
        this.model.deleteRange(write.range)
      }
    }
    const commit = transaction.end()
    this.model.end()
    return commit
  }

  #watch({ stream, id, back, options: given }: Extract<Command, { type: 'watch' }>): void {
    const reading = this.readings[stream]!
    const startRevision = back === 25 ? 0 : Math.max(1, this.model.current - back)
    const options = { ...given, startRevision }
    const isTaken = id !== 0 && reading.stream.has(BigInt(id))
    if (isTaken) reading.expectRejection('duplicate-id')
    else reading.ask(new WatchChecker(this.model, options))
    reading.stream.create(BigInt(id), options)
  }

  #compact(store: Store, at: number, steps: number): void {
    const revision = Math.floor(at * this.model.current)
    if (store.markCompacted(revision).ok) {
      this.model.compacted = revision
      this.compactions++
    }
    const compaction = store.compaction()
    for (let i = 0; i < steps; i++) compaction?.step(2)
  }
}

/** Restores a new store from a copy of `store`. */
function restored(backend: MemoryBackend, store: Store): Promise<Store> {
  const { currentRevision: revision, compactedRevision, finishedCompactRevision } = store
  return Store.restore(backend, { revision, compactedRevision, finishedCompactRevision })
}

const RUNS = 150 * TEST_FACTOR

test('every watch receives exactly a replay of the log from its start revision', async () => {
  const seen = { events: 0, compacted: 0, watches: 0, adoptions: 0, slices: 0, failed: 0 }
  await fc.assert(
    fc.asyncProperty(fc.array(anyCommand, { maxLength: 240, size: 'max' }), async (commands) => {
      const world = new World()
      for (const command of commands) await world.run(command)
      await world.settle()
      seen.adoptions += world.adoptions
      const readings = [...world.ended, ...world.readings]
      for (const { reader, hasFailed } of readings) {
        seen.slices += reader.sliceCount
        if (hasFailed) seen.failed++
      }
      for (const checker of readings.flatMap(({ all }) => all)) {
        seen.watches++
        seen.events += checker.eventCount
        if (checker.compactRevision !== undefined) seen.compacted++
      }
    }),
    { numRuns: RUNS },
  )
  // A run that hits none of these proves nothing.
  expect(seen.events).toBeGreaterThan(RUNS * 9)
  expect(seen.compacted).toBeGreaterThan(RUNS / 10)
  expect(seen.slices).toBeGreaterThan(RUNS * 2)
  expect(seen.failed).toBeGreaterThan(RUNS / 50)
  expect(seen.adoptions).toBeGreaterThan(RUNS)
})

test('a watch that resumes inside a large revision receives all of it, whoever else reads it', async () => {
  const anyReader = fc.record({ withPrevious: fc.boolean(), fragment: fc.boolean() })
  const anyReaders = fc.array(anyReader, { minLength: STREAMS, maxLength: STREAMS })
  const anyCommands = fc.array(anyFolderCommand, { minLength: 40, maxLength: 120, size: 'max' })
  let resumptions = 0
  await fc.assert(
    fc.asyncProperty(anyReaders, anyCommands, async (readers, commands) => {
      const world = new World()
      const writes = ALL_KEYS.map((key) => ({ type: 'put' as const, key, value: 'v' }))
      await world.run({ type: 'txn', writes })
      for (const [stream, reader] of readers.entries()) {
        const options = { ...ALL_CHANGES, ...reader }
        await world.run({ type: 'watch', stream, id: 0, back: -1, options })
      }
      for (const command of commands) await world.run(command)
      await world.settle()
      expect([...world.ended, ...world.readings].some(({ hasFailed }) => hasFailed)).toBe(false)
      resumptions += world.resumptions
    }),
    { numRuns: RUNS / 2 },
  )
  expect(resumptions).toBeGreaterThan(RUNS / 2)
})
