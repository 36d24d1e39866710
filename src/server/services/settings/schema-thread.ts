/**
 * Runs the checks of schemas in a worker thread, one task at a time. A validator can take
 * exponential time, for example over nested `anyOf`, so a task that runs too long ends the thread.
 */

import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { STATUS, StatusError } from '../../../rpc/status.ts'
import type { Caller } from '../../caller.ts'
import { etcdError } from '../../errors.ts'
import type { ValueCheckResult, CheckTask } from './value-check.ts'

const TIME_LIMIT_MS = 3000
const HEAP_MIB = 512
/** With a longer queue, clients would time out before they are served. */
const WAITING_MAX = 2000

export class SchemaThread {
  #worker: Worker | undefined
  #last: Promise<unknown> = Promise.resolve()
  #waiting = 0
  #isStopped = false

  run(task: CheckTask, caller: Caller): Promise<ValueCheckResult> {
    if (this.#waiting >= WAITING_MAX) return Promise.reject(etcdError('too-many-requests'))
    this.#waiting++
    const result = this.#last.then(() => this.#check(task, caller))
    this.#last = result.catch(() => undefined).finally(() => this.#waiting--)
    return result
  }

  stop(): void {
    this.#isStopped = true
    void this.#worker?.terminate()
  }

  async #check(task: CheckTask, caller: Caller): Promise<ValueCheckResult> {
    if (caller.cancelled) throw new StatusError(STATUS.CANCELLED, 'context canceled')
    try {
      const worker = this.#worker ?? (await this.#start())
      worker.postMessage(task)
      const [result] = (await once(worker, 'message', {
        signal: AbortSignal.timeout(TIME_LIMIT_MS),
      })) as [ValueCheckResult]
      return result
    } catch {
      void this.#worker?.terminate()
      this.#worker = undefined
      if (this.#isStopped) throw etcdError('stopped')
      const subject = `${task.values[0]?.name}${task.values.length > 1 ? ' and others' : ''}`
      const reason = `checking ${subject} took over ${TIME_LIMIT_MS / 1000} s or ${HEAP_MIB} MiB`
      throw new StatusError(
        STATUS.RESOURCE_EXHAUSTED,
        `${reason}; simplify the value or its schema`,
      )
    }
  }

  /** Starts on demand, because most clusters have no schema. */
  async #start(): Promise<Worker> {
    if (this.#isStopped) throw etcdError('stopped')
    const resourceLimits = { maxOldGenerationSizeMb: HEAP_MIB }
    // This is the name of the compiled file. The flags of an embedding program must not apply.
    const worker = new Worker(new URL('./schema-worker.js', import.meta.url), {
      resourceLimits,
      execArgv: [],
    })
    // An error reaches the running task, and must not be thrown if it comes after the time limit.
    this.#worker = worker.on('error', () => undefined)
    await once(worker, 'message')
    worker.unref()
    return worker
  }
}
