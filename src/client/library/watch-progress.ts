/** Asks for the progress of a quiet watch, so that its position stays ahead of compactions. */

import type { EtcdClient } from '../etcd-client.ts'
import { MONOTONIC_CLOCK, type AlarmClock } from '../time/alarm-clock.ts'
import { isTemporary } from '../retries/retry-policy.ts'
import { onAbort } from '../time/signals.ts'
import { setbackCheck } from '../watches/setback-check.ts'
import {
  watchAndResume,
  type ResumableWatch,
  type ResumeOptions,
  type WatchAnswer,
} from '../watches/watch.ts'

export const PROGRESS_MS = 5000
/**
 * etcd's gRPC proxy reveals itself by assigning 0. In 3.4.16, asking it for progress crashes it.
 */
const CHOSEN_WATCH_ID = 1n
/** The id in the response to a request for progress. */
const ALL_WATCHES = -1n

/**
 * Like `watchAndResume`, for one watch. It hides the responses to its requests for progress, and
 * throws if the cluster has gone back.
 */
export async function* watchWithProgress(
  client: EtcdClient,
  watch: ResumableWatch,
  options: ResumeOptions,
  clock = MONOTONIC_CLOCK,
): AsyncGenerator<WatchAnswer, void> {
  const watches = [{ ...watch, watchId: CHOSEN_WATCH_ID }]
  const onBehind = setbackCheck(client, watch)
  const answers = watchAndResume(client, watches, { ...options, onBehind, trustsProgress: true })
  const progress = new WatchProgress(client, clock)
  // The caller may drop the generator without ending it.
  onAbort(options.signal, () => progress.stop())
  try {
    for await (const answer of answers) {
      const { created, canceled, watchId } = answer.response
      if (watchId === ALL_WATCHES && !canceled) continue
      if (created && !canceled) progress.start(answer)
      progress.isPaused = true
      yield answer
      progress.isPaused = false
    }
  } finally {
    progress.stop()
  }
}

export class WatchProgress {
  /** Set it while nobody reads the responses, which would pile up. */
  isPaused = false
  readonly #client: EtcdClient
  readonly #clock: AlarmClock
  #cancel: (() => void) | undefined

  constructor(client: EtcdClient, clock: AlarmClock) {
    this.#client = client
    this.#clock = clock
  }

  /** Takes the response that has created the watch on a new stream. */
  start({ response, askProgress }: WatchAnswer): void {
    this.stop()
    if (response.watchId !== CHOSEN_WATCH_ID) return
    const check = () => isReliable(this.#client, response.header?.memberId)
    let verdict: Promise<boolean | undefined> | undefined = check()
    const poll = (): void => {
      this.#cancel = this.#clock.at(this.#clock.nowMs() + PROGRESS_MS, () => {
        poll()
        if (this.isPaused) return
        void (verdict ??= check()).then((mayAsk) => {
          if (mayAsk === undefined) verdict = undefined
          else if (mayAsk) askProgress()
        })
      })
    }
    poll()
  }

  stop(): void {
    this.#cancel?.()
  }
}

/**
 * Older etcd may report a revision before it has sent its events. Returns undefined if the member
 * was not reached: during an upgrade, the version of another one proves nothing.
 */
async function isReliable(client: EtcdClient, memberId?: string): Promise<boolean | undefined> {
  try {
    const { header, version } = await client.maintenance.status({})
    if (header?.memberId !== memberId) return undefined
    const [major = 0, minor = 0, patch = 0] = version.split('.').map(Number)
    if (major !== 3) return major > 3
    return minor > 5 || (minor === 5 && patch >= 13) || (minor === 4 && patch >= 31)
  } catch (error) {
    return isTemporary(error) ? undefined : false
  }
}
