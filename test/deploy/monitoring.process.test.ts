/** The dashboard and the alerts use metrics that exist from the first scrape on. */

import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { collectDefaultMetrics } from 'prom-client'
import { afterAll, describe, expect, test } from 'vitest'
import { registerOpenFiles } from '../../src/server/monitoring/open-files.ts'
import { PeerMetrics } from '../../src/server/monitoring/peer-metrics.ts'
import { newMemoryServer } from '../support/members/memory-server.ts'
import { findProgram, isMissing, suiteName } from '../support/programs/programs.ts'
import { readDeployed, yamlOf } from './files.ts'

interface Alerts {
  readonly groups: readonly { readonly rules: readonly { readonly expr: string }[] }[]
}

interface Dashboard {
  readonly panels: readonly {
    readonly title: string
    readonly targets?: readonly { readonly expr: string }[]
  }[]
}

const { registry } = (await newMemoryServer()).metrics
new PeerMetrics('8e9e05c52164694d').register(registry)
collectDefaultMetrics({ register: registry })
registerOpenFiles(registry)
const known = new Set((await registry.getMetricsAsJSON()).map(({ name }) => name))

/** Returns the metrics in an expression that the server does not have. */
function unknownIn(expression: string): readonly string[] {
  const names = expression.match(/\b(?:etcd|grpc|nodejs|process|os)_\w+/g) ?? []
  const labels = /^(?:grpc_(?:code|method|service|type))$/
  const metrics = names.filter((name) => !labels.test(name))
  return metrics.filter((name) => !known.has(name.replace(/_(?:bucket|sum|count)$/, '')))
}

const [alerts] = yamlOf<Alerts>('prometheus/alerts.yaml') as [Alerts]
const { panels } = JSON.parse(readDeployed('grafana/quorate.json')) as Dashboard

test('every alert uses metrics that exist', () => {
  const rules = alerts.groups.flatMap((group) => group.rules)
  expect(rules.length).toBeGreaterThan(5)
  expect(rules.flatMap(({ expr }) => unknownIn(expr))).toEqual([])
})

test('every panel uses metrics that exist', () => {
  const targets = panels.flatMap((panel) => panel.targets ?? [])
  expect(targets.length).toBeGreaterThan(20)
  expect(targets.flatMap(({ expr }) => unknownIn(expr))).toEqual([])
})

const PROMTOOL = findProgram('promtool')
describe.skipIf(isMissing(PROMTOOL))(suiteName('promtool', PROMTOOL), () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-prometheus-'))
  afterAll(() => rmSync(folder, { recursive: true }))

  /** Throws with promtool's message. */
  function checkRules(text: string): void {
    const file = join(folder, 'rules.yaml')
    writeFileSync(file, text)
    execFileSync('promtool', ['check', 'rules', file], { stdio: 'pipe' })
  }

  test('accepts the alerts', () => checkRules(readDeployed('prometheus/alerts.yaml')))

  test("accepts the panels' queries", () => {
    const rules = panels
      .flatMap((panel) => panel.targets ?? [])
      // Grafana replaces these variables with a duration.
      .map(({ expr }, i) => ({ record: `panel:${i}`, expr: expr.replaceAll(/\$__\w+/g, '5m') }))
    checkRules(JSON.stringify({ groups: [{ name: 'panels', rules }] }))
  })
})
