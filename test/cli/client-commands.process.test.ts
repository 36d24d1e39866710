/** The client commands, run in this process against an in-memory server. */

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http2'
import { createServer as createHttpsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { Readable } from 'node:stream'
import { Command } from 'commander'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { counted } from '../../src/base/amounts.ts'
import { startCluster, startServer, type Server } from '../../src/embed.ts'
import { allCommands } from '../../src/cli/command-table.ts'
import { inFlags, runCommand } from '../../src/cli/commands.ts'
import { parseFlags } from '../../src/cli/syntax/flag-forms.ts'
import { CertificateFolder, signedBy } from '../support/certificates.ts'
import { freePort } from '../support/processes/free-port.ts'
import { until } from '../support/until.ts'
import { mustSucceed } from '../support/success.ts'

interface Ended {
  readonly code: number | undefined
  readonly stdout: string
  readonly stderr: string
}

let server: Server
let endpoint: string

beforeAll(async () => {
  server = await startServer()
  endpoint = server.endpoints[0] ?? ''
})
afterAll(() => server.stop())

/** Collects the writes to one of the process's streams until the test ends. */
function captured(stream: NodeJS.WriteStream): Buffer[] {
  const chunks: Buffer[] = []
  const spy = vi.spyOn(stream, 'write').mockImplementation((chunk) => {
    chunks.push(Buffer.from(chunk))
    return true
  })
  onTestFinished(() => spy.mockRestore())
  return chunks
}

async function run(...words: string[]): Promise<Ended> {
  const [stdout, stderr] = [captured(process.stdout), captured(process.stderr)]
  const code = await runCommand(words)
  return { code, stdout: textOf(stdout), stderr: textOf(stderr) }
}

function textOf(chunks: readonly Buffer[]): string {
  return Buffer.concat(chunks).toString()
}

/** Runs a command against the shared server. */
function ask(...words: string[]): Promise<Ended> {
  return run(...words, '--endpoints', endpoint)
}

function ok(stdout: string): Ended {
  return { code: 0, stdout, stderr: '' }
}

describe('help', () => {
  test.each([
    ...allCommands().map(([name]) => name),
    ...['run', 'register', 'list', 'watch'].map((one) => `service ${one}`),
  ])('%s --help fits a terminal of 80 columns', async (name) => {
    const { code, stdout } = await run(...name.split(' '), '--help')
    expect(code).toBe(0)
    expect(stdout).toContain(`quorate ${name}`)
    expect(stdout.split('\n').filter((line) => line.length > 80)).toEqual([])
  })

  test('reports an unknown command with the nearest name or a hint', async () => {
    for (const [word, hint] of [
      ['putt', 'did you mean put?'],
      ['serve', '"quorate" alone starts the server'],
      ['3000', 'did you mean --port 3000?'],
      ['xyzzy', 'see --help'],
    ] as const) {
      const stderr = `there is no command ${word}; ${hint}\n`
      expect(await run(word, 'list')).toEqual({ code: 2, stdout: '', stderr })
    }
    expect(await run('--name', 'put')).toMatchObject({ code: undefined, stderr: '' })
  })

  test('snapshot restore rejects a folder', async () => {
    expect(await run('snapshot', 'restore', tmpdir())).toMatchObject({
      code: 1,
      stderr: `cannot restore ${tmpdir()}: it is a folder; name a file in it\n`,
    })
  })

  test('"help" as the first word means --help', () => {
    expect(inFlags(['help', 'get'])).toEqual(['get', '--help'])
    expect(inFlags(['put', 'help', 'version'])).toEqual(['put', 'help', 'version'])
    expect(inFlags([])).toEqual([])
  })
})

describe('key commands', () => {
  test('get finds a key after put, and not after del', async () => {
    expect(await ask('put', 'hello', 'world')).toEqual(ok('OK\n'))
    expect(await ask('get', 'hello')).toEqual(ok('hello\nworld\n'))
    expect(await ask('del', 'hello')).toEqual(ok('1\n'))
    expect(await ask('get', 'hello')).toEqual(ok(''))
  })

  test('put reads a value from standard input, and accepts one that starts with a dash', async () => {
    const stdin = vi.spyOn(process, 'stdin', 'get')
    onTestFinished(() => stdin.mockRestore())
    stdin.mockReturnValue(Readable.from([Buffer.from('from '), Buffer.from('a file')]) as never)
    expect(await ask('put', 'piped')).toEqual(ok('OK\n'))
    expect(await ask('get', 'piped', '--print-value-only')).toEqual(ok('from a file\n'))
    await mustSucceed(run('put', '--endpoints', endpoint, '--', 'dash', '-1'))
    expect((await ask('get', 'dash')).stdout).toBe('dash\n-1\n')
  })

  test('a watch prints past and new events until a permanent error', async () => {
    const own = await startServer()
    const [address = ''] = own.endpoints
    await mustSucceed(run('put', 'watched', 'old', '--endpoints', address))
    const stdout = captured(process.stdout)
    const stderr = captured(process.stderr)
    const words = ['watch', 'watch', '--prefix', '--rev', '1', '--prev-kv', '--endpoints', address]
    const watching = runCommand(words)
    await until('the old event', () => textOf(stdout).includes('old') || undefined)
    await runCommand(['put', 'watched', 'new', '--endpoints', address])
    await runCommand(['del', 'watched', '--endpoints', address])
    await until('the deletion', () => textOf(stdout).includes('DELETE') || undefined)
    await own.stop()
    const stranger = createServer((_request, response) => response.writeHead(404).end())
    onTestFinished(() => void stranger.close())
    stranger.listen(Number(new URL(address).port), '127.0.0.1')
    expect(await watching).toBe(1)
    const lines = textOf(stdout).replaceAll(/^(OK|1)\n/gm, '')
    expect(lines).toBe(
      'PUT\nwatched\nold\nPUT\nwatched\nold\nwatched\nnew\nDELETE\nwatched\nnew\nwatched\n\n',
    )
    expect(textOf(stderr)).toMatch(/^quorate: .+; reconnecting\nError: .+ not an etcd server\n$/)
  })

  test('a watch from compacted history says so', async () => {
    const own = await startServer({ autoCompactionRetention: '10m' })
    onTestFinished(() => own.stop())
    const [address = ''] = own.endpoints
    for (const value of ['1', '2', '3'])
      await mustSucceed(run('put', 'a', value, '--endpoints', address))
    await own.advance(30 * 60_000)
    const { code, stderr } = await run('watch', 'a', '--rev', '2', '--endpoints', address)
    expect({ code, stderr }).toEqual({
      code: 1,
      stderr: expect.stringMatching(/cancelled: the history before revision \d is compacted\n$/),
    })
  })
})

describe('connection flags', () => {
  test('flags may come before the command or from the environment', async () => {
    await mustSucceed(ask('put', 'where', 'here'))
    expect(await run(`--endpoints=${endpoint}`, '-w', 'json', 'get', 'where')).toMatchObject({
      stdout: expect.stringMatching(/^\{"header":\{.*"value":"aGVyZQ=="\}\],"count":1\}\n$/),
    })
    vi.stubEnv('ETCDCTL_ENDPOINTS', `127.0.0.1:1, ${endpoint}`)
    vi.stubEnv('ETCDCTL_USER', '')
    expect((await run('get', 'where')).stdout).toBe('where\nhere\n')
  })

  test('--user works while authentication is off', async () => {
    expect((await ask('get', 'a', '--user', 'root:secret')).code).toBe(0)
  })

  test('suggests --user when a login is required', async () => {
    const own = await startServer()
    onTestFinished(() => own.stop())
    const [address = ''] = own.endpoints
    const root = { name: 'root', user: 'root', role: 'root', options: { no_password: true } }
    for (const call of ['user/add', 'role/add', 'user/grant', 'enable']) {
      const response = await fetch(`${address}/v3/auth/${call}`, {
        method: 'POST',
        body: JSON.stringify(root),
      })
      expect(await response.json()).toHaveProperty('header')
    }
    expect(await run('put', 'a', 'b', '--endpoints', address)).toEqual({
      code: 1,
      stdout: '',
      stderr: 'Error: etcdserver: user name is empty: log in with --user name:password\n',
    })
    const { stderr } = await run('status', '--endpoints', address)
    expect(stderr).toContain('user name is empty: log in with --user name:password')
  })

  test('reports a refused connection with the address and the flag', async () => {
    const address = `127.0.0.1:${await freePort()}`
    const { code, stderr } = await run('get', 'a', '--endpoints', address)
    expect(code).toBe(1)
    expect(stderr).toContain(`--endpoints (connect ECONNREFUSED ${address})`)
  })

  test.each(['unix', 'unixs'])('connects to a socket by %s://', async (scheme) => {
    const files = new CertificateFolder()
    onTestFinished(() => files.remove())
    const url = `${scheme}://${files.path}/socket`
    const { certFile, keyFile } = files
    const secure = scheme === 'unixs' ? { certFile, keyFile } : {}
    const own = await startServer({ listenClientUrls: url, advertiseClientUrls: url, ...secure })
    onTestFinished(() => own.stop())
    const there = ['--endpoints', url, ...(scheme === 'unixs' ? ['--cacert', files.caFile] : [])]
    expect(await run('put', 'a', '1', ...there)).toEqual(ok('OK\n'))
    expect((await run('health', ...there)).stdout).toMatch(/socket is healthy/)
  })

  test("prints the server's own error text", async () => {
    const { code, stderr } = await ask('get', 'a', '--rev', '1000')
    expect({ code, stderr }).toEqual({
      code: 1,
      stderr: 'Error: etcdserver: mvcc: required revision is a future revision\n',
    })
  })

  test.each([
    [['get']],
    [['get', 'a', '--no-such-flag']],
    [['get', 'a', '--limit', 'many']],
    [['get', 'a', '--prefix', '--from-key']],
    [['get', 'a', '--cert', 'a.pem']],
  ])('%j exits with code 2 and a message', async (words) => {
    const { code, stdout, stderr } = await ask(...words)
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' })
    expect(stderr).toMatch(/^error: .+\n/i)
  })

  test('connects over TLS, and explains each wrong TLS setup', async () => {
    const files = new CertificateFolder()
    onTestFinished(() => files.remove())
    const clientCert = files.write('client.pem', files.client.cert)
    const clientKey = files.write('client-key.pem', files.client.key)
    const secure = await startServer({
      certFile: files.certFile,
      keyFile: files.keyFile,
      trustedCaFile: files.caFile,
      clientCertAuth: true,
    })
    onTestFinished(() => secure.stop())
    const [url = ''] = secure.endpoints
    const identity = ['--cert', clientCert, '--key', clientKey]
    const trusting = ['--cacert', files.caFile, ...identity, '--endpoints', url]
    expect(await run('put', 'a', '1', ...trusting)).toEqual(ok('OK\n'))
    expect((await run('health', ...trusting)).code).toBe(0)
    const untrusting = await run('get', 'a', ...identity, '--endpoints', url)
    expect(untrusting).toMatchObject({ code: 1, stderr: expect.stringMatching(/with --cacert/) })
    const unknown = ['--cacert', files.caFile, '--endpoints', url]
    for (const command of [['get', 'a'], ['health']]) {
      const { code, stdout, stderr } = await run(...command, ...unknown)
      expect(code).toBe(1)
      expect(stdout + stderr).toContain('it wants a certificate; name one with --cert and --key')
    }
    const unencrypted = await run('get', 'a', '--endpoints', endpoint.replace('http:', 'https:'))
    expect(unencrypted.stderr).toContain('it does not speak TLS; try http://')
    const [cert, key] = [files.certFile, files.keyFile].map((path) => readFileSync(path))
    const starting = createHttpsServer({ cert, key }).listen(await freePort(), '127.0.0.1')
    onTestFinished(() => void starting.close())
    await once(starting, 'listening')
    const early = `https://127.0.0.1:${(starting.address() as AddressInfo).port}`
    const refused = await run('get', 'a', '--cacert', files.caFile, '--endpoints', early)
    expect(refused.stderr).toContain('like a member that is still starting')
    const plain = await run('get', 'a', '--endpoints', url.replace('https://', ''))
    expect(plain).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/https:\/\/.* port for members/),
    })
    const probe = await run('health', '--endpoints', url.replace('https://', ''))
    expect(probe.stdout).toContain('does it want https:// and --cacert')
    const missing = await run('get', 'a', '--cacert', 'nowhere.pem')
    expect(missing).toMatchObject({ code: 2, stderr: expect.stringMatching(/read nowhere\.pem/) })
  })

  test("lists the certificate's hosts when the endpoint is not among them", async () => {
    const files = new CertificateFolder()
    onTestFinished(() => files.remove())
    const { cert, key } = signedBy(files.authority, 'elsewhere', ['db.example', '10.0.0.1'])
    const secure = await startServer({
      certFile: files.write('elsewhere.pem', cert),
      keyFile: files.write('elsewhere-key.pem', key),
    })
    onTestFinished(() => secure.stop())
    const { stderr } = await run(
      'get',
      'a',
      '--cacert',
      files.caFile,
      '--endpoints',
      secure.endpoints[0] ?? '',
    )
    expect(stderr).toContain(
      '(its certificate is not for 127.0.0.1; call the server db.example or 10.0.0.1)',
    )
  })
})

describe('forms of flags', () => {
  test('a command is found after its own flags, and never in the value of a shared one', async () => {
    await mustSucceed(ask('put', 'put', 'found'))
    const words = [
      '--user',
      'del',
      '--password',
      'put',
      '--prefix',
      '--print-value-only',
      'get',
      'put',
    ]
    expect(await ask(...words)).toEqual(ok('found\n'))
    expect(await run('--pre-vote', 'true')).toMatchObject({ code: undefined })
  })

  test('words after -- and values of flags stay as they are', async () => {
    await mustSucceed(
      run('put', '--endpoints', endpoint, '--user', '--prev-kv=x:y', '--', '-w=a', '--prev-kv=1'),
    )
    const read = await run('get', '--endpoints', endpoint, '-w', 'SIMPLE', '--', '-w=a')
    expect(read).toEqual(ok('-w=a\n--prev-kv=1\n'))
  })

  test('short switches may be grouped, and may have a value', () => {
    const command = new Command()
      .option('-i, --interactive', '', true)
      .option('-x, --hex')
      .option('-w, --write-out <form>')
    parseFlags(command, ['-xw=json', '-i=false'])
    expect(command.opts()).toEqual({ interactive: false, hex: true, writeOut: 'json' })
  })

  test.each(['28h', '1000h', '2562047h'])('a timeout of %s waits for the answer', async (time) => {
    const timeouts = ['--command-timeout', time, '--dial-timeout', time]
    expect(await ask('put', 'a', 'b', ...timeouts)).toEqual(ok('OK\n'))
    expect(await ask('health', ...timeouts)).toMatchObject({ code: 0 })
  })

  test('restore accepts the same forms', async () => {
    const words = ['--skip-hash-check=true', '--bump-revision=1_000', '--mark-compacted=T']
    expect((await run(...words, 'snapshot', 'restore', tmpdir())).stderr).toContain(
      'it is a folder',
    )
  })

  test.each([
    [['get', 'a', '--prefix=yes'], 'invalid value "yes" for --prefix: expected true or false'],
    [['get', 'a', '--limit=1\r'], "'1<U+000D>' is invalid"],
    [['get', 'a', '--endpoints=a:1,b\u200b:2'], 'an invisible character, <U+200B>'],
    [['get', 'a', '--endpoints', 'a:1,', 'b:2'], 'the list of --endpoints has a space'],
    [['--endpoints=a:1,', 'b:2', 'get', 'a'], 'the list of --endpoints has a space'],
  ])('%j is rejected with a message that shows the mistake', async (words, part) => {
    expect(await run(...words)).toMatchObject({ code: 2, stderr: expect.stringContaining(part) })
  })

  test('one key is counted in the singular', () => {
    expect([0, 1, 2].map((count) => counted(count, 'key'))).toEqual(['0 keys', '1 key', '2 keys'])
  })
})

describe('health and status', () => {
  test('health reports each server, and exits with 1 if one is unhealthy', async () => {
    const gone = `127.0.0.1:${await freePort()}`
    expect(await ask('health')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/ is healthy: took /),
    })
    const both = await run('health', '--endpoints', `${endpoint},${gone}`)
    expect(both.code).toBe(1)
    expect(both.stdout).toMatch(/ is healthy: .*\n.* is unhealthy: connect ECONNREFUSED .*\n$/)
  })

  test('health reports an alarm as unhealthy', async () => {
    const alone = await startServer({ quotaBackendBytes: 20_000 })
    onTestFinished(() => alone.stop())
    const [address = ''] = alone.endpoints
    expect(await run('put', 'big', 'x'.repeat(30_000), '--endpoints', address)).toMatchObject({
      code: 1,
    })
    const { stderr } = await run('put', 'big', 'x'.repeat(30_000), '--endpoints', address)
    expect(stderr).toContain('space exceeded: compact the history')
    const { code, stdout } = await run('health', '--endpoints', address)
    expect({ code, stdout }).toEqual({
      code: 1,
      stdout: `${address} is unhealthy: ALARM NOSPACE\n`,
    })
  })

  test('a timeout without a majority suggests the health command', async () => {
    const cluster = await startCluster(3)
    onTestFinished(() => cluster.stop())
    const [alive, ...others] = cluster.members
    for (const other of others) await other.kill()
    const there = ['--endpoints', alive?.endpoints[0] ?? '', '--command-timeout', '300ms']
    const { stderr } = await run('get', 'a', ...there)
    expect(stderr).toMatch(/deadline exceeded: check "quorate health --cluster"/)
    const { stdout } = await run('health', '--cluster', ...there)
    expect(stdout.match(/is unhealthy/g)).toHaveLength(3)
  })

  test('status prints a line, a table or JSON', async () => {
    const line = await ask('status', '--cluster')
    expect(line.stdout).toMatch(
      /^http\S+, [0-9a-f]+, 3\.\d+\.\d+, 3\.7\.0, \d\S* k?B, .*, true, false, \d/,
    )
    const { stdout } = await ask('status', '-w', 'table')
    expect(
      new Set(
        stdout
          .trimEnd()
          .split('\n')
          .map((row) => row.length),
      ).size,
    ).toBe(1)
    const [{ Status }] = JSON.parse((await ask('status', '-w', 'json')).stdout)
    expect(Status).toMatchObject({ raftTerm: expect.any(Number), version: expect.any(String) })
  })
})
