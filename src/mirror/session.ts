/** Runs an import until a connection fails: the initial copy, then every change. */

import { EMPTY_KEY, type Key } from '../base/key.ts'
import { delay } from '../server/turn.ts'
import { keysText } from '../cli/output.ts'
import { Progress } from '../cli/progress.ts'
import { Backlog } from './backlog.ts'
import { copySections, type CopiedPage } from './copy.ts'
import { carryUsers, cutOver, type Equal } from './cut-over.ts'
import type { Position } from './mark.ts'
import type { CarriedUsers, Proof, SessionParts } from './options.ts'
import { prefixRange } from './sections.ts'
import { SourceWatch } from './source-watch.ts'
import type { Target } from './target-writer.ts'

/** How often to poll the source's revision. */
const POLL_MS = 1000
/** Shorter, because clients are waiting during a cutover. */
const CUT_OVER_POLL_MS = 100
/** How often to renew the mark, even when there is nothing to copy. */
const RENEWAL_MS = 10_000
/** This long after reporting a revision, the source has sent every change up to it. */
const SETTLING_MS = 60_000

export class Session {
  readonly #parts: SessionParts
  readonly #target: Target
  #isOver = false

  constructor(parts: SessionParts, target: Target) {
    this.#parts = parts
    this.#target = target
  }

  /** Resolves when the import has cut over. */
  async run(): Promise<Proof> {
    const { revision, copied } = this.#target.position
    if (revision === 0 || copied !== undefined) await this.#copy()
    const { source, sections } = this.#parts
    const watch = await SourceWatch.open(source, sections, this.#target.position.revision)
    const backlog = new Backlog()
    try {
      return await Promise.race([
        this.#listen(watch, backlog),
        this.#poll(watch),
        this.#follow(backlog),
      ])
    } finally {
      this.#isOver = true
    }
  }

  async #copy(): Promise<void> {
    const { metrics, report } = this.#parts
    const { position } = this.#target
    const revision = position.copied === undefined ? await this.#revision() : position.revision
    const total = await this.#count(revision)
    await this.#walk('copying', { ...position, revision }, total, ({ changes }) =>
      metrics.countChanges(changes),
    )
    await this.#target.write([], { revision })
    report(`copied ${keysText(total)}, as of revision ${revision}`)
  }

  /** Makes the target match the source, and shows the progress. */
  #walk(
    label: string,
    from: Position,
    total: number,
    onPage: (page: CopiedPage) => void,
  ): Promise<void> {
    const { progress: output, nowMs } = this.#parts
    return new Progress(output, nowMs).during(async (progress) => {
      for await (const page of copySections({ ...this.#parts, target: this.#target }, from)) {
        progress.add(label, page.keys, total, 'keys')
        onPage(page)
      }
    })
  }

  #revision(): Promise<number> {
    const { source, sections } = this.#parts
    return source.revision(sections[0]?.from ?? EMPTY_KEY)
  }

  async #count(revision: number): Promise<number> {
    let total = 0
    for (const { from } of this.#parts.sections) {
      const range = { ...prefixRange(from), revision, countOnly: true }
      total += (await this.#parts.source.range(range)).count
    }
    return total
  }

  async #listen(watch: SourceWatch, backlog: Backlog): Promise<never> {
    for await (const { changes, revision } of watch.steps()) await backlog.add(changes, revision)
    throw new Error('the watch ended unexpectedly')
  }

  async #poll(watch: SourceWatch): Promise<never> {
    const { lag, nowMs, cutsOver } = this.#parts
    while (!this.#isOver) {
      const atMs = nowMs()
      lag.sample(await this.#revision(), atMs)
      watch.askProgress()
      await delay(cutsOver ? CUT_OVER_POLL_MS : POLL_MS)
    }
    throw new Error('the session is over')
  }

  /** Applies incoming changes. Cuts over once both sides are equal and no change follows. */
  async #follow(backlog: Backlog): Promise<Proof> {
    const { lag, metrics, cutsOver, report } = this.#parts
    const marker = new QuietMarker(this.#target, this.#parts.nowMs)
    let equal: Equal | undefined
    let carried: CarriedUsers | string | undefined
    let wasInStep = false
    for (;;) {
      const { changes, revision, changedAt } = await backlog.take()
      if (changes.length > 0) {
        if (equal !== undefined)
          report('the source is still receiving writes: waiting for them to stop')
        equal = carried = undefined
        await this.#target.write(changes, { revision: changedAt })
        metrics.countChanges(changes.length)
      }
      lag.reach(revision)
      await marker.reach(revision)
      if (!lag.isInStep) continue
      if (!cutsOver) {
        if (!wasInStep) {
          report('in sync: now copying changes as they happen')
          await marker.renew(revision)
        }
        wasInStep = true
        continue
      }
      if (equal === undefined) equal = await this.#prove(revision)
      else if (carried === undefined) carried = await carryUsers(this.#parts)
      else {
        const proof = await cutOver(this.#parts, this.#target, equal, carried)
        if (proof !== undefined) return proof
      }
    }
  }

  /** Compares all keys and recopies those that differ, until none does. */
  async #prove(revision: number): Promise<Equal> {
    // Clients are waiting, so count only if someone sees the progress.
    const total = this.#parts.progress.isTTY === true ? await this.#count(revision) : 0
    for (;;) {
      const leaseOfKey = new Map<Key, bigint>()
      let [keyCount, differences] = [0, 0]
      await this.#walk('comparing', { revision }, total, ({ keys, changes, leases }) => {
        keyCount += keys
        differences += changes
        for (const [key, lease] of leases) leaseOfKey.set(key, lease)
      })
      if (differences === 0) return { revision, keys: keyCount, leaseOfKey }
      await this.#target.write([], { revision })
      this.#parts.report(`${keysText(differences)} differed, copied again`)
    }
  }
}

/**
 * Renews the mark while nothing is being copied. This shows others that the copy is in sync, and
 * keeps an idle import's position ahead of the source's compactions.
 *
 * It records only a revision that was reported a while ago; see `Taken.changedAt`.
 */
class QuietMarker {
  readonly #target: Target
  readonly #nowMs: () => number
  #settled = 0
  #settledAtMs: number
  #renewedAtMs: number

  constructor(target: Target, nowMs: () => number) {
    this.#target = target
    this.#nowMs = nowMs
    this.#settledAtMs = this.#renewedAtMs = nowMs()
  }

  async reach(revision: number): Promise<void> {
    if (this.#nowMs() - this.#renewedAtMs >= RENEWAL_MS) await this.renew(revision)
  }

  async renew(revision: number): Promise<void> {
    const nowMs = this.#nowMs()
    this.#renewedAtMs = nowMs
    let { position } = this.#target
    if (nowMs - this.#settledAtMs >= SETTLING_MS) {
      if (this.#settled > position.revision) position = { revision: this.#settled }
      this.#settled = revision
      this.#settledAtMs = nowMs
    }
    await this.#target.write([], position)
  }
}
