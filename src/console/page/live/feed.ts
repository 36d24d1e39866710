/** Feeds the changes of one prefix to Live. A feed outlasts its page, so that Back resumes it. */

import { effect, signal } from '@preact/signals'
import type { Bytes } from '../bytes.ts'
import { serverTime } from '../cluster-state.ts'
import { followChanges, timesOf } from '../follow.ts'
import { user } from '../session.ts'
import { WatchPosition } from '../watch-position.ts'
import { ChangeList, type Entry } from './change-list.ts'

const FEEDS_MAX = 3
/** The page is drawn at most this often, however fast the changes arrive. */
const DRAW_MS = 250
/** Each new line adds this much to the wait, so that drawing leaves time for the user's input. */
const LINE_MS = 1
const RATE_MS = 5000

/** The most recently used comes last. */
const feeds = new Map<Bytes, Feed>()

effect(() => {
  void user.value
  feeds.clear()
})

export function feedOf(prefix: Bytes): Feed {
  const feed = feeds.get(prefix) ?? new Feed(prefix)
  feeds.delete(prefix)
  feeds.set(prefix, feed)
  const [oldest = prefix] = feeds.keys()
  if (feeds.size > FEEDS_MAX) feeds.delete(oldest)
  return feed
}

export class Feed {
  readonly list = new ChangeList()
  /** Newest first. */
  readonly entries = signal<readonly Entry[]>([])
  /** The entries at the start of the pause, if there is one. */
  readonly paused = signal<readonly Entry[] | undefined>(undefined)
  readonly error = signal<unknown>(undefined)
  /** The times of the changes' revisions. A change is absent until the server has responded. */
  readonly times = new WeakMap<Entry, number | null>()
  readonly #prefix: Bytes
  readonly #position = new WatchPosition()
  #arrivals: { readonly time: number; count: number }[] = []
  #startTime = 0
  #isDrawing = false
  #isDirty = false

  constructor(prefix: Bytes) {
    this.#prefix = prefix
  }

  /** Returns a function that stops following. */
  follow(): () => void {
    this.#startTime = serverTime()
    this.#arrivals = []
    return followChanges(this.#prefix, {
      position: this.#position,
      onChanges: (events) => {
        this.error.value = undefined
        for (const event of events) this.list.add(event)
        this.#count(events.filter(({ isLate }) => !isLate).length)
        void this.#draw()
      },
      onGap: (gap) => {
        this.list.addGap(gap)
        void this.#draw()
      },
      onError: (error) => (this.error.value = error),
    })
  }

  /** Returns the recent changes per second, whether they match the filter or not. */
  rateAt(tickMs: number): number {
    const nowMs = Math.max(tickMs, this.#arrivals.at(-1)?.time ?? 0)
    const recent = this.#arrivals.filter(({ time }) => time >= nowMs - RATE_MS)
    // A page that has just opened has watched for less than the whole period.
    const periodMs = Math.min(RATE_MS, Math.max(1000, nowMs - this.#startTime))
    return Math.round((recent.reduce((sum, { count }) => sum + count, 0) * 1000) / periodMs)
  }

  #count(count: number): void {
    const time = serverTime()
    const last = this.#arrivals.at(-1)
    if (last !== undefined && time - last.time < DRAW_MS) last.count += count
    else this.#arrivals = [...this.#arrivals.slice(-RATE_MS / DRAW_MS), { time, count }]
  }

  async #draw(): Promise<void> {
    this.#isDirty = true
    if (this.#isDrawing) return
    this.#isDrawing = true
    while (this.#isDirty) {
      this.#isDirty = false
      const { entries } = this.list
      // If this fails, the changes appear without times, and the next draw asks again.
      await this.#addTimes(entries).catch(() => undefined)
      const lastId = this.entries.peek()[0]?.id ?? 0
      const waitMs = DRAW_MS + LINE_MS * entries.filter(({ id }) => id > lastId).length
      this.entries.value = entries
      await new Promise((resolve) => setTimeout(resolve, waitMs))
    }
    this.#isDrawing = false
  }

  async #addTimes(entries: readonly Entry[]): Promise<void> {
    const changes = entries.filter((entry) => entry.type === 'change')
    const untimed = changes.filter((change) => !this.times.has(change))
    if (untimed.length === 0) return
    const times = await timesOf(untimed.map(({ revision }) => revision))
    for (const [i, change] of untimed.entries()) this.times.set(change, times[i] ?? null)
  }
}
