import fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { quotedForBash, splitLine } from '../../../src/cli/syntax/shell-words.ts'
import { startServer, type Server } from '../../../src/embed.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { runInProcess } from '../in-process.ts'

let server: Server

async function run(words: readonly string[], stdin = ''): Promise<string> {
  const env = { ETCDCTL_ENDPOINTS: server.endpoints.join(), ETCDCTL_COMMAND_TIMEOUT: '10s' }
  const { code, stdout, stderr } = await runInProcess(words, stdin, env)
  expect([code, stderr]).toEqual([0, ''])
  return String(stdout)
}

/** Returns the candidates without their descriptions, or the directive for files. */
async function complete(line: string): Promise<string[]> {
  const lines = (await run(['__complete', 'zsh', `quorate ${line}`])).split('\n').slice(0, -1)
  return lines.slice(lines[0] === 'words' ? 1 : 0).map((one) => one.replace(/\t.*/, ''))
}

beforeAll(async () => {
  server = await startServer()
  const many = Array.from({ length: 120 }, (_, n) => `many/a${n}`)
  const keys = [
    'app/a',
    'app/b/c',
    'app/b/d',
    'app/\\n',
    'app/\\x1b[2J',
    'app/\\xff',
    '-x',
    'many/z',
  ]
  await run(['txn'], `\n${[...keys, ...many].map((key) => `put -- "${key}" v\n`).join('')}\n\n`)
  await run(['role', 'add', 'reader'])
  await run(['user', 'add', 'ann', '--no-password'])
})
afterAll(() => server.stop())

test.for<[string, string[]]>([
  ['ma', ['make-mirror']],
  ['help lease k', ['keep-alive']],
  ['--user ann:x mem pro', ['promote']],
  ['get --consistency ', ['l', 's']],
  ['get --prefix=f', ['--prefix=false']],
  ['member list -w t', ['table']],
  ['service list --z', ['--zone']],
  ['backup --keep-d', ['--keep-daily']],
  ['backup ', ['folder']],
  ['lock name -- ', ['program']],
  ['--log-level=w', ['--log-level=warn']],
  ['--auto-compaction-mode ', ['periodic', 'revision', 'space']],
  ['--cert-file ', ['file']],
  ['get ', ['app/', 'many/']],
  ['get -- ', ['-x', 'app/', 'many/']],
  ['get --limit 5 app/', ['app/a', 'app/b/']],
  ['put app/a a', []],
  ['user grant-role ', ['ann']],
  ['user grant-role ann ', ['reader']],
  ['--user ann get a', []],
])('"quorate %s" completes to %j', async ([line, candidates]) => {
  expect(await complete(line)).toEqual(candidates)
})

test('members and leases complete to their IDs', async () => {
  const [, lease] = (await run(['lease', 'grant', '600'])).split(' ')
  expect(await complete('put key value --lease ')).toEqual([lease])
  const [member] = (await run(['member', 'list'])).split(',')
  expect(await complete('member remove ')).toEqual([member])
})

test('a shortened list of keys keeps the common prefix of the whole list', async () => {
  const keys = await complete('get many/')
  expect(keys).toHaveLength(101)
  expect(keys.at(-1)).toBe('many/z')
})

test("the line's --endpoints beats the variable, and a failure is silent", async () => {
  expect(await complete(`get --endpoints 127.0.0.1:${await freePort()} a`)).toEqual([])
})

test('a key that is quoted for bash splits back into the same key', () => {
  fc.assert(
    fc.property(fc.string({ minLength: 1 }), (key) => {
      expect(
        splitLine(`get ${quotedForBash(key, '', true)} `, 'bash', { HOME: '/h' }).words,
      ).toEqual(['get', key])
    }),
  )
})
