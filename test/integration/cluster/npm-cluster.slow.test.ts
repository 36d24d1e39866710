/** `npm run cluster`: three members with one log stream, all stopped by one signal. */

import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import { Child } from '../../support/processes/child-process.ts'
import { CLUSTER_STEPS, freeFirstPort } from '../../support/processes/free-port.ts'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import { TestBed } from '../../support/processes/test-bed.ts'

const SCRIPT = fileURLToPath(new URL('../../../scripts/cluster.mjs', import.meta.url))

const bed = new TestBed()
afterAll(() => bed.cleanUp())

function startCluster(...args: string[]): Child {
  return bed.track(
    new Child(process.execPath, [SCRIPT, ...args], { cwd: bed.temporaryDirectory() }),
  )
}

describe('npm run cluster', () => {
  it('starts a cluster of three members, and stops them all', async () => {
    const port = await freeFirstPort()
    const folder = bed.temporaryDirectory()
    const other = await freeFirstPort()
    const child = startCluster(
      ...['--port', String(port), `--data-dir=${folder}`, '--max-txn-ops=2'],
      ...['--listen-dns-urls', `dns://127.0.0.1:${other}`],
      `--listen-metrics-urls=http://127.0.0.1:${other + 1}`,
    )
    try {
      await child.waitForOutput(/all members are ready/)
      const endpoints = CLUSTER_STEPS.map((step) => `127.0.0.1:${port + step}`)
      const urls = endpoints.map((endpoint) => `http://${endpoint}`)
      expect(child.output).toContain(`quorate --endpoints ${urls.join(',')} `)
      expect((await fetch(`http://127.0.0.1:${other + 30_001}/health`)).status).toBe(200)
      for (const endpoint of endpoints) {
        const client = new GrpcClient(endpoint)
        const { members } = await client.ok('Cluster.MemberList', {})
        expect((members as { name: string }[]).map(({ name }) => name).toSorted()).toEqual([
          'n1',
          'n2',
          'n3',
        ])
        const op = { request_range: { key: Buffer.from('a') } }
        const txn = await client.call('KV.Txn', { success: [op, op, op] })
        expect(txn).toMatchObject({ code: 3 })
        client.close()
      }
    } finally {
      child.signal('SIGINT')
    }
    expect((await child.waitForExit()).code).toBe(0)
    const lines = child.output.trimEnd().split('\n')
    expect(lines.filter((line) => !/^(n[123] \||quorate:) /.test(line))).toEqual([])
    expect(lines.filter((line) => line.includes('server stopped'))).toHaveLength(3)
    for (const name of ['n1', 'n2', 'n3']) {
      expect(existsSync(join(folder, `${name}.etcd`))).toBe(true)
    }
  })

  it('creates certificates with --tls, and explains how to use them', async () => {
    const port = await freeFirstPort()
    const folder = join(bed.temporaryDirectory(), "it's here")
    const child = startCluster('--tls', '--port', String(port), `--data-dir=${folder}`)
    try {
      // By then it has queried each member over TLS.
      await child.waitForOutput(/all members are ready/)
    } finally {
      child.signal('SIGINT')
    }
    expect((await child.waitForExit()).code).toBe(0)
    const [, line = ''] = /try: npx (quorate .*)/.exec(child.output) ?? []
    expect(line).toContain(`--endpoints https://127.0.0.1:${port},https://`)
    const shell = [
      '-c',
      `set -- ${line}; shift 3; for file in "$4" "$6" "$2"; do cat "$file"; done`,
    ]
    const text = execFileSync('sh', shell, { encoding: 'utf8' })
    expect(text.match(/BEGIN [A-Z ]+/g)).toEqual([
      'BEGIN CERTIFICATE',
      'BEGIN PRIVATE KEY',
      'BEGIN CERTIFICATE',
    ])
  })

  it('starts with and without --tls in one folder, each time with its own data', async () => {
    const port = await freeFirstPort()
    for (const [first, second] of [
      [[], ['--tls']],
      [['--tls'], []],
    ] as const) {
      const folder = bed.temporaryDirectory()
      for (const flags of [first, second]) {
        const child = startCluster(...flags, `--port=${port}`, `--data-dir=${folder}`)
        try {
          await child.waitForOutput(/all members are ready/)
        } finally {
          await child.stop()
        }
        expect(child.output.includes('keeps its data in n*-http')).toBe(flags === second)
      }
    }
  })

  it.each([
    ['hello', 'another program uses it'],
    [
      '{"etcdserver":"3.7.0"}',
      'Quorate or etcd already serves there; stop it first, with Ctrl-C if it is npm start',
    ],
  ])('says in one sentence that a port is taken by a server of %s', async (body, problem) => {
    const port = await freeFirstPort()
    const taken = createServer((_request, response) => response.end(body))
    await new Promise<void>((resolve) => taken.listen(port + 20_001, '127.0.0.1', resolve))
    const child = startCluster(`--port=${port}`)
    const { code } = await child.waitForExit()
    await new Promise((resolve) => taken.close(resolve))
    expect(code).toBe(1)
    expect(child.output).toBe(
      `quorate: n2 needs port ${port + 20_001}, but ${problem}; see --port\n`,
    )
  })

  it.each([
    [['--port', '70000'], /--port is the first client port/],
    [['--name=x'], /--name is set for each member by itself/],
    [['--listen-dns-urls=dns://127.0.0.1:40000'], /port 40000 is too high/],
    [['--port'], /--port needs a value/],
  ])('%j is refused', async (args, message) => {
    const child = startCluster(...args)
    expect((await child.waitForExit()).code).toBe(1)
    expect(child.output).toMatch(message)
  })

  it('exits with the members’ exit code when none of them can start', async () => {
    const child = startCluster(`--port=${await freeFirstPort()}`, '--no-such-flag')
    expect((await child.waitForExit()).code).toBe(2)
    expect(child.output).toMatch(/^n1 \| unknown flag --no-such-flag/m)
    expect(child.output).toMatch(/^quorate: n3 ended with exit code 2$/m)
  })
})
