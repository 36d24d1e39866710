/**
 * A command or a server that runs for long does not hand its login to the machine's other users.
 */

import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { withoutSecrets } from '../../src/cli/process/process-title.ts'
import { PATIENT_TIMEOUTS } from '../support/patience.ts'
import type { Child } from '../support/processes/child-process.ts'
import { TestBed, type RunningServer } from '../support/processes/test-bed.ts'
import { runInProcess } from './in-process.ts'

const bed = new TestBed()
let server: RunningServer
beforeAll(async () => {
  server = await bed.startQuorate({ args: ['--discovery-password', 'hunter2'] })
})
afterAll(() => bed.cleanUp())

const fileOf = ({ pid }: Child, name: string): string =>
  readFileSync(`/proc/${pid}/${name}`, 'utf8')

async function put(value: string): Promise<void> {
  const words = ['put', 'k', value, `--endpoints=${server.endpoint}`]
  expect((await runInProcess(words, '', PATIENT_TIMEOUTS)).code).toBe(0)
}

async function startWatch(): Promise<Child> {
  const words = ['watch', 'k', '--rev=1', '--user', 'ann:hunter2', `--endpoints=${server.endpoint}`]
  const watch = bed.spawnQuorate(words, { env: PATIENT_TIMEOUTS })
  await put('first')
  await watch.waitForOutput(/first/)
  return watch
}

test.each([
  ['--user ann:a:b --password=c', '--user ann:* --password=*'],
  ['-standby-user=ann:a -standby-password b', '-standby-user=ann:* -standby-password *'],
  ['--from-user ann:a --dest-password b=c', '--from-user ann:* --dest-password *'],
  [
    '--auth-jwt-token a.b.c --from https://ann:a@host/b',
    '--auth-jwt-token * --from https://ann:*@host/b',
  ],
])('the title of "%s" is "%s"', (line, title) => {
  expect(withoutSecrets(line.split(' ')).join(' ')).toBe(title)
})

test('a title keeps the words that are no secrets', () => {
  const words = '--user ann --no-password bob --initial-cluster-token t a=http://h:1'.split(' ')
  expect(withoutSecrets(words)).toEqual(words)
})

test('ps shows the flags of a server and of a command, but no password', async () => {
  const watch = await startWatch()
  expect(fileOf(watch, 'cmdline')).toMatch(/index\.js watch k --rev=1 --user ann:\* --endpoints/)
  expect(fileOf(server.child, 'cmdline')).toMatch(/index\.js .*--discovery-password \*/)
  expect(fileOf(watch, 'cmdline') + fileOf(server.child, 'cmdline')).not.toContain('hunter2')
  expect(fileOf(server.child, 'comm')).toBe('quorate\n')
})

test("SIGUSR1 does not open Node's debugger in a command", async () => {
  const watch = await startWatch()
  // If the debugger did open, it would print its address before the next event.
  process.kill(watch.pid, 'SIGUSR1')
  await put('second')
  await watch.waitForOutput(/second/)
  expect(watch.output).not.toMatch(/debugger|inspector/i)
})
