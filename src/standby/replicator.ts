/**
 * Brings a standby's revisions, leases, users and compactions up to its source's. It keeps no
 * position of its own, and the standby checks every request, so several may run at once.
 */

import { UNKNOWN_LEASE_TTL } from '../client/lease-queries.ts'
import { FeedBreak, type WholeRevision } from '../client/revision-feed.ts'
import type { AppendRequestInput, LeaseTtl, StandbyStatus } from '../codec/standbypb.ts'
import type { HistoryHash } from '../mvcc/recent-hashes.ts'
import { MANY_KEYS } from '../server/apply/many-keys.ts'
import { errorText } from '../server/errors.ts'
import { condensedChanges, keyChangeOf } from './key-changes.ts'
import { CallFailure, isRefusal, type AuthMark, type StandbyPorts } from './ports.ts'

/** One request takes a few milliseconds to apply, and fits under any --max-request-bytes. */
const REQUEST_LIMITS = { changes: MANY_KEYS, bytes: 256 * 1024 }
const LEASES_PER_REQUEST = 5000
/** The source is read this far ahead while the standby writes. */
const READ_AHEAD_BYTES = 16 * 1024 * 1024
const CATCH_UP_POLL_MS = 100

export type Comparison =
  | { readonly verdict: 'equal' | 'different'; readonly revision: number }
  /** One side has compacted in the meantime. */
  | { readonly verdict: 'unknown' }

/** The standby cannot continue its source's history. */
export class BrokenStandby extends Error {
  override readonly name = 'BrokenStandby'

  constructor(reason: string) {
    super(
      `${reason}. The standby cannot follow this source. If you no longer need its data, stop ` +
        'all its members, remove their data directories, and start over with "quorate standby --create"',
    )
  }
}

export class Replicator {
  readonly #ports: StandbyPorts
  readonly #limits: typeof REQUEST_LIMITS
  /** The standby's revision, as far as it is known. */
  #revision = 0
  /** The last revision that the source has sent to this process. */
  #fedRevision = 0
  /** Leases that the standby probably has. */
  #leases = new Set<bigint>()
  /** Appends run one at a time, because each names the revision that the last one left. */
  #lastAppend: Promise<unknown> = Promise.resolve()

  constructor(ports: StandbyPorts, limits = REQUEST_LIMITS) {
    this.#ports = ports
    this.#limits = limits
  }

  get revision(): number {
    return this.#revision
  }

  /** Throws unless the source is the standby's own, and has not gone back in time. */
  async checkSource(): Promise<StandbyStatus> {
    const status = await this.#status()
    const { clusterId, revision } = await this.#ports.source.position()
    if (clusterId !== status.source) {
      throw new Error(
        `--from names cluster ${clusterId}, but this standby follows ${status.source}`,
      )
    }
    if (revision < status.revision) {
      throw new BrokenStandby(
        `the source has gone back from revision ${status.revision} to ${revision}`,
      )
    }
    return status
  }

  /** Copies revisions until the standby has reached `last`, or `signal` aborts. */
  async copyRevisions(last: number, signal: AbortSignal): Promise<void> {
    for (;;) {
      try {
        return await this.#follow(last, signal)
      } catch (error) {
        if (!(error instanceof FeedBreak)) throw error
        // Another follower may have taken the standby past the compaction.
        const hasMoved =
          error.kind === 'compacted' && (await this.#status()).revision > this.#fedRevision
        if (!hasMoved) throw new BrokenStandby(error.message)
      }
    }
  }

  async #follow(last: number, signal: AbortSignal): Promise<void> {
    const { source, standby } = this.#ports
    const { revision, source: clusterId } = await this.#status(true)
    this.#revision = this.#fedRevision = revision
    if (revision >= last) return
    const from = { revision, clusterId, records: await standby.recordsAt(revision) }
    const failed = new AbortController()
    const queue: WholeRevision[] = []
    let queuedBytes = 0
    let writing: Promise<void> | undefined
    const write = async (): Promise<void> => {
      while (queue.length > 0) {
        queuedBytes = 0
        await this.#write(queue.splice(0))
      }
      writing = undefined
    }
    try {
      for await (const batch of source.follow(from, AbortSignal.any([signal, failed.signal]))) {
        this.#fedRevision = batch.revision
        for (const whole of batch.revisions) {
          queue.push(whole)
          queuedBytes += bytesOf(whole)
        }
        if (writing === undefined && queue.length > 0)
          (writing = write()).catch(() => failed.abort())
        if (batch.revision >= last) break
        if (queuedBytes > READ_AHEAD_BYTES) await writing
      }
    } finally {
      await writing
    }
  }

  /**
   * Copies leases without keys, and removes ended ones. `checksTtls` asks for the TTL of known
   * leases too, whose ids a client may have used again. Returns the leases whose TTL it asked for.
   */
  async copyLeases(checksTtls: boolean): Promise<LeaseTtl[]> {
    const { source } = this.#ports
    const { leases } = await this.#status(true)
    const own = new Map(leases.map(({ id, ttl }) => [id, ttl]))
    const ids = new Set(await source.leaseIds())
    const ttls = await source.grantedTtls([...ids].filter((id) => checksTtls || !own.has(id)))
    const asked = Array.from(ttls, ([id, ttl]) => ({ id, ttl }))
    const granted = asked.filter(({ id, ttl }) => own.get(id) !== ttl)
    const ended = leases.filter(({ id }) => !ids.has(id))
    while (granted.length + ended.length > 0) {
      const [leases, endedLeases] = [granted, ended].map((all) => all.splice(0, LEASES_PER_REQUEST))
      await this.#exclusively(() => this.#append({ leases, endedLeases }))
    }
    return asked
  }

  /**
   * Copies users and roles if they have changed. If the source does not report that, `isThorough`
   * copies them anyway. Returns the source's mark, if it is known.
   */
  async copyUsers(isThorough: boolean): Promise<AuthMark | undefined> {
    const { source, standby } = this.#ports
    const { authRevision, authEnabled } = await this.#status()
    const mark = await source.authMark()
    const isNewer = (one: AuthMark): boolean =>
      one.authRevision > authRevision ||
      (one.authRevision === authRevision && one.enabled && !authEnabled)
    if (mark === undefined ? !isThorough : !isNewer(mark)) return mark
    const users = await source.users()
    if (isNewer(users)) await standby.setUsers(users)
    return users
  }

  /** Compacts where the source has, once the standby has come that far. Returns that revision. */
  async copyCompaction(): Promise<number> {
    const status = await this.#status()
    const compacted = await this.#ports.source.compactedRevision(status.compactRevision)
    await this.#compact(status, compacted)
    return compacted
  }

  /** Hashes the source, waits until the standby has that revision, and hashes it there. */
  async compare(signal: AbortSignal): Promise<Comparison> {
    const { source, standby, sleep } = this.#ports
    const theirs = await source.hash()
    const { hashRevision: revision, compactRevision } = theirs
    let status = await this.#status()
    while (status.revision < revision) {
      await sleep(CATCH_UP_POLL_MS, signal)
      if (signal.aborted) return { verdict: 'unknown' }
      status = await this.#status()
    }
    await this.#compact(status, compactRevision)
    // At the compacted revision, a server may repeat a hash from before the compaction.
    return comparisonOf(theirs, await standby.hash(revision === compactRevision ? 0 : revision))
  }

  /** Like `compare`, in half the time, for a fenced source that the standby has caught up with. */
  async compareNow(): Promise<Comparison> {
    const { source, standby } = this.#ports
    const status = await this.#status()
    const [theirs, ours] = await Promise.all([source.hash(), standby.hash(0)])
    await this.#compact(status, theirs.compactRevision)
    return comparisonOf(theirs, ours)
  }

  async #status(withLeases = false): Promise<StandbyStatus> {
    const status = await this.#ports.standby.status(withLeases)
    // Its revisions are its own now, so they say nothing about the source.
    if (status.isPromoted) throw new CallFailure('standby', errorText('not-standby'), false)
    this.#revision = Math.max(this.#revision, status.revision)
    if (withLeases) this.#leases = new Set(status.leases.map(({ id }) => id))
    return status
  }

  async #compact({ revision, compactRevision }: StandbyStatus, target: number): Promise<void> {
    if (target <= compactRevision || target > revision) return
    await this.#ports.standby.compact(target).catch((error: unknown) => {
      if (!isRefusal(error, 'compacted')) throw error
    })
  }

  /** Skips the revisions that another process has written in the meantime. */
  async #write(revisions: readonly WholeRevision[]): Promise<void> {
    const first = revisions[0]?.revision ?? 0
    while (this.#revision < first + revisions.length - 1) {
      const before = this.#revision
      try {
        await this.#exclusively(() => this.#writeNext(revisions, this.#revision + 1 - first))
      } catch (error) {
        if (isRefusal(error, 'standby-differs')) {
          throw new BrokenStandby(
            `the source's keys differ from the standby's after revision ${before}`,
          )
        }
        if (!isRefusal(error, 'standby-moved', 'lease-not-found')) throw error
        // A standby that was created again may be further back.
        if ((await this.#status(true)).revision < before) throw error
      }
    }
  }

  /** Sends as many revisions from `start` as fit in a request. */
  async #writeNext(revisions: readonly WholeRevision[], start: number): Promise<void> {
    const { source, standby } = this.#ports
    const first = revisions[start]
    if (first === undefined) return
    const count = countThatFits(revisions, start, this.#limits)
    const taken = revisions.slice(start, start + Math.max(count, 1))
    const unknown = new Set<bigint>()
    for (const { changes } of taken) {
      for (const { lease } of changes)
        if (lease !== 0n && !this.#leases.has(lease)) unknown.add(lease)
    }
    const ttls = unknown.size === 0 ? undefined : await source.grantedTtls(unknown)
    const request = {
      afterRevision: first.revision - 1,
      leases: Array.from(unknown, (id) => ({ id, ttl: ttls?.get(id) ?? UNKNOWN_LEASE_TTL })),
      revisions:
        count === 0
          ? [{ changes: await condensedChanges(standby, first.changes) }]
          : taken.map(({ changes }) => ({ changes: changes.map(keyChangeOf) })),
    }
    await this.#append(request).catch((error: unknown) => {
      if (!(error instanceof Error) || !/larger than max/.test(error.message)) throw error
      const advice = "raise the standby's --max-request-bytes"
      throw new Error(`revision ${first.revision} is too large (${error.message}); ${advice}`)
    })
  }

  async #append(request: AppendRequestInput): Promise<void> {
    const status = await this.#ports.standby.append({ afterRevision: this.#revision, ...request })
    this.#revision = Math.max(this.#revision, status.revision)
    for (const { id = 0n } of request.leases ?? []) this.#leases.add(id)
    for (const { id = 0n } of request.endedLeases ?? []) this.#leases.delete(id)
  }

  #exclusively(append: () => Promise<void>): Promise<void> {
    const done = this.#lastAppend.then(append)
    this.#lastAppend = done.catch(() => undefined)
    return done
  }
}

function comparisonOf(theirs: HistoryHash, ours: HistoryHash): Comparison {
  const { hashRevision: revision, compactRevision } = theirs
  if (ours.hashRevision !== revision || ours.compactRevision !== compactRevision) {
    return { verdict: 'unknown' }
  }
  return { verdict: ours.hash === theirs.hash ? 'equal' : 'different', revision }
}

/** Returns 0 if even the revision at `start` is too large. */
function countThatFits(
  revisions: readonly WholeRevision[],
  start: number,
  limits: typeof REQUEST_LIMITS,
): number {
  let [changes, bytes, end] = [0, 0, start]
  for (let next = revisions[end]; next !== undefined; next = revisions[++end]) {
    changes += next.changes.length
    bytes += bytesOf(next)
    if (changes >= limits.changes || bytes > limits.bytes) break
  }
  return end - start
}

function bytesOf({ changes }: WholeRevision): number {
  return changes.reduce((sum, { record }) => sum + record.length, 0)
}
