/** Offers the states of some folders to a consumer, one at a time, and keeps the last good one. */

import { reasonOf } from '../../base/reason.ts'
import { decodeKey } from '../library/key-text.ts'
import { readCache, writeCache, type CacheOrigin } from './config-cache.ts'
import { hasSameLayers, type FolderState } from './config-layers.ts'
import type { FollowerOptions, SettingsConsumer } from './follower-types.ts'
import { withoutSecrets } from './quoted-secrets.ts'
import { fingerprintOf, hasGoneBack } from './setback-guard.ts'

interface Rejection {
  /** The revision that brought the rejected settings. */
  readonly revision: number
  readonly reason: string
}

export interface StateVerdict {
  /** The revision of the state that the verdict is about; 0 for that of the cache file. */
  readonly considered: number
  readonly applied: number
  /** Set unless that state is in effect. */
  readonly rejection: Rejection | undefined
}

export interface KeeperListener {
  onVerdict(verdict: StateVerdict): void
  onProblem(problem: unknown): void
}

/** The consumer's answer to a state: no reason means that it has applied it. */
interface Attempt {
  readonly state: FolderState
  readonly reason?: string
}

export class StateKeeper {
  /** Whether the consumer has applied any state. */
  hasStarted = false
  readonly #options: FollowerOptions
  readonly #origin: CacheOrigin
  readonly #consumer: SettingsConsumer
  readonly #listener: KeeperListener
  #lastGood: FolderState | undefined
  /** The good state before the last one, in case the consumer retracts that. */
  #formerGood: FolderState | undefined
  #retracted: Required<Attempt> | undefined
  #newest: FolderState | undefined
  /** Spares the consumer a state that it has answered, such as the one after a reconnect. */
  #attempt: Attempt | undefined
  /** The first state with the settings that are rejected now. */
  #rejected: FolderState | undefined
  #cacheError: unknown
  /** The revision up to which the consumer has the cluster's settings. */
  #applied = 0
  #superseded = new AbortController()
  #queue: Promise<void> = Promise.resolve()
  #isQueued = false
  #repeats = false
  #isClosed = false

  constructor(
    options: FollowerOptions,
    origin: CacheOrigin,
    consumer: SettingsConsumer,
    listener: KeeperListener,
  ) {
    this.#options = options
    this.#origin = origin
    this.#consumer = consumer
    this.#listener = listener
  }

  async loadCache(): Promise<void> {
    const { cacheFile } = this.#options
    if (cacheFile === undefined) return
    try {
      this.#lastGood = await readCache(cacheFile, this.#origin)
    } catch (error) {
      this.#cacheError = error
    }
  }

  /** Resolves once this state, or a newer one, has had its turn. */
  offer(state: FolderState): Promise<void> {
    if (this.#newest && !hasSameLayers(state, this.#newest)) this.#superseded.abort()
    this.#newest = state
    return this.#schedule()
  }

  /** Applies the state of the cache file, unless the consumer has a state already. */
  async startFromCache(): Promise<void> {
    if (!this.hasStarted && this.#newest === undefined) await this.#schedule()
  }

  reapply(): Promise<void> {
    this.#repeats = true
    return this.#schedule()
  }

  /** Rejects an applied state after all, and gives the consumer the good one before it. */
  retract(state: FolderState, reason: string): void {
    this.#queue = this.#queue.then(async () => {
      const former = this.#formerGood
      if (former && this.#lastGood && hasSameLayers(state, this.#lastGood)) {
        this.#retracted = { state, reason }
        this.#applied = former.revision
        this.#announce(state, reason)
        await this.#keep(former)
      }
      this.#attempt = undefined
      if (this.#lastGood && !this.#isClosed) await this.#try(this.#lastGood).catch(() => undefined)
      void this.#schedule()
    })
  }

  close(): Promise<void> {
    this.#isClosed = true
    this.#superseded.abort()
    return this.#queue
  }

  #schedule(): Promise<void> {
    if (this.#isQueued) return this.#queue
    this.#isQueued = true
    this.#queue = this.#queue.then(async () => {
      this.#isQueued = false
      if (this.#isClosed) return
      if (this.#repeats) this.#attempt = undefined
      this.#repeats = false
      const { signal } = (this.#superseded = new AbortController())
      await this.#settle(this.#newest).catch((error: unknown) => {
        this.#attempt = undefined
        if (error !== signal.reason) this.#listener.onProblem(error)
      })
    })
    return this.#queue
  }

  /** Puts `state` into effect, or else the last good one. */
  async #settle(state: FolderState | undefined): Promise<void> {
    const objection = state && (await this.#objectionTo(state))
    const candidate = objection === undefined ? state : undefined
    const reason = candidate ? await this.#adopt(candidate) : objection
    if (!this.hasStarted) {
      if (await this.#discardsCache()) return this.#settle(state)
    } else if (!candidate && this.#lastGood) await this.#try(this.#lastGood)
    this.#announce(state, reason)
  }

  #announce(state: FolderState | undefined, reason: string | undefined): void {
    const rejection = this.#rejectionOf(state, reason)
    this.#listener.onVerdict({
      considered: state?.revision ?? 0,
      applied: this.#applied,
      rejection,
    })
  }

  #rejectionOf(state: FolderState | undefined, reason: string | undefined): Rejection | undefined {
    if (state === undefined || reason === undefined) return (this.#rejected = undefined)
    const known = this.#rejected
    const isKnown = known && known.revision <= state.revision && hasSameLayers(state, known)
    this.#rejected = isKnown ? known : state
    return { revision: this.#rejected.revision, reason }
  }

  async #objectionTo(state: FolderState): Promise<string | undefined> {
    const lastGood = this.#lastGood
    if (lastGood && hasGoneBack(state, lastGood)) {
      this.#applied = 0
      if (!lastGood.refused) await this.#keep({ ...lastGood, refused: fingerprintOf(state) })
      return (
        `the cluster has gone back, and lacks the settings of revision ${lastGood.revision}; ` +
        'those stay in use until you write the settings again'
      )
    }
    const retracted = this.#retracted
    if (retracted && hasSameLayers(state, retracted.state)) return retracted.reason
    this.#retracted = undefined
    const { folders, optional, emptyAdvice } = this.#options
    const missing = folders.find(
      (one, i) => state.layers[i]?.length === 0 && !optional.includes(one),
    )
    if (missing === undefined) return undefined
    return `${decodeKey(missing)} has no settings; check its name and its history, or ${emptyAdvice}`
  }

  /** Returns the reason if the consumer rejects the state. */
  async #adopt(state: FolderState): Promise<string | undefined> {
    const reason = await this.#try(state)
    if (reason !== undefined) return reason
    const known = this.#lastGood
    const isKept = known && !known.refused && known.revision <= state.revision
    if (known && !hasSameLayers(state, known)) this.#formerGood = known
    if (!isKept || !hasSameLayers(state, known)) await this.#keep(state)
    this.#applied = state.revision
    return undefined
  }

  /** Starts from the cache file. Returns true if it had a state that the consumer has rejected. */
  async #discardsCache(): Promise<boolean> {
    if (this.#cacheError !== undefined) this.#listener.onProblem(this.#cacheError)
    this.#cacheError = undefined
    if (this.#lastGood === undefined) return false
    const earlier = this.#attempt
    const reason = await this.#try(this.#lastGood)
    this.#attempt = earlier ?? this.#attempt
    if (reason === undefined) {
      if (!this.#lastGood.refused) this.#applied = this.#lastGood.revision
      return false
    }
    this.#listener.onProblem(`the state of the cache file is rejected: ${reason}`)
    this.#lastGood = undefined
    return true
  }

  async #try(state: FolderState): Promise<string | undefined> {
    if (this.#attempt && hasSameLayers(state, this.#attempt.state)) return this.#attempt.reason
    const superseded = this.#superseded.signal
    try {
      await this.#consumer.apply(state, { lastGood: this.#lastGood, superseded })
      this.hasStarted = true
      this.#attempt = { state }
    } catch (error) {
      if (superseded.aborted && error === superseded.reason) throw error
      const reason = [state, this.#lastGood ?? state].reduce(
        (text, one) => withoutSecrets(text, this.#options.folders, one),
        reasonOf(error) || 'no reason was given',
      )
      this.#attempt = { state, reason }
    }
    return this.#attempt.reason
  }

  async #keep(state: FolderState): Promise<void> {
    this.#lastGood = state
    const { cacheFile } = this.#options
    if (cacheFile === undefined) return
    await writeCache(cacheFile, this.#origin, state).catch((error) =>
      this.#listener.onProblem(error),
    )
  }
}
