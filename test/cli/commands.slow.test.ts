/** Behavior that a comparison of outputs cannot show: several processes, a terminal, or time. */

import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { sizeText } from '../../src/base/amounts.ts'
import { keyFromText } from '../../src/base/key.ts'
import { perfVerdict } from '../../src/cli/tools/checks.ts'
import { runLoad } from '../../src/cli/tools/write-load.ts'
import { OFFLINE } from '../../src/cli/connection/client-options.ts'
import { shownIn } from '../../src/cli/syntax/command-spec.ts'
import { allCommands, commandList, COMMANDS } from '../../src/cli/command-table.ts'
import { durationText, quote, unquote } from '../../src/cli/formats/go-text.ts'
import { bytesOfText, textOfBytes } from '../../src/cli/process/raw-text.ts'
import { discoverEndpoints } from '../../src/cli/connection/srv-endpoints.ts'
import { startCluster, startServer, type Server } from '../../src/embed.ts'
import { cleanEnvironment } from '../support/processes/child-process.ts'
import { freePort } from '../support/processes/free-port.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { findEtcdctl, isMissing, programOf, suiteName } from '../support/programs/programs.ts'
import { QUORATE } from './etcdctl/script-runner.ts'
import { runInProcess } from './in-process.ts'

const etcdctl = findEtcdctl()
const hasScript = spawnSync('script', ['--version']).status === 0
let server: Server
let endpoint: string

beforeAll(async () => {
  server = await startServer()
  endpoint = server.endpoints[0] ?? ''
})
afterAll(() => server.stop())

/** Returns the output of a command that must succeed. */
async function run(line: string, endpoints = endpoint, stdin = ''): Promise<string> {
  const { code, stdout, stderr } = await runInProcess(
    [...line.split(' '), `--endpoints=${endpoints}`],
    stdin,
  )
  expect(code, stderr).toBe(0)
  return String(stdout)
}

interface Running {
  readonly child: ChildProcess
  readonly output: () => string
  readonly exitCode: Promise<unknown>
}

function start([program = '', ...args]: readonly string[], endpoints = endpoint): Running {
  const child = spawn(program, args, { env: cleanEnvironment({ ETCDCTL_ENDPOINTS: endpoints }) })
  onTestFinished(() => void child.kill('SIGKILL'))
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text))
  return { child, output: () => output, exitCode: once(child, 'close').then(([code]) => code) }
}

async function untilQueued(name: string, count: number): Promise<void> {
  await expect.poll(() => run(`get ${name}/ --prefix --count-only`)).toBe(`${count}\n`)
}

describe.skipIf(isMissing(etcdctl))(suiteName('beside etcdctl', etcdctl), () => {
  test('lock waits for etcdctl and makes it wait, even when a waiter leaves', async () => {
    const theirLock = [programOf(etcdctl).path, 'lock', 'shared']
    const queue: Running[] = []
    for (const words of [
      theirLock,
      [...QUORATE, 'lock', 'shared'],
      [...QUORATE, 'lock', 'shared'],
      theirLock,
    ]) {
      queue.push(start(words))
      await untilQueued('shared', queue.length)
    }
    const [first, leaver, second, third] = queue as [Running, Running, Running, Running]
    leaver.child.kill('SIGINT')
    expect(await leaver.exitCode).toBe(1)
    await untilQueued('shared', 3)
    expect(second.output()).toBe('')
    first.child.kill('SIGINT')
    await expect.poll(second.output).toMatch(/^shared\/\w+\n\n$/)
    expect(third.output()).toBe('')
    second.child.kill('SIGINT')
    expect(await second.exitCode).toBe(0)
    await expect.poll(third.output).toMatch(/^shared\//)
  })
})

test("lock exits with the program's code, and releases the lock", async () => {
  const words = ['lock', 'job', '--', 'sh', '-c', 'exit 7']
  expect(await start([...QUORATE, ...words]).exitCode).toBe(7)
  expect(await run('get job/ --prefix')).toBe('')
})

test('lock fails when its lease is revoked', async () => {
  const holder = start([...QUORATE, 'lock', 'mutex', '--ttl', '3600'])
  await expect.poll(holder.output).toMatch(/^mutex\/\w+\n/)
  await run(`lease revoke ${/\/(\w+)/.exec(holder.output())?.[1]}`)
  expect(await holder.exitCode).toBe(1)
  expect(holder.output()).toContain('Error: lost mutex: its lease has expired or was revoked')
})

test('lock fails when its key is deleted', async () => {
  const holder = start([...QUORATE, 'lock', 'deleted', '--ttl', '3600'])
  await expect.poll(holder.output).toMatch(/^deleted\/\w+\n/)
  await run('del deleted/ --prefix')
  expect(await holder.exitCode).toBe(1)
  expect(holder.output()).toContain('Error: lost deleted: its key was deleted')
})

test('elect -l prints each new leader and each new proposal', async () => {
  const observer = start([...QUORATE, 'elect', 'chair', '-l'])
  let expected = ''
  for (const [line, printed] of [
    ['put chair/a one', 'chair/a\none\n'],
    ['put chair/b two', ''],
    ['put chair/a again', 'chair/a\nagain\n'],
    ['del chair/a', 'chair/b\ntwo\n'],
    ['del chair/b', ''],
    ['put chair/c three', 'chair/c\nthree\n'],
  ] as const) {
    await run(line)
    await expect.poll(observer.output).toBe((expected += printed))
  }
})

test('move-leader finds the leader among the endpoints, and fails without it', async () => {
  const cluster = await startCluster(3)
  onTestFinished(() => cluster.stop())
  const all = cluster.members.flatMap(({ endpoints }) => endpoints).join()
  const rows = (await run('status', all)).split('\n').map((line) => line.split(', '))
  const [, leader] = rows.find((row) => row[8] === 'true') ?? []
  const [url = '', follower = ''] = rows.find((row) => row[8] === 'false') ?? []
  const refused = await runInProcess(['move-leader', follower, '--endpoints', url])
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('not the leader') })
  expect(await run(`move-leader ${follower}`, all)).toBe(
    `Leadership transferred from ${leader} to ${follower}\n`,
  )
  await expect.poll(async () => (await run('status', url)).split(', ')[8]).toBe('true')
})

test('make-mirror copies several pages, and then puts and deletions', async () => {
  const destination = await startServer()
  onTestFinished(() => destination.stop())
  const [there = ''] = destination.endpoints
  for (let batch = 0; batch < 11; batch++) {
    const puts = Array.from({ length: 100 }, (_, index) => `put from/${batch}-${index} v\n`)
    await run('txn', endpoint, `\n${puts.join('')}\n\n`)
  }
  start([...QUORATE, 'make-mirror', there, '--prefix=from/', '--dest-prefix=to/'])
  await expect.poll(() => run('get to/ --prefix --count-only', there)).toBe('1100\n')
  for (const line of ['del from/ --prefix', 'put other x', 'put from/new 1']) await run(line)
  await expect.poll(() => run('get a --from-key', there)).toBe('to/new\n1\n')
})

test.skipIf(!hasScript)('a typed password is not echoed, and its token logs in', async () => {
  // Passwords are hashed in a worker thread, which only the built server has.
  const folder = mkdtempSync(join(tmpdir(), 'commands-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const there = `http://127.0.0.1:${await freePort()}`
  const urls = [`--listen-client-urls=${there}`, `--advertise-client-urls=${there}`]
  const peer = `--listen-peer-urls=http://127.0.0.1:${await freePort()}`
  start([...QUORATE, ...urls, peer, `--data-dir=${folder}/data`, '--bcrypt-cost=4'])
  await expect.poll(() => run('get a', there)).toBe('')
  const line = [...QUORATE, 'user', 'add', 'root'].map((word) => `'${word}'`).join(' ')
  const terminal = start(['script', '-qec', `TERM=xterm ${line}`, '/dev/null'], there)
  await expect.poll(terminal.output).toContain('Password of root: ')
  terminal.child.stdin?.write('s3crex\x7ft\r')
  await expect.poll(terminal.output).toContain('confirmation: ')
  terminal.child.stdin?.write('s3cret\r')
  expect(await terminal.exitCode).toBe(0)
  expect(terminal.output()).not.toContain('s3c')
  await run('auth enable', there)
  const body = JSON.stringify({ name: 'root', password: 's3cret' })
  const response = await fetch(`${there}/v3/auth/authenticate`, { method: 'POST', body })
  const { token } = (await response.json()) as { token: string }
  expect(await run(`user list --auth-jwt-token=${token}`, there)).toBe('root\n')
})

test('a flag conflicts with its variable, except in put, get, del and our own commands', async () => {
  const env = { ETCDCTL_ENDPOINTS: '127.0.0.1:1' }
  expect(await runInProcess(['lease', 'list', '--endpoints', endpoint], '', env)).toMatchObject({
    code: 2,
    stderr: 'error: both --endpoints and ETCDCTL_ENDPOINTS are set; remove one of them\n',
  })
  for (const words of [['health'], ['put', 'both', '1'], ['get', 'both'], ['del', 'both']]) {
    expect((await runInProcess([...words, '--endpoints', endpoint], '', env)).code).toBe(0)
  }
})

test('txn compares the lease of a key', async () => {
  const [, id] = (await run('lease grant 600')).split(' ')
  await run(`put leased 1 --lease ${id}`)
  expect(await run('txn', endpoint, `lease("leased") = "${id}"\n\n\n\n`)).toBe('SUCCESS\n')
  expect(await run('txn', endpoint, 'lease("leased") = "0"\n\n\n\n')).toBe('FAILURE\n')
})

test('a paced load writes as many keys as its rate and duration allow', async () => {
  const times = { dialTimeoutMs: PATIENCE_MS, callTimeoutMs: PATIENCE_MS }
  const options = { ...OFFLINE, ...times, endpoints: [endpoint] }
  const load = { clients: 3, perSecond: 100, count: 21, keyBytes: 32, valueBytes: 8 }
  const result = await runLoad(options, keyFromText('load/'), load, new Promise(() => undefined))
  expect(result.latencies).toHaveLength(21)
  expect(result.seconds).toBeGreaterThan(0.19)
  expect(await run('get load/ --prefix --count-only')).toBe('21\n')
})

test('check perf passes a fast run, and names each fault of a slow one', () => {
  expect(perfVerdict({ latencies: [0.01, 0.03], errors: new Map(), seconds: 1 }, 2)).toEqual([
    'PASS: Throughput is 3 writes/s',
    'PASS: Slowest request took 0.030000s',
    'PASS: Stddev is 0.010000s',
    'PASS',
  ])
  expect(
    perfVerdict({ latencies: [0.2, 0.6], errors: new Map([['x', 4]]), seconds: 2 }, 2),
  ).toEqual([
    'FAIL: too many errors',
    'FAIL: ERROR(x) -> 4',
    'FAIL: Throughput too low: 2 writes/s',
    'Slowest request took too long: 0.600000s',
    'Stddev too high: 0.200000s',
    'FAIL',
  ])
})

test('SRV discovery returns plain endpoints only if they are allowed', async () => {
  const lookUp = async (name: string) => {
    const port = { '_etcd-client-ssl-a._tcp.x': 1, '_etcd-client-a._tcp.x': 2 }[name]
    if (port === undefined) throw new Error('ENOTFOUND')
    return [{ name: 'h.x', port, priority: 0, weight: 0 }]
  }
  expect(await discoverEndpoints('x', 'a', true, lookUp)).toEqual(['https://h.x:1', 'http://h.x:2'])
  expect(await discoverEndpoints('x', 'a', false, lookUp)).toEqual(['https://h.x:1'])
  await expect(discoverEndpoints('x', '', true, lookUp)).rejects.toThrow('found no SRV records')
})

test('any bytes survive quoting and unquoting', () => {
  fc.assert(
    fc.property(fc.uint8Array(), fc.string({ unit: 'binary' }), (bytes, text) => {
      const mixed = Buffer.concat([bytes, Buffer.from(text), bytes])
      expect(bytesOfText(unquote(quote(textOfBytes(mixed))))).toEqual(mixed)
    }),
  )
})

test('sizes and durations are written as Go writes them', () => {
  expect([0, 999, 1000, 9960, 20_480, 21_460, 2 ** 31].map(sizeText).join()).toBe(
    '0 B,999 B,1.0 kB,10 kB,20 kB,22 kB,2.1 GB',
  )
  expect([0.8125, 21.5, 1500, 62_500].map(durationText).join()).toBe('812.5µs,21.5ms,1.5s,1m2.5s')
})

test('the help and the manual page list every command', async () => {
  const help = commandList()
  expect(shownIn(COMMANDS).filter(([name]) => !help.includes(`  ${name} `))).toEqual([])
  const manual = String((await runInProcess(['manual'])).stdout).replaceAll('\\-', '-')
  expect(allCommands().filter(([name]) => !manual.includes(`quorate ${name}`))).toEqual([])
})

test.skipIf(!hasScript)(
  '--help fits all commands on a terminal, and lists the flags in a pipe',
  () => {
    const help = [...QUORATE, '--help'].map((word) => `"${word}"`).join(' ')
    const onTerminal = (line: string) =>
      String(spawnSync('script', ['-qec', line, '/dev/null']).stdout)
    const screen = onTerminal(help)
    const lines = screen.split('\r\n')
    expect(lines.length).toBeLessThanOrEqual(24)
    expect(lines.filter((line) => line.length > 80)).toEqual([])
    expect(screen.split(/[\s,]+/)).toEqual(
      expect.arrayContaining(shownIn(COMMANDS).map(([name]) => name)),
    )
    expect(screen).toContain('quorate --help | less')
    expect(onTerminal(`${help} | cat`)).toMatch(/Write a key.*--listen-metrics-urls/s)
  },
)
