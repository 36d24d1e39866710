/** Runs the alerts in promtool, as the plain file has them and as the chart renders them. */

import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { findProgram, isMissing, suiteName } from '../support/programs/programs.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'
import { CASES, CHART_CASES, HEALTHY, LONG, PLAIN_CASES, type AlertCase } from './alert-cases.ts'
import { yamlOf } from './files.ts'
import { only, render, type Manifest } from './manifests.ts'

type Rules = Pick<Manifest['spec'], 'groups'>

const [plain] = yamlOf<Rules>('prometheus/alerts.yaml') as [Rules]
const names = plain.groups.flatMap(({ rules }) => rules.map(({ alert }) => alert))

function promtoolTestOf({ name, series, fires, severities, minutes = 60 }: AlertCase): object {
  const inputs = Object.entries({ ...HEALTHY, ...series })
  const firing = fires.map((alert) => ({ labels: `{alertname="Quorate${alert}"}`, value: 1 }))
  const check = (label: string, samples: object[]) => ({
    expr: `group by (${label}) (ALERTS{alertstate="firing"})`,
    eval_time: `${minutes}m`,
    exp_samples: samples,
  })
  const levels = severities?.map((one) => ({ labels: `{severity="${one}"}`, value: 1 }))
  return {
    name,
    interval: '1m',
    input_series: inputs.map(([labels, values]) => ({
      series: labels,
      values: values.replace(LONG, String(minutes)),
    })),
    promql_expr_test: [check('alertname', firing), ...(levels ? [check('severity', levels)] : [])],
  }
}

async function expectCases(rules: Rules, cases: readonly AlertCase[]): Promise<void> {
  const cwd = await temporaryDirectory()
  writeFileSync(join(cwd, 'rules.yaml'), JSON.stringify(rules))
  // A file for each case, because promtool reports the names of files and not those of tests.
  const files = cases.map((one, i) => {
    const file = `${i} ${one.name}.yaml`
    const content = {
      rule_files: ['rules.yaml'],
      evaluation_interval: '5m',
      tests: [promtoolTestOf(one)],
    }
    writeFileSync(join(cwd, file), JSON.stringify(content))
    return file
  })
  const { status, output } = spawnSync(
    'sh',
    ['-c', 'promtool test rules "$@" 2>&1', '', ...files],
    { cwd },
  )
  expect(status, output.join('').replaceAll(/.*\n +SUCCESS\n+/g, '')).toBe(0)
}

test('every alert has a case in which it fires', () => {
  const fired = CASES.flatMap(({ fires }) => fires.map((alert) => `Quorate${alert}`))
  expect(new Set(fired)).toEqual(new Set(names))
})

const PROMTOOL = findProgram('promtool')
const HELM = findProgram('helm')

test.skipIf(isMissing(PROMTOOL))(suiteName('the plain alerts fire as expected', PROMTOOL), () =>
  expectCases(plain, [...CASES, ...PLAIN_CASES]),
)

test.skipIf(isMissing(PROMTOOL, HELM))(
  suiteName("the chart's alerts fire as expected", PROMTOOL, HELM),
  () => {
    const values = { backup: { enabled: true }, monitoring: { podMonitor: true, alerts: true } }
    return expectCases(only(render(values), 'PrometheusRule').spec, [...CASES, ...CHART_CASES])
  },
)
