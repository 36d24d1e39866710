/**
 * Collects the history of a prefix from members: afterwards with a watch from the first revision,
 * or live with a watch that reconnects to the same member.
 */

import { setTimeout as pause } from 'node:timers/promises'
import type { ClusterMember } from './cluster-member.ts'
import type { LoadedWrite, AcknowledgedWrite } from './cluster-load.ts'
import type { Message, TestStream } from './grpc-client.ts'
import { PATIENCE_MS } from './patience.ts'
import { until } from './until.ts'

export interface HistoryEvent {
  readonly type: 'PUT' | 'DELETE'
  readonly key: string
  readonly value: string
  readonly revision: number
  readonly version: number
}

const REOPEN_PAUSE_MS = 20

/** A watch on one member that resumes from its last revision after the member was down. */
export class FollowedWatch {
  readonly events: HistoryEvent[] = []
  /** Violations seen so far: cancellations and misplaced events. */
  readonly problems: string[] = []
  openings = 0
  readonly #member: ClusterMember
  readonly #prefix: string
  readonly #ended: Promise<void>
  #next: number
  #stream: TestStream | undefined
  #isStopping = false
  #created: () => void = () => undefined
  /** Resolves when the member has confirmed the watch for the first time. */
  readonly created = new Promise<void>((resolve) => (this.#created = resolve))

  /** Starts at revision `from`. */
  constructor(member: ClusterMember, prefix: string, from = 1) {
    this.#member = member
    this.#prefix = prefix
    this.#next = from
    this.#ended = this.#follow().catch((error: unknown) => void this.problems.push(String(error)))
  }

  get reached(): number {
    return this.#next - 1
  }

  /** Resolves when the events up to `revision` have arrived. */
  async reach(revision: number, timeoutMs = PATIENCE_MS): Promise<void> {
    await until(
      `${this.#member.name}'s watch at ${revision}`,
      () => {
        if (this.problems.length > 0) return true // for the test to report
        if (this.reached >= revision) return true
        throw new Error(`it is at ${this.reached}, opened ${this.openings} times`)
      },
      timeoutMs,
    )
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    this.#stream?.cancel()
    await this.#ended
  }

  async #follow(): Promise<void> {
    while (!this.#isStopping && this.problems.length === 0) {
      this.openings++
      const stream = this.#member.client.longStream('Watch.Watch', 600_000, {
        create_request: {
          key: Buffer.from(this.#prefix),
          range_end: endOfPrefix(this.#prefix),
          start_revision: String(this.#next),
        },
      })
      this.#stream = stream
      for (;;) {
        const message = await stream.next()
        if ('code' in message) break
        this.#take(message)
        if (message['canceled'] === true) break
      }
      stream.cancel()
      await pause(REOPEN_PAUSE_MS)
    }
  }

  #take(message: Message): void {
    if (message['created'] === true) this.#created()
    if (message['canceled'] === true) {
      const reason = `${message['cancel_reason']}, compacted ${message['compact_revision']}`
      this.problems.push(`canceled at ${this.#next}: ${reason}`)
    }
    for (const event of eventsOf(message)) {
      if (event.revision < this.#next) {
        this.problems.push(`revision ${event.revision} came again, at ${this.#next}`)
      }
      this.events.push(event)
    }
    // A message holds whole revisions, so the next message starts after its last one.
    const last = this.events.at(-1)
    if (last !== undefined && last.revision >= this.#next) this.#next = last.revision + 1
  }
}

/** Reads a prefix's history from `from` to `to`. The prefix must have changed at `to`. */
export async function historyOf(
  member: ClusterMember,
  prefix: string,
  from: number,
  to: number,
): Promise<HistoryEvent[]> {
  const watch = new FollowedWatch(member, prefix, from)
  try {
    await watch.reach(to)
    if (watch.problems.length > 0) throw new Error(`${member.name}: ${watch.problems.join('; ')}`)
    return upTo(watch.events, to)
  } finally {
    await watch.stop()
  }
}

/** Drops later events. A write with an unknown outcome may be applied long after it was sent. */
export function upTo(events: readonly HistoryEvent[], revision: number): HistoryEvent[] {
  return events.filter((event) => event.revision <= revision)
}

/**
 * Describes the problems of a history in a few sentences: an acknowledged write missing from its
 * revision, a duplicate value, a value that nobody wrote, or a skipped version.
 */
export function problemsOf(
  history: readonly HistoryEvent[],
  load: {
    readonly acknowledged: readonly AcknowledgedWrite[]
    readonly unknown: readonly LoadedWrite[]
  },
): string[] {
  const problems: string[] = []
  const revisionsOf = new Map<string, number>()
  const versions = new Map<string, number>()
  let last = 0
  for (const { key, value, revision, version } of history) {
    if (revision <= last) problems.push(`revision ${revision} after ${last}`)
    last = revision
    const earlier = revisionsOf.get(value)
    if (earlier !== undefined) problems.push(`${value} is at ${earlier} and at ${revision}`)
    revisionsOf.set(value, revision)
    const expected = (versions.get(key) ?? 0) + 1
    if (version !== expected) problems.push(`${key} has version ${version}, not ${expected}`)
    versions.set(key, expected)
  }
  const byRevision = new Map(history.map((event) => [event.revision, event]))
  const known = new Set<string>()
  for (const { key, value, revision } of load.acknowledged) {
    known.add(value)
    const event = byRevision.get(revision)
    if (event?.key === key && event.value === value) continue
    problems.push(`lost: ${key}=${value} at ${revision}; there is ${JSON.stringify(event)}`)
  }
  for (const { value } of load.unknown) known.add(value)
  for (const value of revisionsOf.keys()) {
    if (!known.has(value)) problems.push(`nobody wrote ${value}`)
  }
  return problems.length <= 10
    ? problems
    : [...problems.slice(0, 10), `and ${problems.length - 10} more`]
}

/** Finds the gaps in the revisions between the first and the last event. */
export function skippedRevisions(history: readonly HistoryEvent[]): number[] {
  const first = history[0]?.revision ?? 0
  return history
    .flatMap(({ revision }, n) => (revision === first + n ? [] : [revision]))
    .slice(0, 5)
}

export function endOfPrefix(prefix: string): Buffer {
  const end = Buffer.from(prefix)
  end[end.length - 1] = end[end.length - 1]! + 1
  return end
}

function eventsOf(message: Message): HistoryEvent[] {
  return (message['events'] as Message[]).map((event) => {
    const kv = event['kv'] as Message
    return {
      type: event['type'] === 'DELETE' ? 'DELETE' : 'PUT',
      key: (kv['key'] as Buffer).toString(),
      value: (kv['value'] as Buffer).toString(),
      revision: Number(kv['mod_revision']),
      version: Number(kv['version']),
    }
  })
}
