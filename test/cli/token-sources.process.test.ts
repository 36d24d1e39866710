/** Logins with a secret from a file or a command. An ordinary password stands in for the token. */

import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { PATIENT_TIMEOUTS } from '../support/patience.ts'
import type { Child } from '../support/processes/child-process.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { runInProcess } from './in-process.ts'

const bed = new TestBed()
const folder = bed.temporaryDirectory()
const file = join(folder, 'token')
const fromFile = ['--user=job', `--token-file=${file}`]
let env: Record<string, string>

async function quorate(words: readonly string[], stdin = '') {
  const { code, stdout, stderr } = await runInProcess(words, stdin, env)
  return { code, out: stdout.toString(), err: stderr }
}

async function asRoot(line: string): Promise<string> {
  const { code, out, err } = await quorate([...line.split(' '), '--user=root:pw'])
  expect(code, err).toBe(0)
  return out
}

/** The server ends the user's logins and watches, as it does when a token expires. */
async function expireFor(secret: string): Promise<void> {
  const words = ['user', 'passwd', 'job', '--interactive=false', '--user=root:pw']
  expect((await quorate(words, secret)).code).toBe(0)
}

const spawn = (words: readonly string[], more = {}): Child =>
  bed.spawnQuorate(words, { env: { ...env, ...more }, stdin: '', holdsStdin: true })

beforeAll(async () => {
  const { endpoint } = await bed.startQuorate({ args: ['--bcrypt-cost=4'] })
  env = { ...PATIENT_TIMEOUTS, ETCDCTL_ENDPOINTS: endpoint }
  for (const line of ['user add root:pw', 'user add job:x', 'auth enable']) await asRoot(line)
  await asRoot('user grant-role job root')
})
beforeEach(async () => {
  writeFileSync(file, 'secret-1\n')
  await expireFor('secret-1')
})
afterAll(() => bed.cleanUp())

test.each([
  ['--token-file', file],
  ['--password-file', file],
  ['--token-command', `cat ${file}`],
])('%s logs in', async (flag, value) => {
  expect(await quorate(['put', 'k', 'v', '--user=job', flag, value])).toMatchObject({ out: 'OK\n' })
})

test('a token file may be saved on Windows', async () => {
  writeFileSync(file, '\uFEFFsecret-1\r\n', 'utf16le')
  expect((await quorate(['put', 'k', 'v', ...fromFile])).out).toBe('OK\n')
})

test.each([
  [[`--token-file=${folder}/none`], 2, `cannot read the token file ${folder}/none: ENOENT`],
  [['--token-file=/dev/null'], 2, 'the token file /dev/null is empty'],
  [['--token-file=/dev/zero'], 2, 'it is larger than 64 KiB'],
  [['--token-command=echo secret-1; exit 3'], 1, 'token command: it exited with code 3'],
  [['--token-command=head -c 70000 /dev/zero'], 1, 'it is larger than 64 KiB'],
  [['--token-command=echo secret-0', '--user=job'], 1, 'authentication failed'],
  [[...fromFile, '--token-command=true'], 2, '--token-file cannot be used with --token-command'],
  [[`--token-file=${file}`, '--user=job:secret-1'], 2, 'cannot be used with a password'],
  [['--cacert=/dev/null'], 2, '/dev/null is empty'],
  [[`--password-file=${file}`], 2, '--password-file needs --user'],
])('a bad login fails without showing a secret (%#)', async (flags, code, text) => {
  const ended = await quorate(['get', 'k', ...flags])
  expect(ended).toMatchObject({ code, out: '', err: expect.stringContaining(text) })
  expect(ended.err).not.toContain('secret-')
})

test('an undo repeats the token file, but not the token command', async () => {
  const undoOf = async (value: string, flags: readonly string[]): Promise<string> =>
    (await quorate(['apply', '/u/', '-', '--format=yaml', '--yes', ...flags], `a: ${value}`)).out
  expect(await undoOf('1', fromFile)).toContain(`--token-file ${file} --user job\n`)
  const printed = await undoOf('2', ['--user=job', '--token-command=echo secret-1'])
  expect(printed).toContain('To undo this')
  expect(printed).not.toContain('secret-1')
})

test('a watch and a lock wait for a new token, and lose nothing', async () => {
  await asRoot('put /w before')
  const watch = spawn(['watch', '/w', '--rev=1', ...fromFile])
  const lock = spawn(['lock', '/l', '--ttl=100', ...fromFile, '--', 'sh', '-c', 'echo held; cat'])
  await Promise.all([watch.waitForOutput(/before/), lock.waitForOutput(/held/)])
  const holder = await asRoot('get /l --prefix')

  await expireFor('secret-2')
  await asRoot('put /w during')
  await watch.waitForOutput(/cannot log in again: .*authentication failed/)
  rmSync(file)
  await watch.waitForOutput(/cannot log in again: cannot read the token file/)
  writeFileSync(file, 'secret-2')
  await watch.waitForOutput(/during/)
  expect(String(watch.stdout)).toBe('PUT\n/w\nbefore\nPUT\n/w\nduring\n')

  // Only a holder that has logged in again can notice that its key is deleted.
  expect(await asRoot('get /l --prefix')).toBe(holder)
  await asRoot('del /l --prefix')
  await lock.waitForOutput(/lost \/l: its key was deleted/)
  await watch.stop()
})

test('neither ps nor the program of run sees the token command', async () => {
  await asRoot('put /app/color blue')
  const program = ['--', 'sh', '-c', 'env; echo started; cat']
  const words = ['run', '/app/', '--user=job', '--token-command', 'echo secret-1', ...program]
  const run = spawn(words, { ETCDCTL_TOKEN_COMMAND: 'echo secret-0' })
  await run.waitForOutput(/started/)
  expect(run.output).toContain('COLOR=blue')
  expect(run.output + readFileSync(`/proc/${run.pid}/cmdline`, 'utf8')).not.toContain('secret-')
  await run.stop()
})
