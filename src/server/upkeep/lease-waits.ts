/** Calls that wait for an expired lease to be revoked, or for a change of leadership. */

import type { Lease } from '../../lease/lease-table.ts'

/** Why a wait ended. After 'changed', the caller checks again. */
export type Wake = 'changed' | 'timeout' | 'stopped'

type Subject = Lease | 'leadership'

interface Waiter {
  readonly deadlineMs: number
  readonly wake: (why: Wake) => void
}

export class LeaseWaits {
  readonly #waiters = new Map<Subject, Set<Waiter>>()
  #isStopped = false

  get isEmpty(): boolean {
    return this.#waiters.size === 0
  }

  wait(subject: Subject, deadlineMs: number): Promise<Wake> {
    if (this.#isStopped) return Promise.resolve('stopped')
    return new Promise((wake) => {
      const waiters = this.#waiters.get(subject) ?? new Set()
      this.#waiters.set(subject, waiters.add({ deadlineMs, wake }))
    })
  }

  wake(subject: Subject, why: Wake = 'changed'): void {
    const waiters = this.#waiters.get(subject)
    if (waiters === undefined) return
    this.#waiters.delete(subject)
    for (const { wake } of waiters) wake(why)
  }

  wakeAll(why: Wake = 'changed'): void {
    for (const subject of [...this.#waiters.keys()]) this.wake(subject, why)
  }

  expire(nowMs: number): void {
    for (const [subject, waiters] of this.#waiters) {
      for (const waiter of waiters) {
        if (waiter.deadlineMs > nowMs) continue
        waiters.delete(waiter)
        waiter.wake('timeout')
      }
      if (waiters.size === 0) this.#waiters.delete(subject)
    }
  }

  /** Ends all waits. Later waits end at once. */
  stop(): void {
    this.#isStopped = true
    this.wakeAll('stopped')
  }
}
