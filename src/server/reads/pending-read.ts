/** A linearizable read that runs as soon as its read index is applied. */

import { Pending } from '../../base/pending.ts'
import { etcdError } from '../errors.ts'
import type { ReadOutcome, ReadWaiter } from '../consensus/read-index.ts'

export class PendingRead<Response> extends Pending<Response> implements ReadWaiter {
  readonly #read: (waitedMs: number) => Response | Promise<Response>

  /**
   * The answer fails if `read` throws or rejects. `read` receives the time spent waiting for the
   * read index.
   */
  constructor(read: (waitedMs: number) => Response | Promise<Response>) {
    super()
    this.#read = read
  }

  onRead(outcome: ReadOutcome, waitedMs: number): void {
    if (outcome !== 'ready') {
      this.fail(etcdError(outcome))
      return
    }
    let response: Response | Promise<Response>
    try {
      response = this.#read(waitedMs)
    } catch (error) {
      this.fail(error)
      return
    }
    if (response instanceof Promise) this.#follow(response)
    else this.succeed(response)
  }

  #follow(response: Promise<Response>): void {
    response.then(
      (value) => this.succeed(value),
      (error: unknown) => this.fail(error),
    )
  }
}
