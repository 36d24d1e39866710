/**
 * Helpers for AbortSignals. Each removes its listeners, because a signal may live as long as the
 * process.
 */

import { setMaxListeners } from 'node:events'

/** Resolves after `ms`, or as soon as the signal aborts. It never rejects. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted === true) return Promise.resolve()
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer)
      unsubscribe()
      resolve()
    }
    const timer = setTimeout(end, ms)
    const unsubscribe = onAbort(signal, end)
  })
}

/** A signal takes longer to add a listener the more it has, and a burst of calls may share one. */
const listenersOf = new WeakMap<AbortSignal, Set<() => void>>()

/**
 * Calls `listener` when the signal aborts, or now if it has. Returns a function that unsubscribes.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal === undefined || signal.aborted) {
    if (signal !== undefined) listener()
    return () => undefined
  }
  const listeners = listenersOf.get(signal) ?? new Set()
  listenersOf.set(signal, listeners.add(listener))
  signal.addEventListener('abort', notifyListeners)
  return () => {
    listeners.delete(listener)
    if (listeners.size === 0) signal.removeEventListener('abort', notifyListeners)
  }
}

function notifyListeners(this: AbortSignal): void {
  for (const listener of listenersOf.get(this) ?? []) listener()
}

/** Aborts `controller` along with any of the signals, until the returned function is called. */
export function forwardAborts(
  controller: AbortController,
  ...signals: readonly (AbortSignal | undefined)[]
): () => void {
  const stops = signals.map((signal) => onAbort(signal, () => controller.abort(signal?.reason)))
  return () => stops.forEach((stop) => stop())
}

/** Rejects with the signal's reason as soon as it aborts. The work itself goes on. */
export function unlessAborted<Result>(
  work: Promise<Result>,
  signal: AbortSignal | undefined,
): Promise<Result> {
  if (signal === undefined) return work
  return new Promise((resolve, reject) => {
    const stop = onAbort(signal, () => reject(signal.reason as Error))
    work.finally(stop).then(resolve, reject)
  })
}

/**
 * Returns a controller whose signal runs `check` before it reports its state. No timer fires while
 * the event loop is blocked, so an ordinary signal would look fine long after its deadline.
 */
export function checkedController(check: () => void): AbortController {
  const controller = new AbortController()
  const { signal } = controller
  const isAborted = (): boolean => Reflect.get(AbortSignal.prototype, 'aborted', signal)
  Object.defineProperty(signal, 'aborted', {
    get() {
      if (!isAborted()) check()
      return isAborted()
    },
  })
  Object.defineProperty(signal, 'throwIfAborted', {
    value() {
      if (signal.aborted) throw signal.reason
    },
  })
  // Any number of concurrent calls may use the signal.
  setMaxListeners(0, signal)
  return controller
}
