/** Counts the events that runs reached. A matrix that never hit the rare ones proves little. */

import type { History } from '../sim/check/history.ts'
import type { Scenario } from './catalogue.ts'

/** Maps members' log messages to the events that they indicate. */
const LOGGED: Readonly<Record<string, string>> = {
  'promoted the lessor': 'a leader took over',
  'replayed the Raft log': 'a member started',
  'applied snapshot': 'a snapshot was installed',
  'refused a snapshot': 'a snapshot was refused',
  'an outdated snapshot was discarded': 'discarded an outdated snapshot',
  'finished scheduled compaction': 'history was cut on a member',
  'leadership transfer starting': 'the leadership was handed over',
  'the process was held up': 'a leader was stalled',
  'has been permanently removed': 'a member learned of its removal',
  'peer became inactive': 'a member lost sight of another one',
}

/**
 * An event must be reached once this many scenarios have run, counting only those with `fault` if
 * one is named. A single scenario is too few, because the other fault of a pair may prevent the
 * event.
 */
const WANTED: Readonly<Record<string, { readonly scenarios: number; readonly fault?: string }>> = {
  'a leader took over': { scenarios: 1 },
  'a snapshot was installed': { scenarios: 3, fault: 'snapshot' },
  'history was cut on a member': { scenarios: 10 },
  'the leadership was handed over': { scenarios: 3, fault: 'move-leader' },
  'a watch resumed': { scenarios: 10 },
  'a write of unknown outcome took effect': { scenarios: 50 },
  'a lease expired': { scenarios: 10 },
  'a lock was owned': { scenarios: 10 },
}

export class Census {
  readonly counts = new Map<string, number>()

  add(what: string, count = 1): void {
    if (count > 0) this.counts.set(what, (this.counts.get(what) ?? 0) + count)
  }

  addLog(log: string): void {
    for (const line of log.split('\n')) {
      for (const [text, what] of Object.entries(LOGGED)) if (line.includes(text)) this.add(what)
    }
  }

  addHistory({ operations, watches }: History): void {
    const delivered = new Set<string>()
    const deleted = new Set<string>()
    for (const { request, responses } of watches) {
      if ((request.startRevision ?? 0) > 1) this.add('a watch resumed')
      for (const { type, events = [], compactRevision = 0 } of responses) {
        if (type === 'canceled' && compactRevision > 0)
          this.add('a watch was outrun by a compaction')
        for (const event of events) {
          if (event.type === 'put') delivered.add(event.kv.value)
          else deleted.add(event.kv.key)
        }
      }
    }
    const revoked = new Set<bigint>()
    for (const { request, outcome } of operations) {
      if (request.type === 'lease-revoke') revoked.add(request.lease)
      if (request.type === 'lock' && outcome.type === 'ok') this.add('a lock was owned')
      if (outcome.type === 'failed') this.add(`refused: ${outcome.error}`)
      if (request.type !== 'put' || outcome.type !== 'unknown') continue
      this.add('a write of unknown outcome')
      if (delivered.has(request.value)) this.add('a write of unknown outcome took effect')
    }
    for (const key of deleted) {
      const lease = /^l(\d+)$/.exec(key)?.[1]
      if (lease !== undefined && !revoked.has(BigInt(lease))) this.add('a lease expired')
    }
  }

  /** Returns the events that these scenarios should have reached, and did not. */
  missingAfter(ran: readonly Scenario[]): string[] {
    return Object.entries(WANTED).flatMap(([what, { scenarios, fault }]) => {
      const chances = ran.filter(
        ({ faults }) => fault === undefined || faults.some(({ name }) => name === fault),
      )
      return chances.length >= scenarios && !this.counts.has(what) ? [what] : []
    })
  }

  get lines(): string[] {
    const sorted = [...this.counts].toSorted(([a], [b]) => (a < b ? -1 : 1))
    return sorted.map(([what, count]) => `${String(count).padStart(10)}  ${what}`)
  }
}
