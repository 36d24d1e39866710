/** Time limits for a server's response, which do not blame the server for a blocked event loop. */

const STEPS = 8

/**
 * Calls `onExpiry` after `ms`, unless the returned function is called first. The time passes in
 * steps, and a step counts once however long it takes. So after a blocked event loop, the process
 * still gets to write its request and to read the response.
 */
export function startLimit(ms: number, onExpiry: () => void): () => void {
  let stepsLeft = STEPS
  const timer = setInterval(
    () => {
      if (--stepsLeft > 0) return
      clearInterval(timer)
      onExpiry()
    },
    Math.ceil(ms / STEPS),
  )
  return () => clearInterval(timer)
}

/** Rejects with the error from `lateError` if `work` takes longer than `ms`. The work goes on. */
export function withinLimit<Result>(
  work: Promise<Result>,
  ms: number,
  lateError: () => Error,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const cancel = startLimit(ms, () => reject(lateError()))
    work.finally(cancel).then(resolve, reject)
  })
}
