import { expect, test } from 'vitest'
import { runInProcess } from '../in-process.ts'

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
  [['run', '--name=a', '--port=0x1'], 2, /missing required argument 'program'/],
  [['--name', 'list', 'run', '--port=1'], 2, /missing required argument 'program'/],
  [['register', '--name=a', '--port=1', '--meta=v'], 2, /must have the form KEY=VALUE, not "v"/],
  [['run', '--name=a', '--port=1', '--tag=', '--', '/'], 2, /non-empty strings/],
  [['list', '--meta', '=v'], 2, /must have the form KEY=VALUE/],
  [['none'], 2, /no command service none; use one of run, register, list, watch, disable, enable/],
  [['disable', 'web'], 2, /"web" is not NAME\/ID/],
  [['enable', 'web/'], 2, /"web\/" is not NAME\/ID/],
  [['disable', 'web/a', '--reason', 'x'.repeat(501)], 1, /at most 500 characters/],
  [['li'], 2, /no command service li;/],
  [[], 2, /^quorate service run --name/],
  [['register', '--name=a', '--port=1', '-w', 'json'], 2, /unknown option '-w'/],
])('%j exits with %i', async (words, code, sentence) => {
  const ended = await runInProcess(['service', ...words])
  expect(ended.code).toBe(code)
  expect(ended.stderr).toMatch(sentence)
})
