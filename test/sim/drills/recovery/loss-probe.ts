/**
 * Checks law 7 while the drill goes on. When every check is green, it copies the repositories, and
 * starts empty machines with the cluster's flags on the copies.
 */

import { isDeepStrictEqual } from 'node:util'
import type { AuthState } from '../../../../src/auth/auth-state.ts'
import { Generation, Line, usersRankOf, type Moment } from './generation.ts'
import { Repository } from './repository.ts'
import { lacksPartOf, textOf, type RecoveryLaws } from './recovery-laws.ts'
import { Site, type SiteEvents } from './site.ts'
import type { Stage } from './stage.ts'
import type { RestoredData } from './volume.ts'

/** The leader's check runs once a minute, and a problem counts after a few seconds. */
const NOTICE_MS = 70_000
/** Leases and users are polled, and the reported lag does not cover them. */
const POLLING_MS = 4000
const RESTORE_SECONDS = 60

export class LossProbe {
  readonly #stage: Stage
  readonly #laws: RecoveryLaws
  readonly #site: Site
  #trustedFromMs = 0

  constructor(stage: Stage, laws: RecoveryLaws, site: Site) {
    this.#stage = stage
    this.#laws = laws
    this.#site = site
  }

  /** The checks are green, and have had the time to notice damage. */
  get isGreen(): boolean {
    const isOwn = this.#site.generation?.line === this.#laws.lineOf(this.#site)
    return isOwn && this.#stage.nowMs >= this.#trustedFromMs && this.#site.greenReport !== undefined
  }

  /** Something outside the cluster has changed a repository or a mount. */
  onDamage(): void {
    this.#trustedFromMs = this.#stage.nowMs + NOTICE_MS
  }

  /** Probes now and then, and prefers the first moment at which the checks are green again. */
  async keepProbing(): Promise<never> {
    for (;;) {
      await this.#stage.until(() => this.isGreen, Infinity)
      await this.probe()
      await this.#stage.until(() => !this.isGreen, this.#stage.noise.between(0, 40))
    }
  }

  async probe(): Promise<void> {
    const stage = this.#stage
    const { leader, generation, greenReport, repositories } = this.#site
    if (!leader?.run || !leader.serving || !generation || !greenReport) return
    const now = generation.observe(leader.serving.server.view.applier, stage.nowMs)
    const writeMs = 2 * (repositories[0]?.writeIntervalMs ?? 0)
    const safeMs = leader.run.process.timeBefore(now.atMs - greenReport.lagMs, writeMs + POLLING_MS)
    stage.log(`a probe copies the places at revision ${now.revision}`)
    stage.count('probes')
    const data = await this.#restoreCopies()
    const problem =
      typeof data === 'string' ? data : this.#problemWith(data, generation, safeMs, now)
    if (problem === undefined) return
    stage.breach(7, `every check was green at ${(now.atMs / 1000).toFixed(3)} s, but ${problem}`)
  }

  /** Resolves with a phrase if nothing is restored. */
  async #restoreCopies(): Promise<RestoredData | string> {
    const stage = this.#stage
    const { repositories, flags } = this.#site
    const copies = new Map(
      repositories.map((one) => [one, new Repository(stage, one.kind, new Map(one.files))]),
    )
    const line = new Line('probe')
    let outcome: RestoredData | string | undefined
    const events: SiteEvents = {
      onFounded: (_site, clusterId) => {
        outcome = 'the members found an empty cluster'
        return new Generation(line, clusterId)
      },
      onRestored: (_site, data) => {
        outcome = data
        return new Generation(line, data.checkpoint.clusterId)
      },
      onChange: () => undefined,
      onServed: () => undefined,
      onFenced: () => undefined,
    }
    const twin = new Site(
      stage,
      events,
      'probe',
      flags,
      repositories.flatMap((one) => copies.get(one) ?? []),
    )
    const refusal = (): string | undefined => twin.machines.find((one) => one.refusal)?.refusal
    twin.start()
    await stage.until(() => (outcome ??= refusal()) !== undefined, RESTORE_SECONDS)
    twin.kill()
    return outcome ?? 'the members do not restore'
  }

  /** The data must have everything that the cluster had at `safeMs`. */
  #problemWith(
    data: RestoredData,
    generation: Generation,
    safeMs: number,
    now: Moment,
  ): string | undefined {
    const point = this.#laws.pointOf(this.#site, data)
    if (point?.generation !== generation) return 'the restore gets no state of the running cluster'
    const earlier = generation.moments.filter(({ atMs }) => atMs <= safeMs)
    const safe = earlier.at(-1)
    if (safe === undefined) return undefined
    const due = { generation, revision: safe.revision, usersRank: usersRankOf(safe.auth) }
    if (lacksPartOf(point, due)) return `the restore gets ${textOf(point)}, and not ${textOf(due)}`
    const { auth, leases } = data.checkpoint
    const same = generation.moments.find((one) => usersRankOf(one.auth) === point.usersRank)
    if (same !== undefined && !isDeepStrictEqual(usersOf(same.auth), usersOf(auth)))
      return 'the restore gets users that the cluster never had'
    const ttls = new Map(leases.map(({ id, ttl }) => [id, ttl]))
    for (const [id, ttl] of safe.leases) {
      if (now.leases.has(id) && ttls.get(id) !== ttl) return `the restore lacks lease ${id}`
    }
    for (const id of ttls.keys()) {
      if (!safe.leases.has(id) && earlier.some((one) => one.leases.has(id)))
        return `the restore brings back lease ${id}`
    }
    return undefined
  }
}

function usersOf({ users }: AuthState): string[] {
  return users.map(({ name, roles }) => [name, ...roles].join()).toSorted()
}
