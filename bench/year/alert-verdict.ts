/** Judges whether every alert that fired had a cause. */

import { judged, notRun, type Check } from './verdict.ts'

export interface AlertSeries {
  readonly name: string
  /** False while the alert is pending. */
  readonly isFiring: boolean
  readonly timesMs: readonly number[]
}

export interface AlertRecord {
  readonly alerts: readonly AlertSeries[]
  readonly rules: number
  readonly brokenRules: readonly string[]
  /** For each member, the share of the planned scrapes that Prometheus attempted. */
  readonly scrapedShares: readonly number[]
}

/** A period in which an action of the operator explains an alert. */
export interface Cause {
  readonly alert: string
  readonly fromMs: number
  readonly toMs: number
}

const MEMBERS = 3
const SCRAPED_SHARE_MIN = 0.9

export function judgeAlerts(name: string, record: AlertRecord, causes: readonly Cause[]): Check {
  const { alerts, rules, brokenRules, scrapedShares } = record
  const fired = alerts.filter(({ isFiring }) => isFiring)
  const faults = fired.flatMap((alert) => {
    const atMs = alert.timesMs.find((ms) => !isExplained(alert.name, ms, causes))
    return atMs === undefined ? [] : [`${alert.name} fired at ${new Date(atMs).toISOString()}`]
  })
  if (faults.length === 0) {
    if (brokenRules.length > 0) return notRun(name, `not evaluated: ${brokenRules.join(', ')}`)
    const scraped = scrapedShares.filter((share) => share >= SCRAPED_SHARE_MIN)
    if (scraped.length < MEMBERS) return notRun(name, 'Prometheus missed too many scrapes')
  }
  // A run loses the backup on purpose, so a Prometheus that never fires is not judging.
  const names = [...new Set(fired.map((alert) => alert.name))].join(', ') || 'none'
  return judged(name, faults, fired.length, `${rules} rules; fired with cause: ${names}`)
}

function isExplained(name: string, ms: number, causes: readonly Cause[]): boolean {
  return causes.some(({ alert, fromMs, toMs }) => alert === name && fromMs <= ms && ms <= toMs)
}
