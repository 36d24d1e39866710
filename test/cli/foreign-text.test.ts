/** Text that somebody else chose must not control the terminal, or forge a line. */

import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { warn } from '../../src/cli/process/output.ts'
import { startServer, type Server } from '../../src/embed.ts'
import { PATIENT_TIMEOUTS } from '../support/patience.ts'
import { runInProcess } from './in-process.ts'

const HOSTILE = 'a\x1b[2J\u009b\u202e\nb'
const ORDINARY = ['two words', '❤️👩‍💻', '配置\u3000中心', 'می‌خواهم', 'a"\\b'].toSorted((a, b) =>
  Buffer.compare(Buffer.from(a), Buffer.from(b)),
)
const CONTROL = /(?!\n)[\p{Cc}\p{Bidi_Control}]/u

let server: Server

async function quorate(...words: string[]): Promise<string> {
  const env = { ...PATIENT_TIMEOUTS, ETCDCTL_ENDPOINTS: server.endpoints[0]! }
  const { code, stdout, stderr } = await runInProcess(words, '', env)
  expect(code, stderr).toBe(0)
  return stdout.toString() + stderr
}

beforeAll(async () => {
  server = await startServer()
  for (const name of ORDINARY) await quorate('put', `/plain/${name}`, 'v')
  await quorate('put', `/odd/${HOSTILE}`, HOSTILE)
  await quorate('put', `/skydns/local/skydns/web/${HOSTILE}`, '{"host":"10.0.0.1","port":80}')
})
afterAll(() => server.stop())

test.each([
  'ls /odd/ --pretty',
  'ls /odd/ -w json',
  'du /odd/ -w json',
  'service list --pretty',
  'service list -w json',
])('%s prints a name with control characters harmlessly, on one line', async (line) => {
  const printed = await quorate(...line.split(' '))
  expect(printed).not.toMatch(CONTROL)
  expect(printed).not.toContain('\nb')
})

test('ls and service list give a pipe the lines that a script can look up', async () => {
  expect(await quorate('ls', '/odd/')).toBe(`/odd/${HOSTILE}\n`)
  expect(await quorate('service', 'list')).toContain('\nb 10.0.0.1:80\n')
})

test('on a terminal, ls quotes such a name as du does, and its JSON keeps the name', async () => {
  const { isTTY } = process.stdout
  onTestFinished(() => void (process.stdout.isTTY = isTTY))
  process.stdout.isTTY = true
  expect(await quorate('ls', '/odd/')).toBe('"/odd/a\\x1b[2J\\u009b\\u202e\\nb"\n')
  const { entries } = JSON.parse(await quorate('ls', '/odd/', '-w', 'json'))
  expect(entries[0].name).toBe(`/odd/${HOSTILE}`)
})

test('ls prints ordinary names as they are', async () => {
  expect(await quorate('ls', '/plain/', '--pretty')).toBe(
    ORDINARY.map((name) => `/plain/${name}\n`).join(''),
  )
})

test('ls keeps the bytes of a Latin-1 name, unless one is a control character', async () => {
  for (const name of ['\udc9b', 'caf\udce9']) await quorate('put', `/latin/${name}`, 'v')
  const env = { ...PATIENT_TIMEOUTS, ETCDCTL_ENDPOINTS: server.endpoints[0]! }
  const { stdout } = await runInProcess(['ls', '/latin/', '--pretty'], '', env)
  expect(stdout.toString('latin1')).toBe('/latin/café\n"/latin/\\x9b"\n')
})

test('get stays raw, as in etcdctl', async () => {
  expect(await quorate('get', '/odd/', '--prefix')).toBe(`/odd/${HOSTILE}\n${HOSTILE}\n`)
})

test('a warning escapes control characters, and nothing else', () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => write.mockRestore())
  warn(`${HOSTILE}\r\t${ORDINARY.join()}`)
  const escaped = 'a<U+001B>[2J<U+009B><U+202E>\nb<U+000D>'
  expect(write).toHaveBeenLastCalledWith(`${escaped}\t${ORDINARY.join()}\n`)
})
