/**
 * Follows keys for as long as somebody looks. A browser has six connections for a server without TLS,
 * shared by all tabs: one that nobody sees gives its connection back.
 */

import type { Bytes } from './bytes.ts'
import { watchKeys, type WatchNews } from './key-value.ts'

const RETRY_MS = 1000

export interface Follower {
  /** Reads what is there, and tells the revision to go on from. */
  readonly begin: (abort: AbortSignal) => Promise<number>
  readonly onNews: (news: WatchNews) => void
  readonly onError: (error: unknown) => void
}

/** Returns what ends it. */
export function followKeys(key: Bytes, isPrefix: boolean, follower: Follower): () => void {
  let abort: AbortController | undefined
  let retry: number | undefined

  const run = async (signal: AbortSignal): Promise<void> => {
    const revision = await follower.begin(signal)
    for await (const news of watchKeys(key, isPrefix, revision, signal)) follower.onNews(news)
  }
  const start = (): void => {
    const controller = (abort = new AbortController())
    const again = (): void => {
      if (!controller.signal.aborted) retry = setTimeout(start, RETRY_MS)
    }
    run(controller.signal).then(again, (error: unknown) => {
      if (!controller.signal.aborted) follower.onError(error)
      again()
    })
  }
  const stop = (): void => {
    clearTimeout(retry)
    abort?.abort()
    abort = undefined
  }
  const onVisibility = (): void => {
    if (document.hidden) stop()
    else if (abort === undefined) start()
  }

  document.addEventListener('visibilitychange', onVisibility)
  onVisibility()
  return () => {
    document.removeEventListener('visibilitychange', onVisibility)
    stop()
  }
}
