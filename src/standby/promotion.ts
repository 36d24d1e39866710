/**
 * Turns a standby into the cluster that takes the writes.
 *
 *     prepare ─► catch up ─► fence the source ─► copy the rest ─► compare ─► promote
 *
 * Invariant: the source is fenced whenever the standby accepts writes. Each attempt has a number and
 * a fence of its own, and only the newest attempt can succeed. A fence is lifted only if its attempt
 * never asked for the promotion, or a later attempt has started. So a request that is still in
 * flight, or a second `quorate promote`, cannot leave two clusters that accept writes.
 */

import { reasonOf } from '../base/reason.ts'
import { FENCE_START } from '../client/fence.ts'
import type { FencedSource } from '../codec/standbypb.ts'
import { leaseDigest } from '../lease/lease-digest.ts'
import { isRefusal, isTemporary, type StandbyPorts } from './ports.ts'
import { Replicator } from './replicator.ts'

const TRIES_MAX = 8
const RETRY_MS = 250
/** The default TTL of a session in etcd's clients. */
const LOCK_TTL_MAX_MS = 60_000

export interface Promoted {
  /** Undefined if an earlier or concurrent run promoted the standby. */
  readonly revision?: number
  /** The time from the fence to the promotion. */
  readonly fencedMs?: number
}

/** The two sides are not equal, or were not for a moment. */
class Difference extends Error {}

/**
 * Promotes a standby whose source is reachable. If that fails, takes longer than `fenceLimitMs`
 * behind the fence, or `signal` aborts, it lifts the fence and rejects.
 */
export async function promote(
  ports: StandbyPorts,
  fenceLimitMs: number,
  signal: AbortSignal,
  replicator = new Replicator(ports),
): Promise<Promoted> {
  const { source, standby } = ports
  const status = await standby.status().catch(async (error: unknown) => {
    if (!isRefusal(error, 'not-standby')) throw error
    const own = fencePrefix(await standby.clusterId())
    if (!(await source.position()).fences.some((id) => id.startsWith(own))) throw error
  })
  if (status === undefined || status.isPromoted) return {}
  return new Attempt(ports, replicator, signal).run(fenceLimitMs)
}

class Attempt {
  readonly #ports: StandbyPorts
  readonly #replicator: Replicator
  readonly #ended = new AbortController()
  readonly #signal: AbortSignal
  #prefix = ''
  #number = 0
  #hasAskedForFence = false
  #hasAskedForPromotion = false

  constructor(ports: StandbyPorts, replicator: Replicator, interrupted: AbortSignal) {
    this.#ports = ports
    this.#replicator = replicator
    this.#signal = AbortSignal.any([interrupted, this.#ended.signal])
  }

  get #fence(): string {
    return this.#prefix + this.#number.toString(16).padStart(8, '0')
  }

  async run(fenceLimitMs: number): Promise<Promoted> {
    const { source, nowMs, sleep } = this.#ports
    await this.#prepare()
    try {
      await this.#unlessAborted(this.#retry(() => this.#catchUp()))
      const fencedAtMs = nowMs()
      this.#hasAskedForFence = true
      await this.#retry(() => source.setFence(this.#fence, true))
      void sleep(fenceLimitMs, this.#signal).then(() =>
        this.#ended.abort(new Error('the promotion took longer than --fence-timeout')),
      )
      const revision = await this.#unlessAborted(this.#retry(() => this.#takeOver()))
      return { revision, fencedMs: nowMs() - fencedAtMs }
    } catch (error) {
      this.#ended.abort()
      return await this.#giveUp(error)
    } finally {
      this.#ended.abort()
    }
  }

  async #prepare(): Promise<void> {
    const { clusterId, attempt } = await this.#ports.standby.prepare()
    this.#prefix = fencePrefix(clusterId)
    this.#number = attempt
  }

  /** Does most of the work before the fence, so that writes pause only for the rest. */
  async #catchUp(): Promise<void> {
    const replicator = this.#replicator
    await replicator.checkSource()
    // A fence there would not stop the writes or the keep-alives of the first cluster.
    if (await this.#ports.source.hasOwnSource()) {
      throw new Error('the source is a standby too: promote it and release its leases first')
    }
    await replicator.copyUsers(false)
    await replicator.copyRevisions(await this.#sourceRevision(), this.#signal)
    await replicator.copyCompaction().catch((error: unknown) => {
      // A killed attempt has left its fence. The comparison finds the compaction too.
      if (!isRefusal(error, 'corrupt')) throw error
    })
  }

  /** Throws if the source has an alarm that this standby did not raise. */
  async #sourceRevision(mustBeFenced = false): Promise<number> {
    const { revision, fences } = await this.#ports.source.position()
    if (fences.some((id) => !id.startsWith(this.#prefix))) {
      throw new Error(
        'the source has a CORRUPT alarm: it is damaged, or another standby has fenced it',
      )
    }
    if (mustBeFenced && !fences.includes(this.#fence)) throw new Error('the fence was lifted')
    return revision
  }

  async #takeOver(): Promise<number> {
    const value = await this.#finalState()
    this.#signal.throwIfAborted()
    this.#hasAskedForPromotion = true
    await this.#ports.standby.promote({ attempt: this.#number, proof: { case: 'fenced', value } })
    return value.revision
  }

  /** Copies the rest, and returns the source's state if the hashes are equal. */
  async #finalState(): Promise<FencedSource> {
    const replicator = this.#replicator
    const revision = await this.#sourceRevision(true)
    await replicator.copyRevisions(revision, this.#signal)
    const leases = await replicator.copyLeases(true)
    const { verdict } = await replicator.compareNow()
    if (verdict !== 'equal') {
      const what = verdict === 'different' ? 'hashes' : 'compactions'
      throw new Difference(`the ${what} of source and standby differ at revision ${revision}`)
    }
    // A fence does not stop changes to users, so they come last.
    const { authRevision = 0, enabled = false } = (await replicator.copyUsers(true)) ?? {}
    if ((await this.#sourceRevision(true)) !== revision) {
      throw new Error('the source accepted a write behind its fence')
    }
    return { revision, authRevision, authEnabled: enabled, leaseDigest: leaseDigest(leases) }
  }

  async #giveUp(error: unknown): Promise<Promoted> {
    try {
      if (this.#hasAskedForPromotion || isRefusal(error, 'not-standby')) {
        await this.#retry(() => this.#prepare(), false)
      }
      if (this.#hasAskedForFence) await this.#retry(() => this.#liftFences(), false)
      else await this.#liftFences()
    } catch (failure) {
      if (isRefusal(failure, 'not-standby')) return {}
      if (!this.#hasAskedForFence) {
        const advice = isTemporary(failure)
          ? '; name all its members in --from, and only if the source is lost, use --force'
          : ''
        throw new Error(reasonOf(error) + advice)
      }
      throw new Error(
        `${reasonOf(error)}; the source may still be fenced (${reasonOf(failure)}): ` +
          'run "quorate promote" again, which finishes the promotion or lifts the fence',
      )
    }
    if (this.#hasAskedForFence) this.#ports.report('lifted the fence; nothing was promoted')
    throw error
  }

  /** Includes the fences of earlier attempts, which may have been killed. */
  async #liftFences(): Promise<void> {
    const { source } = this.#ports
    for (const id of (await source.position()).fences) {
      if (id.startsWith(this.#prefix) && id <= this.#fence) await source.setFence(id, false)
    }
  }

  async #retry<Result>(step: () => Promise<Result>, mayAbort = true): Promise<Result> {
    for (let tries = 1; ; tries++) {
      if (mayAbort) this.#signal.throwIfAborted()
      try {
        return await step()
      } catch (error) {
        if (tries === TRIES_MAX || !(isTemporary(error) || error instanceof Difference)) throw error
      }
      await this.#ports.sleep(RETRY_MS)
    }
  }

  #unlessAborted<Result>(work: Promise<Result>): Promise<Result> {
    const signal = this.#signal
    return new Promise((resolve, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason as Error))
      work.then(resolve, reject)
    })
  }
}

/** A fence names a member that does not exist: a fixed start, part of the standby's id, and the attempt. */
function fencePrefix(clusterId: string): string {
  return `${FENCE_START}${clusterId.slice(0, 6)}`
}

export interface ForceOptions {
  readonly bump: number
  /** Defaults to the longest TTL of the standby's leases, up to a minute. */
  readonly lockTtlMs: number | undefined
}

/**
 * Promotes a standby whose source is lost. The standby may lack the newest locks, so it first waits
 * until their holders have given up: it confirms no keep-alive in that time.
 */
export async function forcePromotion(
  ports: StandbyPorts,
  options: ForceOptions,
): Promise<Promoted> {
  const { standby, sleep, report } = ports
  const { source, isPromoted, leases } = await standby.status(true)
  if (isPromoted) return {}
  const advice = 'stop all its members first, or promote without --force'
  await checkStopped(ports, source, advice)
  const longestMs = leases.reduce((longest, { ttl }) => Math.max(longest, ttl * 1000), 0)
  const { bump, lockTtlMs = Math.min(longestMs, LOCK_TTL_MAX_MS) } = options
  if (lockTtlMs > 0) {
    report(`waiting ${lockTtlMs / 1000} s, until the source's clients have given up their locks`)
    await sleep(lockTtlMs)
    await checkStopped(ports, source, advice)
  }
  const { attempt } = await standby.prepare()
  const { revision } = await standby.promote({ attempt, proof: { case: 'bump', value: bump } })
  return { revision }
}

/** Lets the source's leases expire. Returns false if none were held. */
export async function releaseLeases(ports: StandbyPorts): Promise<boolean> {
  const status = await ports.standby.status().catch((error: unknown) => {
    if (!isRefusal(error, 'not-standby')) throw error
  })
  if (status === undefined) return false
  if (!status.isPromoted)
    throw new Error('this cluster is still a standby: run "quorate promote" first')
  await checkStopped(ports, status.source, 'it confirms keep-alives, so stop all its members first')
  await ports.standby.releaseLeases()
  return true
}

async function checkStopped({ source }: StandbyPorts, id: string, advice: string): Promise<void> {
  const running = await source.runningEndpoints(id)
  if (running.length === 0) return
  throw new Error(`the source is still running at ${running.join(', ')}: ${advice}`)
}
