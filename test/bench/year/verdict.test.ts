import { expect, it } from 'vitest'
import { MEASURES } from '../../../bench/growth/levels.ts'
import { judgeAlerts, type AlertRecord } from '../../../bench/year/alert-verdict.ts'
import { judgeLevel, p99, type Reading } from '../../../bench/year/level-verdict.ts'
import { attempted, hasPassed, judged } from '../../../bench/year/verdict.ts'

const passed = judged('a', [], 1, '')

it('a run passes only if it has checks, and each has run without a fault', async () => {
  const thrown = await attempted('b', () => Promise.reject(new Error('no answer')))
  expect(hasPassed([passed])).toBe(true)
  expect(hasPassed([])).toBe(false)
  expect(hasPassed([passed, judged('b', ['a fault'], 1, '')])).toBe(false)
  expect(hasPassed([passed, judged('b', [], 0, '')])).toBe(false)
  expect(thrown).toEqual({ name: 'b', outcome: 'NOT RUN', evidence: 'no answer' })
})

const behind = { name: 'Behind', isFiring: true, timesMs: [150, 200] }
const down = { ...behind, name: 'Down' }
const record: AlertRecord = {
  alerts: [behind],
  rules: 9,
  brokenRules: [],
  scrapedShares: [1, 1, 1],
}

it.each<[string, Partial<AlertRecord>, string]>([
  ['an alert during its cause', {}, 'ok'],
  ['a pending alert without a cause', { alerts: [behind, { ...down, isFiring: false }] }, 'ok'],
  ['another alert during that cause', { alerts: [behind, down] }, 'FAILED'],
  ['an alert before its cause', { alerts: [{ ...behind, timesMs: [99, 150] }] }, 'FAILED'],
  ['an alert that outlasts its cause', { alerts: [{ ...behind, timesMs: [150, 201] }] }, 'FAILED'],
  ['a Prometheus that never fires', { alerts: [] }, 'NOT RUN'],
  ['a rule that cannot be evaluated', { brokenRules: ['Down'] }, 'NOT RUN'],
  ['a member that is scraped half of the time', { scrapedShares: [1, 1, 0.5] }, 'NOT RUN'],
  ['a member that is never scraped', { scrapedShares: [1, 1] }, 'NOT RUN'],
])('the soak judges %s', (_, change, outcome) => {
  const causes = [{ alert: 'Behind', fromMs: 100, toMs: 200 }]
  expect(judgeAlerts('alerts', { ...record, ...change }, causes).outcome).toBe(outcome)
})

const readings = (valueAt: (ms: number) => number): Reading[] =>
  Array.from({ length: 300 }, (_, atMs) => ({ atMs, value: valueAt(atMs) }))
const flat = readings(() => 100)

it.each([
  ['a flat line', flat, 'ok'],
  ['a rise before the period', readings((ms) => Math.min(ms, 200)), 'ok'],
  ['a rise within the period', readings((ms) => ms), 'FAILED'],
  ['readings that stop early', flat.slice(0, 290), 'NOT RUN'],
])('the soak judges whether %s ends level', (_, second, outcome) => {
  const series = new Map(Object.entries({ n1: flat, n2: second, n3: flat }))
  const measure = { title: 'memory', slack: 4, summary: p99 }
  const check = judgeLevel(measure, series, { fromMs: 200, toMs: 300 })
  expect(check.outcome).toBe(outcome)
  expect(check.evidence.includes('(still rising), n3')).toBe(outcome === 'FAILED')
})

it.each([
  [13, 'ok'],
  [14, 'FAILED'],
  [30, 'FAILED'],
])('the soak reports a leak of %i MiB an hour from 200 MiB as %s', (perHour, outcome) => {
  const hour = Array.from({ length: 60 }, (_, minute) => ({
    atMs: minute * 60_000,
    value: 200 + (perHour * minute) / 60,
  }))
  const memory = { ...MEASURES[0], summary: p99 }
  const check = judgeLevel(memory, new Map([['n1', hour]]), { fromMs: 0, toMs: 3_600_000 })
  expect(check.outcome).toBe(outcome)
  expect(check.evidence).toContain(`at ${perHour}.0/h`)
  expect(check.evidence).toContain('limit 13.3/h')
})

it('p99 leaves out the slowest hundredth', () => {
  expect(p99(Array.from({ length: 200 }, (_, i) => 200 - i))).toBe(198)
})
