/** The loop behind `watchConfig`: it keeps the last good value through outages and bad states. */

import { isDeepStrictEqual } from 'node:util'
import type { Key } from '../../base/key.ts'
import { reasonOf } from '../../base/reason.ts'
import { sleep } from '../signals.ts'
import { FolderCache, mergeLayers, type FolderState } from './config-layers.ts'
import type { AnyKey } from '../cluster-address.ts'
import { EtcdClient } from '../etcd-client.ts'
import { wirePrefix } from '../key-pages.ts'
import type { EntryOptions } from '../library/entry-options.ts'
import { decodeKey } from '../library/key-text.ts'
import { OutageCauses } from '../outage-causes.ts'
import { ONE_SERVER, RetryPauses } from '../retry-pauses.ts'
import { isTemporary } from '../retry-policy.ts'
import { cancelReasonOf, watchOnce } from '../watch.ts'
import { checkedConfig, type CheckedConfig } from './checked-config.ts'
import { readCache, writeCache, type CacheOrigin } from './config-cache.ts'
import type { ConfigOptions } from './config-types.ts'
import { fingerprintOf, SetbackGuard } from './setback-guard.ts'

/** Without a cache file, the start keeps trying for this long, which outlasts an election. */
const START_MS = 7000

export class ConfigFollower<Value> {
  current: CheckedConfig<Value> | undefined
  readonly #folders: readonly Key[]
  readonly #optional: readonly Key[]
  /** Names the folders in reports and in the cache file. */
  readonly #label: string
  readonly #origin: CacheOrigin
  readonly #options: ConfigOptions<Value, AnyKey>
  readonly #client: EtcdClient
  readonly #guard: SetbackGuard
  readonly #stop = new AbortController()
  #start: { resolve(): void; reject(error: unknown): void } | undefined
  #following: Promise<void> | undefined
  /** Both count since a watch last worked. A read does not reset them: the watch may fail again. */
  readonly #pauses = new RetryPauses(ONE_SERVER)
  #cancellations = 0
  readonly #causes = new OutageCauses()

  constructor(
    folders: readonly string[],
    optional: readonly string[],
    { options, connection, names }: EntryOptions<ConfigOptions<Value, AnyKey>>,
  ) {
    this.#folders = folders.map((folder) => names.key(folder))
    this.#optional = optional.map((folder) => names.key(folder))
    this.#label = this.#folders.map(decodeKey).join(' + ')
    this.#origin = { folder: this.#label, endpoints: connection.endpoints }
    this.#options = options
    this.#client = new EtcdClient(connection)
    this.#guard = new SetbackGuard(this.#client, this.#folders)
  }

  /** Resolves once `current` is set. */
  start(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#start = { resolve, reject }
      this.#following = this.#follow()
    })
  }

  async close(): Promise<void> {
    this.#stop.abort()
    await this.#client.shutDown()
    await this.#following
  }

  async #follow(): Promise<void> {
    const { signal } = this.#stop
    const deadline = AbortSignal.timeout(START_MS)
    while (!signal.aborted) {
      try {
        await this.#readAndWatch()
      } catch (error) {
        if (signal.aborted) return
        // One attempt proves little: this process may have been held up.
        const isOverdue = deadline.aborted && this.#pauses.failures > 0
        await this.#fail(error, !isTemporary(error) || isOverdue, this.#causes.isNew(error))
      }
      if (this.#pauses.isSteady) this.#resetBackoff()
      await sleep(this.#pauses.nextMs(), signal)
    }
  }

  /** Every attempt reads again, which covers a compaction and a restored cluster alike. */
  async #readAndWatch(): Promise<void> {
    const cache = new FolderCache(this.#client, this.#folders)
    const ranges = this.#folders.map(wirePrefix)
    const { header } = await this.#client.kv.range({ ...ranges[0], countOnly: true })
    const startRevision = header?.revision ?? 0
    await cache.load(startRevision)
    let state = cache.state(startRevision)
    await this.#consider(state, true)
    // Starting at the next revision could miss a deletion: see watch.ts.
    const watches = ranges.map((range) => ({ ...range, startRevision }))
    const updates = cache.follow({
      answers: watchOnce(this.#client, watches, { signal: this.#stop.signal }),
      onWatching: () => this.#causes.reset(),
      onCancel: (response) => {
        // A single cancellation is routine: a compaction, or an expired login.
        if (++this.#cancellations !== 2) return
        this.#report(`the server keeps cancelling the watch: ${cancelReasonOf(response)}`)
      },
    })
    for await (const { revision, changes } of updates) {
      if (changes.length === 0) continue
      // The folders' watches are not in step, so all are read again at this revision.
      if (ranges.length > 1) await cache.load(revision)
      state = cache.state(revision, ranges.length > 1 ? 0 : state.writtenAt)
      this.#resetBackoff()
      await this.#consider(state, false)
    }
  }

  #resetBackoff(): void {
    this.#pauses.reset()
    this.#cancellations = 0
  }

  async #consider(state: FolderState, isFresh: boolean): Promise<void> {
    const known = this.current ?? (await this.#cached().catch(() => undefined))
    if (known === undefined || (await this.#guard.admits(state, known, isFresh))) {
      return this.#adopt(state, known).catch((error: unknown) => this.#fail(error, true))
    }
    if (known.refused === undefined) await this.#keep({ ...known, refused: fingerprintOf(state) })
    this.#startWith(known)
    if (!isFresh) return
    this.#report(
      `the cluster has gone back: it is at revision ${state.revision}, without the settings of ` +
        `revision ${known.revision}; those stay in use until you write the settings again`,
    )
  }

  async #adopt(state: FolderState, known: CheckedConfig<Value> | undefined): Promise<void> {
    const previous = this.current
    if (previous !== undefined && hasSameSettings(state, previous)) {
      // The guard needs the new layers, or the lower revision of a new cluster.
      const isSameOrigin =
        previous.refused === undefined &&
        state.revision >= previous.revision &&
        isDeepStrictEqual(state.layers, previous.layers)
      if (!isSameOrigin) await this.#keep({ ...previous, ...state, refused: undefined })
      return
    }
    if (known === undefined) this.#checkLayers(state)
    const next = await checkedConfig(state, this.#options.schema, known)
    await this.#keep(next)
    this.#reportOddities(next, previous)
    if (previous === undefined) this.#startWith(next)
    else if (!this.#stop.signal.aborted) this.#options.onChange?.(next.value, previous.value)
  }

  async #keep(config: CheckedConfig<Value>): Promise<void> {
    const { cacheFile } = this.#options
    if (cacheFile !== undefined) {
      await writeCache(cacheFile, this.#origin, config).catch((error) => this.#report(error))
    }
    this.current = config
  }

  #reportOddities(next: CheckedConfig<Value>, previous: CheckedConfig<Value> | undefined): void {
    for (const [key, form] of next.documents) {
      const isNew = previous?.documents.has(key) !== true
      if (form === 'text' && isNew) this.#report(`${key} does not parse, so it stays text`)
    }
    if (previous !== undefined) return
    for (const folder of this.#missing(next)) this.#report('the folder has no settings', folder)
  }

  /** Without one of its layers, a program would start with settings that only look complete. */
  #checkLayers(state: FolderState): void {
    const [folder] = this.#missing(state)
    if (folder === undefined || this.#folders.length === 1) return
    throw new Error(`${folder} has no settings; if that is fine, list it in the option "optional"`)
  }

  #missing({ layers }: FolderState): string[] {
    return this.#folders
      .filter((folder, i) => layers[i]?.length === 0 && !this.#optional.includes(folder))
      .map(decodeKey)
  }

  /** Reports a failure. Before the first value it tries the cache, and else may fail the start. */
  async #fail(error: unknown, isFinal: boolean, isNew = true): Promise<void> {
    const known = this.current ?? (await this.#cached().catch((cause) => this.#report(cause)))
    if (known === undefined) {
      if (isFinal) this.#start?.reject(error)
      return
    }
    this.#startWith(known)
    if (isNew) this.#report(error)
  }

  #startWith(config: CheckedConfig<Value>): void {
    this.current ??= config
    this.#start?.resolve()
  }

  async #cached(): Promise<CheckedConfig<Value> | undefined> {
    const { cacheFile, schema } = this.#options
    if (cacheFile === undefined) return undefined
    const state = await readCache(cacheFile, this.#origin)
    return state && checkedConfig(state, schema)
  }

  #report(problem: unknown, where = this.#label): undefined {
    const { onProblem = (reason) => process.emitWarning(reason) } = this.#options
    onProblem(`${where}: ${reasonOf(problem)}`)
  }
}

function hasSameSettings(one: FolderState, other: FolderState): boolean {
  return isDeepStrictEqual(mergeLayers(one.layers), mergeLayers(other.layers))
}
