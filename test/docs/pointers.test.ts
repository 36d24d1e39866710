/** Alerts, messages and comments point only to parts of the manual that exist. */

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { yamlOf } from '../deploy/files.ts'
import { codeWords, headingAt, pageNames, readPage, ROOT, sectionOf } from './pages.ts'

const OUTAGES = 'docs/outages.md'
const POINTER = /\bdocs\/[\w/-]+\.md(#[\w-]+)?/g

interface Alert {
  readonly alert: string
  readonly annotations: { readonly runbook?: string }
}

const alerts = yamlOf<{ groups: { rules: Alert[] }[] }>('prometheus/alerts.yaml')
  .flatMap(({ groups }) => groups)
  .flatMap(({ rules }) => rules)

test.each(alerts)('$alert points to a section that names it', ({ alert, annotations }) => {
  const heading = headingAt(OUTAGES, annotations.runbook?.split(`${OUTAGES}#`)[1] ?? '')
  expect(heading, `its runbook must be a heading of ${OUTAGES}`).toBeDefined()
  expect(codeWords(sectionOf(OUTAGES, heading!))).toContain(alert)
})

test('the outage page names exactly the alerts that exist', () => {
  const named = readPage(OUTAGES).match(/(?<=`)Quorate\w+/g)
  expect(new Set(named)).toEqual(new Set(alerts.map(({ alert }) => alert)))
})

test.each(['src', 'deploy'])('%s points only to pages and headings that exist', (folder) => {
  const pages = pageNames()
  const pointers = readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.(tsx?|yaml|tpl|txt|env|service)$/.test(name))
    .flatMap((name) => readPage(join(folder, name)).match(POINTER) ?? [])
  const broken = pointers.filter((pointer) => {
    const [page = '', anchor] = pointer.split('#')
    return !pages.includes(page) || (anchor !== undefined && headingAt(page, anchor) === undefined)
  })
  expect(pointers.join()).toContain(OUTAGES)
  expect(broken).toEqual([])
})
