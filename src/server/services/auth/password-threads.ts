/**
 * Hashes passwords with bcrypt, so that users can be migrated from and to etcd. One hash takes tens
 * of milliseconds of CPU time, so it runs in a worker thread: a thousand logins queue there without
 * delaying heartbeats or other calls.
 */

import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import type { Passwords } from '../../../auth/passwords.ts'
import { etcdError } from '../../errors.ts'

/** A task for password-worker.ts. */
export type PasswordTask =
  | { readonly type: 'hash'; readonly password: string; readonly cost: number }
  | { readonly type: 'compare'; readonly password: string; readonly hash: string }

/** The part of Worker that this file uses. */
export interface PasswordThread {
  postMessage(task: PasswordTask): void
  on(event: 'message', listener: (result: string | boolean) => void): unknown
  on(event: 'error', listener: (error: Error) => void): unknown
  terminate(): unknown
}

/** Leaves one CPU for everything else, if there is more than one. */
const THREADS_MAX = Math.min(Math.max(availableParallelism() - 1, 1), 4)
/** With a longer queue, clients would time out before they are served. */
const WAITING_MAX = 2000

interface Job {
  readonly task: PasswordTask
  readonly resolve: (result: string | boolean) => void
  readonly reject: (error: Error) => void
}

interface Running {
  readonly thread: PasswordThread
  job: Job | undefined
}

export class PasswordThreads implements Passwords {
  readonly #cost: number
  /** The cost of the last hash compared. Stored hashes may predate the setting or be etcd's. */
  #usualCost: number
  readonly #start: () => PasswordThread
  readonly #threads: Running[] = []
  #waiting: Job[] = []
  #isStopped = false

  constructor(cost: number, start: () => PasswordThread = startWorker) {
    this.#cost = cost
    this.#usualCost = cost
    this.#start = start
  }

  async hash(password: string): Promise<string> {
    return String(await this.#run({ type: 'hash', password, cost: this.#cost }))
  }

  async matches(password: string, hash: string | undefined): Promise<boolean> {
    if (hash !== undefined) this.#usualCost = Number(hash.slice(4, 6))
    const task = { type: 'compare', password, hash: hash ?? dummyHash(this.#usualCost) } as const
    const isEqual = await this.#run(task)
    return isEqual === true && hash !== undefined
  }

  stop(): void {
    this.#isStopped = true
    const jobs = [...this.#waiting, ...this.#threads.flatMap(({ job }) => job ?? [])]
    for (const { reject } of jobs) reject(etcdError('stopped'))
    for (const { thread } of this.#threads) void thread.terminate()
    this.#waiting = []
  }

  #run(task: PasswordTask): Promise<string | boolean> {
    if (this.#isStopped) return Promise.reject(etcdError('stopped'))
    if (this.#waiting.length >= WAITING_MAX) return Promise.reject(etcdError('too-many-requests'))
    return new Promise((resolve, reject) => {
      this.#waiting.push({ task, resolve, reject })
      this.#assign()
    })
  }

  /** Starts threads on demand, because most servers never need one. */
  #assign(): void {
    const idle = this.#threads.find(({ job }) => job === undefined)
    if (idle === undefined && this.#threads.length >= THREADS_MAX) return
    const job = this.#waiting.shift()
    if (job === undefined) return
    const running = idle ?? this.#add()
    running.job = job
    running.thread.postMessage(job.task)
  }

  #add(): Running {
    const running: Running = { thread: this.#start(), job: undefined }
    running.thread.on('message', (result) => {
      const { job } = running
      running.job = undefined
      this.#assign()
      job?.resolve(result)
    })
    // The thread is unusable now; the next job starts a new one.
    running.thread.on('error', (error) => {
      this.#threads.splice(this.#threads.indexOf(running), 1)
      running.job?.reject(error)
      this.#assign()
    })
    this.#threads.push(running)
    return running
  }
}

function startWorker(): PasswordThread {
  // This is the name of the compiled file.
  const worker = new Worker(new URL('./password-worker.js', import.meta.url))
  worker.unref()
  return worker
}

/** A well-formed bcrypt hash that matches no password, but takes as long to check as any. */
function dummyHash(cost: number): string {
  return `$2b$${String(cost).padStart(2, '0')}$${'.'.repeat(53)}`
}
