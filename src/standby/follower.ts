/** Keeps a standby at its source's state, until it is promoted. Each job retries on its own. */

import { reasonOf } from '../base/reason.ts'
import { Lag } from '../mirror/lag.ts'
import { counted } from '../cli/output.ts'
import { isRefusal, isTemporary, type StandbyPorts } from './ports.ts'
import { BrokenStandby, Replicator } from './replicator.ts'

const POLL_MS = 1000
const SAMPLE_MS = 250
const RETRY_MS = 250
const REPORT_MS = 60_000
/** While etcd removes compacted records, its hash may be wrong for a moment. */
const DIFFERENCES_MAX = 3

export class Follower {
  readonly lag: Lag
  /** When the hashes were last found equal, by `nowMs`. */
  comparedAtMs: number | undefined
  failures = 0
  readonly #ports: StandbyPorts
  readonly #replicator: Replicator
  readonly #compareEveryMs: number
  readonly #ended = new AbortController()
  /** The jobs whose last run failed. */
  readonly #failing = new Set<unknown>()
  #sourceCompacted = 0
  #reportedAtMs = -Infinity
  #differences = 0

  constructor(ports: StandbyPorts, compareEveryMs: number, replicator = new Replicator(ports)) {
    this.#ports = ports
    this.#replicator = replicator
    this.#compareEveryMs = compareEveryMs
    this.lag = new Lag(ports.nowMs)
  }

  /** The revisions by which the standby is ahead of the source's compaction. Below 0 it is lost. */
  get margin(): number {
    return this.#replicator.revision - this.#sourceCompacted
  }

  /** Resolves when the standby is promoted, or after `stop`. Rejects if it cannot be followed. */
  async run(): Promise<'promoted' | 'stopped'> {
    const replicator = this.#replicator
    const { signal } = this.#ended
    // A cluster that is no standby at the start may be the wrong one.
    let hasStarted = false
    try {
      await this.#repeat(async () => {
        await this.#check()
        hasStarted = true
        // The first report needs the margin.
        await this.#copyCompaction()
        return 'done'
      })
      await Promise.all([
        this.#repeat(async () => {
          await this.#check()
          await replicator.copyRevisions(Infinity, signal)
          return 0
        }),
        this.#repeat(() => this.#sample()),
        this.#repeat(() => this.#poll()),
        this.#repeat(() => this.#compare()),
      ])
      return 'stopped'
    } catch (error) {
      if (error instanceof Promoted || (hasStarted && isRefusal(error, 'not-standby'))) {
        return 'promoted'
      }
      throw error
    } finally {
      this.stop()
    }
  }

  stop(): void {
    this.#ended.abort()
  }

  /** Runs `job` again after the milliseconds that it returns, or soon after a temporary failure. */
  async #repeat(job: () => Promise<number | 'done'>): Promise<void> {
    const { signal } = this.#ended
    while (!signal.aborted) {
      const pauseMs = await job().then(
        (result) => {
          this.#failing.delete(job)
          return result
        },
        (error: unknown) => this.#onFailure(job, error),
      )
      if (pauseMs === 'done') return
      await this.#ports.sleep(pauseMs, signal)
    }
  }

  #onFailure(job: unknown, error: unknown): number {
    if (this.#ended.signal.aborted) return 0
    if (!isTemporary(error)) throw error
    if (this.#failing.size === 0 && !isRefusal(error, 'standby-moved', 'compacted', 'future')) {
      this.failures++
      const hint = isRefusal(error, 'corrupt') ? ' ("quorate promote" may have fenced it)' : ''
      this.#ports.report(`waiting for ${reasonOf(error)}${hint}`)
      this.#reportedAtMs = -Infinity
    }
    this.#failing.add(job)
    return RETRY_MS
  }

  async #check(): Promise<void> {
    await this.#checkFollowing()
    await this.#replicator.checkSource()
  }

  async #checkFollowing(): Promise<void> {
    if ((await this.#ports.standby.status()).isPromoted) throw new Promoted()
  }

  async #sample(): Promise<number> {
    const { source, nowMs, report } = this.#ports
    const askedMs = nowMs()
    this.lag.reach(this.#replicator.revision)
    this.lag.sample(await source.revision(), askedMs)
    if (this.#failing.size === 0 && askedMs - this.#reportedAtMs >= REPORT_MS) {
      this.#reportedAtMs = askedMs
      const { revisions, seconds } = this.lag
      report(
        `at revision ${this.#replicator.revision}; lag: ${seconds.toFixed(1)} s, ${counted(revisions, 'revision')}; ` +
          `margin to the source's compaction: ${counted(this.margin, 'revision')}`,
      )
    }
    return SAMPLE_MS
  }

  async #poll(): Promise<number> {
    await this.#checkFollowing()
    await this.#copyCompaction()
    await this.#replicator.copyUsers(false)
    await this.#replicator.copyLeases(false)
    return POLL_MS
  }

  async #copyCompaction(): Promise<void> {
    this.#sourceCompacted = Math.max(await this.#replicator.copyCompaction(), 0)
  }

  async #compare(): Promise<number> {
    const { nowMs, report } = this.#ports
    const comparison = await this.#replicator.compare(this.#ended.signal)
    if (comparison.verdict === 'unknown') return POLL_MS
    const { verdict, revision } = comparison
    if (verdict === 'different') {
      if (++this.#differences < DIFFERENCES_MAX) return POLL_MS
      throw new BrokenStandby(`the hashes of source and standby differ at revision ${revision}`)
    }
    await this.#replicator.copyUsers(true)
    this.#differences = 0
    this.comparedAtMs = nowMs()
    report(`the hashes are equal at revision ${revision}`)
    return this.#compareEveryMs
  }
}

class Promoted extends Error {}
