/** A member as the tools of a machine see it. */

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:http2'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { TestBed, type RunningServer } from '../../support/processes/test-bed.ts'

const bed = new TestBed()
let member: RunningServer
beforeAll(async () => void (member = await bed.startQuorate()))
afterAll(() => bed.cleanUp())

test('the process is called quorate, and still shows its flags', async () => {
  const read = (name: string): string => readFileSync(`/proc/${member.child.pid}/${name}`, 'utf8')
  await expect.poll(() => read('comm')).toBe('quorate\n')
  expect(read('cmdline').split('\0')).toContain('--data-dir')
})

test.each([
  ['gzip', 'gzip'],
  ['zstd, gzip;q=0.5', 'gzip'],
  ['gzip;q=0', null],
  ['identity', null],
])('a scrape that accepts "%s" gets the encoding %s', async (accepted, encoding) => {
  const response = await fetch(`${member.clientUrl}/metrics`, {
    headers: { 'accept-encoding': accepted },
  })
  expect(response.headers.get('content-encoding')).toBe(encoding)
  expect(await response.text()).toContain('\netcd_server_has_leader 1\n')
})

test('a scrape over HTTP/2 is compressed too', async ({ onTestFinished }) => {
  const session = connect(member.clientUrl)
  onTestFinished(() => session.destroy())
  const request = session.request({ ':path': '/metrics', 'accept-encoding': 'gzip' })
  expect(await once(request, 'response')).toContainEqual(
    expect.objectContaining({ 'content-encoding': 'gzip' }),
  )
})

test('warns only of a budget above the memory that the member has', async () => {
  const warning = '--memory-budget exceeds the memory'
  const args = ['--memory-limit=256MiB', '--memory-budget=512MiB']
  const overdrawn = await bed.startQuorate({ args })
  expect(overdrawn.child.output).toContain(warning)
  expect(member.child.output).not.toContain(warning)
})
