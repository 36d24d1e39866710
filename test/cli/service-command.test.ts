import { expect, onTestFinished, test, vi } from 'vitest'
import { runService } from '../../src/cli/service/service-command.ts'

test.each([
  [['run', '--name', 'a', '--port', '1'], 2, /missing required argument 'program'/],
  [['register', '--name', 'a', '--port', '70000'], 2, /It is not a port/],
  [
    ['register', '--name', 'a b/', '--port', '1'],
    1,
    /"a b\/", "\S+" and "\S+" do not form a DNS name/,
  ],
  [['register', '--name', 'a', '--port', '1', '--check', 'a:1'], 1, /a check is http:/],
  [['register', '--name', 'a', '--port', '1', '--zone', 'b c'], 1, /do not form a DNS name/],
  [['register', '--name', 'a', '--port', '1', '--host', 'b c'], 2, /"b c" is not an address/],
  [
    ['run', '--name=a', '--port=1', '--', '/no/such/program'],
    1,
    /^Error: cannot run \S+: no such program/,
  ],
  [['run', '--name=a', '--port=0x1', '--', '/'], 1, /cannot run \/: it is not an executable file/],
  [['--name', 'list', 'run', '--port=1'], 2, /missing required argument 'program'/],
  [['none'], 2, /no "quorate service none"\nquorate service run --name/],
])('%j exits with %i', async (words, code, sentence) => {
  const said: string[] = []
  const spy = vi
    .spyOn(process.stderr, 'write')
    .mockImplementation((text) => said.push(String(text)) > 0)
  onTestFinished(() => spy.mockRestore())
  expect(await runService(words)).toBe(code)
  expect(said.join('')).toMatch(sentence)
})
