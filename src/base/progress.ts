/** The port through which long work reports its progress. */

export interface ProgressPort {
  /** False if nobody sees the progress, so that a costly total need not be counted. */
  readonly isShown: boolean
  /**
   * Counts `amount` toward `total`. A new label starts a new stage, which keeps its first total.
   */
  add(label: string, amount: number, total: number, unit?: 'keys' | 'versions' | 'bytes'): void
  /** Runs `work`, and then removes its progress to make room for other output. */
  during<Result>(work: (progress: ProgressPort) => Promise<Result>): Promise<Result>
}

export const NO_PROGRESS: ProgressPort = {
  isShown: false,
  add: () => undefined,
  during: (work) => work(NO_PROGRESS),
}

/** Reports the progress of both passes over a snapshot file. `label` names the second pass. */
export function readingProgress(
  progress: ProgressPort,
  label: string,
): (pass: 'hash' | 'pages', bytes: number, size: number) => void {
  return (pass, bytes, size) => progress.add(pass === 'hash' ? 'checking hash' : label, bytes, size)
}
