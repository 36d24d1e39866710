/** Parses the report of etcd's `benchmark` program. */

export interface Summary {
  readonly perSecond: number
  readonly meanSeconds: number
  /** NaN if the run had too few calls for this percentile. */
  readonly p99Seconds: number
}

/**
 * Returns the last summary: `watch-latency` prints one for its puts, then one for its events.
 * Throws if a call failed, because the tool exits with 0 even then.
 */
export function parseSummary(output: string): Summary {
  const errors = /^Error distribution:\s+(.*)/m.exec(output)
  if (errors !== null) throw new Error(`calls failed: ${errors[1]}`)
  const start = output.lastIndexOf('\nSummary:')
  if (start === -1) throw new Error('the tool printed no summary')
  const number = (pattern: RegExp): number => Number(pattern.exec(output.slice(start))?.[1])
  return {
    perSecond: number(/Requests\/sec:\s+(\S+)/),
    meanSeconds: number(/Average:\s+(\S+)/),
    p99Seconds: number(/ 99% in (\S+)/),
  }
}
