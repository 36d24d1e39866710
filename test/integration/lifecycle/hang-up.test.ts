/** SIGHUP stops a server only if it runs in a terminal. Otherwise it reopens the log files. */

import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { Child } from '../../support/processes/child-process.ts'
import { serverCommand } from '../../support/programs/programs.ts'
import { serverArguments, TestBed } from '../../support/processes/test-bed.ts'

const hasScript = spawnSync('script', ['--version']).status === 0
const bed = new TestBed()
afterAll(() => bed.cleanUp())

/** Runs a server in a pseudo-terminal, which closes when the returned process is killed. */
async function startInTerminal(
  launcher: string,
  flags: (log: string) => string,
): Promise<{ terminal: Child; log: () => string }> {
  const folder = bed.temporaryDirectory()
  const read = (name: string): string =>
    existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8') : ''
  const { args } = await serverArguments(join(folder, 'data'))
  const server = [...serverCommand(), ...args].map((word) => `'${word}'`).join(' ')
  const line = `echo $$ > pid; exec ${launcher} ${server} ${flags('log')}`
  const options = { cwd: folder, stdin: '', holdsStdin: true, env: { SHELL: '/bin/sh' } }
  const terminal = bed.track(new Child('script', ['-qc', line, '/dev/null'], options))
  onTestFinished(() => {
    if (!read('log').includes('server stopped')) process.kill(Number(read('pid')), 'SIGKILL')
  })
  await expect.poll(() => read('log')).toContain('ready to serve client requests')
  return { terminal, log: () => read('log') }
}

test('SIGHUP does not stop a server that has no terminal and no log file', async () => {
  const { child, clientUrl } = await bed.startQuorate()
  child.signal('SIGHUP')
  await child.waitForOutput(/received signal/)
  expect(child.output).toContain('reopened the log files')
  expect((await fetch(`${clientUrl}/health`)).status).toBe(200)
})

test.skipIf(!hasScript)('closing its terminal stops a server (needs `script`)', async () => {
  const { terminal, log } = await startInTerminal('', (file) => `--log-outputs stderr,${file}`)
  await terminal.kill9()
  await expect.poll(log).toContain('server stopped')
})

test.skipIf(!hasScript)(
  'a closed terminal also stops a server that only logs to it (needs `script`)',
  async () => {
    const flags = (file: string): string => `--log-outputs stderr,stdout > ${file} 0<&-`
    const { terminal, log } = await startInTerminal('', flags)
    await terminal.kill9()
    await expect.poll(log).toContain('server stopped')
  },
)

test.skipIf(!hasScript)('a server under nohup outlives its terminal (needs `script`)', async () => {
  const { terminal, log } = await startInTerminal('nohup', (file) => `> ${file} 2>&1`)
  await terminal.kill9()
  await expect.poll(log).toContain('received signal')
  expect(log()).toContain('reopened the log files')
})
