/**
 * A cluster with users has lost its majority, so nobody can log in. Each tool says who is missing.
 */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { runInProcess } from '../../cli/in-process.ts'
import { JsonClient } from '../../console/json-client.ts'
import { TestBrowser } from '../../console/test-page.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { findChromium, isMissing, suiteName } from '../../support/programs/programs.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { until } from '../../support/until.ts'

const chromium = findChromium()
const bed = new TestBed()
let survivor: ClusterMember

beforeAll(async () => {
  const cluster = await bed.startCluster({ args: ['--bcrypt-cost', '4'] })
  survivor = cluster.member(0)
  await new JsonClient(survivor.clientUrl).enableAuth('a', 'b')
  for (const member of cluster.members.slice(1)) await member.kill9()
  const health = async (): Promise<string> => (await fetch(`${survivor.clientUrl}/health`)).text()
  await until('no leader', async () => (await health()).includes('NO LEADER'))
})
afterAll(() => bed.cleanUp())

// A login can only time out. The limit is short, so a loaded machine may need another try.
const LOGIN = '--user root:root --command-timeout 250ms'

async function run(line: string): Promise<string> {
  const words = [...line.split(' '), '--endpoints', survivor.endpoint]
  const { code, stdout, stderr } = await runInProcess(words)
  return `${String(stdout)}${stderr}exit ${code}`
}

test.for([
  ['doctor', 4],
  [`doctor ${LOGIN}`, 4],
  ['health', 1],
  ['health --cluster', 1],
  [`health --cluster ${LOGIN}`, 1],
] as const)('%s names the missing members, and the way back', async ([line, code]) => {
  let output = ''
  await expect.poll(async () => (output = await run(line))).toContain('No leader is known')
  expect(output).toContain('There is no connection to m2 and m3.')
  expect(output).toMatch(
    /--force-new-cluster\. Keep its --backup-to, .* Restore a backup only if that is newer/,
  )
  expect(output).not.toContain('quorate health')
  expect(output).toMatch(new RegExp(`exit ${code}$`))
})

describe.skipIf(isMissing(chromium))(suiteName('the console', chromium), () => {
  test('explains why a login cannot succeed', async (context) => {
    const browser = await TestBrowser.launch()
    context.onTestFinished(() => browser.close())
    const person = await browser.open(survivor.clientUrl, '', { isRefused: true })
    await person.field('User').fill('root')
    await person.field('Password').fill('root')
    await person.button('Log in').click()
    await person.sees('this member has no leader. There is no connection to m2, m3.')
  })
})
