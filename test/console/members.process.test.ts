/** Browser tests of the console for members that communicate over TCP. */

import type { Route } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { MemberResponse } from '../../src/console/api-types.ts'
import type { ProcessCluster } from '../support/processes/cluster.ts'
import { findChromium, isMissing, suiteName } from '../support/programs/programs.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { TestBrowser } from './test-page.ts'

const chromium = findChromium()
const MIB = 1024 * 1024

describe.skipIf(isMissing(chromium))(suiteName('members in the console', chromium), () => {
  const bed = new TestBed()
  let cluster: ProcessCluster
  let browser: TestBrowser
  let leaderUrl: string

  beforeAll(async () => {
    ;[cluster, browser] = await Promise.all([bed.startCluster(), TestBrowser.launch()])
    leaderUrl = (await cluster.leader()).clientUrl
  })
  afterAll(async () => {
    await browser.close()
    await cluster.killAll()
    await bed.cleanUp()
  })

  test('the overview shows the round-trip time to each peer', async () => {
    const person = await browser.open(leaderUrl, '#overview')
    const measured = person.page.getByText(/^[\d.]+ m?s round trip$/)
    await measured.nth(1).waitFor()
    expect(await measured.count()).toBe(2)
    await person.close()
  })

  test('the overview shows the memory of every member', async () => {
    const person = await browser.open(leaderUrl, '#overview')
    await person.page
      .getByText(/^\d+ MiB of .+ memory$/)
      .nth(2)
      .waitFor()
    await person.close()
  })

  test('the leader shows in-flight messages and snapshot progress', async () => {
    const person = await browser.open(leaderUrl, '#raft')
    await person.page.getByRole('cell', { name: 'Replicate' }).nth(1).waitFor()
    await person.page.route('**/api/member', sendSnapshot)
    await person.page.getByRole('cell', { name: '3 (2.1 MB)' }).waitFor()
    await person.sees('10 MB of 42 MB sent')
    await person.close()
  })

  test('the overview says whether a member that is behind is catching up', async () => {
    const person = await browser.open(leaderUrl, '#overview')
    await person.page.route('**/api/member', sendSnapshot)
    for (const text of ['catching up', 'not catching up']) {
      await person.page.getByText(text, { exact: true }).waitFor()
    }
    expect(await person.page.locator('.member.warn').count()).toBe(2)
    await person.close()
  })
})

/** Rewrites the response so that one follower is receiving a snapshot, and the other entries. */
async function sendSnapshot(route: Route): Promise<void> {
  const response = await route.fetch()
  const answer = (await response.json()) as MemberResponse
  const [first, second] = answer.members.filter(({ id }) => id !== answer.memberId)
  const members = answer.members.map((member): MemberResponse['members'][number] => {
    const { progress } = member
    if (progress === null) return member
    if (member === second) {
      return {
        ...member,
        lag: 900,
        trend: 'notGaining',
        progress: { ...progress, inFlight: 3, inFlightBytes: 2 * MIB },
      }
    }
    if (member !== first) return member
    const snapshot = { sentBytes: 10 * MIB, totalBytes: 40 * MIB }
    return {
      ...member,
      lag: null,
      trend: 'gaining',
      progress: { ...progress, state: 'StateSnapshot' },
      snapshot,
    }
  })
  await route.fulfill({ response, json: { ...answer, members } })
}
