/** `quorate service` keeps programs in DNS while they run and pass their health check. */

import { Resolver } from 'node:dns/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { open, operator } from '../../client/library/support.ts'
import { PATIENT_FLAGS } from '../../support/patience.ts'
import type { Child } from '../../support/processes/child-process.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { TcpRelay } from '../../support/processes/tcp-relay.ts'
import { TestBed, type RunningServer } from '../../support/processes/test-bed.ts'
import { until } from '../../support/until.ts'

/** A server whose health response the test can change. */
const PROGRAM = `
  let status = 200
  require('node:http').createServer((request, response) => {
    if (request.url !== '/') status = Number(request.url.slice(1))
    response.writeHead(status).end()
  }).listen(process.argv[1], '127.0.0.1')
  process.on('SIGTERM', () => process.exit(7))`

const bed = new TestBed()
const resolver = new Resolver({ timeout: 5000 })
let server: RunningServer
beforeAll(async () => {
  const dns = await freePort()
  server = await bed.startQuorate({ args: [`--listen-dns-urls=dns://127.0.0.1:${dns}`] })
  resolver.setServers([`127.0.0.1:${dns}`])
})
afterAll(() => bed.cleanUp())

function service(...words: string[]): Child {
  return bed.spawnQuorate(['service', '--endpoints', server.endpoint, ...words])
}

async function ports(name: string): Promise<number[]> {
  const found = await resolver.resolveSrv(`${name}.skydns.local`).catch(() => [])
  return found.map(({ port }) => port).toSorted((a, b) => a - b)
}

async function untilListed(name: string, expected: readonly number[]): Promise<void> {
  await until(`${name} is listed at ${expected.join()}`, async () => {
    return String(await ports(name)) === String(expected)
  })
}

describe('quorate service', () => {
  test('run lists a program while it is healthy', async () => {
    const port = await freePort()
    const url = `http://127.0.0.1:${port}/`
    const words = ['--name', 'web', '--port', String(port), '--check', url, '--interval', '50ms']
    const runner = bed.spawnQuorate([
      ...['service', 'run', '--endpoints', server.endpoint, ...words],
      ...['--', process.execPath, '-e', PROGRAM, String(port)],
    ])
    await untilListed('web', [port])
    await fetch(`${url}503`)
    await untilListed('web', [])
    const failing = service('list', 'web')
    await failing.waitForExit()
    expect(failing.stdout.toString()).toBe('')
    expect(failing.stderr).toMatch(
      /^web\/\S+ \S+ {2}critical since [-\d]+ [:\d]+: HTTP status 503$/m,
    )
    await fetch(`${url}200`)
    await untilListed('web', [port])
    const listing = service('list', 'web')
    await listing.waitForExit()
    expect(listing.stdout.toString()).toMatch(
      new RegExp(`^web/\\S+-${port} 127.0.0.1:${port}  passing since .*: HTTP status 200\\n$`),
    )
    runner.signal('SIGTERM')
    expect((await runner.waitForExit()).code).toBe(7)
    expect(await ports('web')).toEqual([])
  })

  test('the registration of a killed command expires with its lease, and a watch reports that', async () => {
    const watching = service('watch', 'db')
    const command = service(...['register', '--name=db', '--port=1', '--id=one', '--ttl=2s'])
    await untilListed('db', [1])
    await watching.waitForOutput(/^\+ db\/one 127.0.0.1:1$/m)
    await command.kill9()
    await watching.waitForOutput(/^- db\/one 127.0.0.1:1$/m)
    expect(await ports('db')).toEqual([])
  })

  test.each([
    [[], 1],
    [['--host=127.0.0.1'], 0],
  ])('with %j, the command warns %i times of a loopback address', async (flags, count) => {
    const command = service('register', '--name=local', '--id=a', '--port=1', ...flags)
    await command.waitForOutput(/is listed/)
    await command.stop()
    const warning =
      'quorate: local/a uses the address 127.0.0.1, which other machines cannot reach; pass --host\n'
    expect(command.stderr.split(warning)).toHaveLength(count + 1)
  })

  test('refuses an empty check command, which would always pass', async () => {
    const command = service('register', '--name=unset', '--port=1', '--check-command=')
    await command.waitForOutput(/--check-command is empty/)
  })

  test('list and watch filter by tags and metadata, and print them as text', async () => {
    const db = await open({ endpoints: server.endpoint, namespace: '/skydns/local/skydns/tags/' })
    await db.put('odd', '{"host":"h","port":2,"tags":7,"meta":["v"]}')
    await db.put('big', JSON.stringify({ host: 'h', port: 3, tags: ['eu', 'x'.repeat(100_000)] }))
    const flags = ['--name=tags', '--host=h', '--port=1', '--tag=eu']
    service('register', ...flags, '--id=a', '--tag=\x1b[2J\n', '--meta=v=2', '--meta=w=')
    const line = 'tags/a h:1 [eu, <U+001B>[2J<U+000A>] {v=2, w=}\n'
    const watching = service('watch', 'tags', '--meta=v=2')
    await watching.waitForOutput(/tags\/a/)
    const passesOnce = `--check-command=mkdir ${bed.temporaryDirectory()}/checked`
    service('register', ...flags, '--id=ill', passesOnce, '--interval=200ms')
    await db.put('b', '{"host":"h","port":4,"meta":{"v":"1"}}')
    await db.put('b', '{"host":"h","port":4,"meta":{"v":"2"}}')
    await watching.waitForOutput(/tags\/b.*2/)
    expect(String(watching.stdout)).toBe(`+ ${line}+ tags/b h:4 {v=2}\n`)
    await untilListed('tags', [1, 2, 3, 4])
    await until('the failure is stored', async () => {
      const response = await fetch(`${server.clientUrl}/services?name=tags`)
      return (await response.text()).includes('critical')
    })
    const [tagged, other] = [service('list', '--tag=eu'), service('list', '--meta=v=2')]
    await Promise.all([tagged.waitForExit(), other.waitForExit()])
    expect(String(tagged.stdout)).toBe(line)
    expect(tagged.stderr).toMatch(/^tags\/ill h:1 \[eu\] {2}critical since/)
    expect(other.stderr).toBe('')
  })

  test('run forwards other signals, and the program stays listed until one ends it', async () => {
    const signals = ['SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGALRM'] as const
    const code = `
      for (const name of process.argv.slice(1)) process.once(name, () => console.log('got', name))
      setInterval(process.kill, 1000, process.ppid, 0) // Throws once the command is gone.
      console.log('ready')`
    const program = [process.execPath, '-e', code, ...signals]
    const runner = service('run', '--name=reloads', '--port=1', '--', ...program)
    await runner.waitForOutput(/ready/)
    await untilListed('reloads', [1])
    for (const signal of signals) {
      runner.signal(signal)
      await runner.waitForOutput(new RegExp(`got ${signal}`))
      expect(await ports('reloads')).toEqual([1])
    }
    runner.signal('SIGHUP')
    expect((await runner.waitForExit()).code).toBe(129)
    await untilListed('reloads', [])
  })

  test('watch prints the difference after a compaction has overtaken it', async () => {
    const endpoints = server.endpoint
    using relay = await TcpRelay.start(server.clientUrl)
    const db = await open({ endpoints, namespace: '/skydns/local/skydns/quiet/' })
    for (const id of ['a', 'b']) await db.put(id, '{"host":"h"}')
    const watching = bed.spawnQuorate([
      'service',
      'watch',
      'quiet',
      '--endpoints',
      relay.address,
      ...PATIENT_FLAGS,
    ])
    await watching.waitForOutput(/quiet\/b/)
    relay.cut()
    await db.delete('a')
    await operator({ endpoints }).kv.compact(await db.put('c', '{"host":"h"}'))
    relay.heal()
    await watching.waitForOutput(/quiet\/c/)
    expect(String(watching.stdout)).toBe('+ quiet/a h\n+ quiet/b h\n- quiet/a h\n+ quiet/c h\n')
  })

  test('a program runs even while no server is reachable', async () => {
    const words = [
      'service',
      'run',
      '--name=a',
      '--port=1',
      `--endpoints=127.0.0.1:${await freePort()}`,
    ]
    const code = `process.stdin.once('data', () => process.exit(3))`
    const runner = bed.spawnQuorate([...words, '--', process.execPath, '-e', code], {
      stdin: '',
      holdsStdin: true,
    })
    await runner.waitForOutput(/a\/\S+ has a problem: no server answers/)
    runner.write('end\n')
    expect((await runner.waitForExit()).code).toBe(3)
  })
})
