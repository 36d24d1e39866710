/**
 * A disabled instance leaves every list of healthy instances, and stays out until it is enabled.
 */

import { Resolver } from 'node:dns/promises'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import {
  disableService,
  enableService,
  registerService,
  watchService,
} from '../../../src/client.ts'
import { Rotation } from '../../../src/discovery/client/rotation.ts'
import type { ServiceListing } from '../../../src/discovery/service-listing.ts'
import { runInProcess } from '../../cli/in-process.ts'
import { codeOf, open, operator, ttl } from '../../client/library/support.ts'
import { PATIENCE_MS, PATIENT_FLAGS } from '../../support/patience.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { TestBed, type RunningServer } from '../../support/processes/test-bed.ts'

const bed = new TestBed()
const resolver = new Resolver({ timeout: 5000 })
let server: RunningServer
let cluster: { endpoints: string; timeoutMs: number }
beforeAll(async () => {
  const dns = await freePort()
  server = await bed.startQuorate({
    args: [`--listen-dns-urls=dns://127.0.0.1:${dns}`, '--datacenter=dc1'],
  })
  cluster = { endpoints: server.endpoint, timeoutMs: PATIENCE_MS }
  resolver.setServers([`127.0.0.1:${dns}`])
})
afterAll(() => bed.cleanUp())

async function quorate(...words: string[]) {
  const ended = await runInProcess([...words, '--endpoints', server.endpoint, ...PATIENT_FLAGS])
  return { ...ended, stdout: String(ended.stdout) }
}

async function ok(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await quorate(...words)
  expect(code, stderr).toBe(0)
  return stdout
}

function fileOf(name: string, text: string): string {
  const path = join(bed.temporaryDirectory(), name)
  writeFileSync(path, text)
  return path
}

const folderOf = (name: string): string => `/skydns/local/skydns/${name}/`

/** The instance's id is its port. */
async function register(name: string, port: number, more = {}) {
  const instance = { name, id: String(port), host: '10.0.0.1', port, ttl }
  const registered = await registerService({ ...cluster, ...instance, ...more })
  onTestFinished(() => registered.close())
  return registered
}

/**
 * Its first check passes, because a program gets some seconds to start before it counts as failing.
 */
async function registerFailing(name: string, port: number): Promise<{ isWell: boolean }> {
  const health = { isWell: true }
  const check = (): void => {
    if (!health.isWell) throw new Error('ill')
  }
  await register(name, port, { check, checkInterval: 20 })
  health.isWell = false
  await expect.poll(async () => portsOf((await get(`?name=${name}`)).failing)).toEqual([port])
  return health
}

async function get<Body = ServiceListing>(path: string): Promise<Body> {
  return (await (await fetch(`${server.clientUrl}/services${path}`)).json()) as Body
}

const portsOf = (all: readonly { port: number }[]): number[] =>
  all.map(({ port }) => port).toSorted((a, b) => a - b)

async function expectEverywhere(name: string, ports: number[]): Promise<void> {
  const targets = await get<{ targets: string[] }[]>(`/prometheus?name=${name}&passing`)
  const listed = await quorate('service', 'list', name, '-w', 'json')
  const watch = watchService({ ...cluster, name })
  const found = {
    dns: portsOf(await resolver.resolveSrv(`${name}.skydns.local`).catch(() => [])),
    http: portsOf((await get(`?name=${name}`)).instances),
    prometheus: targets.map((one) => Number(one.targets[0]?.split(':')[1])),
    list: portsOf(JSON.parse(listed.stdout) as { port: number }[]),
    node: portsOf((await watch.next()).value ?? []),
  }
  await watch.return()
  expect(found).toEqual({ dns: ports, http: ports, prometheus: ports, list: ports, node: ports })
}

describe('a disabled instance', () => {
  test('leaves every reader, outlasts its restart, and returns when it is enabled', async () => {
    const first = await register('web', 1)
    await register('web', 2)
    await expectEverywhere('web', [1, 2])
    const disabled = await quorate('service', 'disable', 'web/1', '--reason', 'a\nleak')
    expect(disabled).toEqual({ code: 0, stdout: 'web/1 is disabled\n', stderr: '' })
    await expectEverywhere('web', [2])
    expect((await quorate('service', 'disable', 'web/1')).code, 'keeps the reason').toBe(0)
    const { stdout, stderr } = await quorate('service', 'list', 'web')
    expect(stdout).toBe('web/2 10.0.0.1:2\n')
    expect(stderr).toMatch(/^web\/1 10.0.0.1:1 {2}disabled by \S+ since [-\d]+ [:\d]+: a leak\n$/)
    expect(await get('?name=web&passing')).not.toHaveProperty('disabled')
    expect(await get('/prometheus?name=web')).toMatchObject([
      { targets: ['10.0.0.1:2'] },
      { targets: ['10.0.0.1:1'], labels: { __meta_quorate_disabled: 'true' } },
    ])

    await first.close()
    const flags = ['--name=web', '--id=1', '--port=1', '--host=10.0.0.1', `--ttl=${ttl}`]
    const again = bed.spawnQuorate([
      'service',
      'register',
      '--endpoints',
      server.endpoint,
      ...flags,
    ])
    await again.waitForOutput(/web\/1 is disabled, so clients do not find it/)
    await expectEverywhere('web', [2])

    expect((await quorate('service', 'enable', 'web/1')).stdout).toBe('web/1 is enabled\n')
    await expectEverywhere('web', [1, 2])
    expect((await quorate('service', 'enable', 'web/1')).stdout).toBe('web/1 was not disabled\n')
    expect(Object.keys(await get('?name=web'))).toEqual(['revision', 'instances', 'failing'])
  })

  test('wakes running watches and a long poll', async () => {
    for (const port of [1, 2]) await register('db', port)
    const command = bed.spawnQuorate(['service', 'watch', 'db', '--endpoints', server.endpoint])
    await command.waitForOutput(/db\/2/)
    const watch = watchService({ ...cluster, name: 'db' })
    await watch.next()
    const poll = get(`?name=db&revision=${(await get('?name=db')).revision}&wait=10m`)
    const one = { ...cluster, name: 'db', id: '1' }
    await disableService(one)
    expect(portsOf((await poll).instances)).toEqual([2])
    expect(portsOf((await watch.next()).value ?? [])).toEqual([2])
    await disableService({ ...one, reason: 'a new reason is no change' })
    expect(await enableService(one)).toBe(true)
    expect(portsOf((await watch.next()).value ?? [])).toEqual([1, 2])
    await watch.return()
    await expect
      .poll(() => String(command.stdout).replaceAll(/ 10\S+\n/g, ','))
      .toBe('+ db/1,+ db/2,- db/1,+ db/1,')
  })

  test('stays out while its check fails and passes, and shows the result', async () => {
    const health = await registerFailing('checked', 1)
    await disableService({ ...cluster, name: 'checked', id: '1', reason: 'why' })
    expect(await get('?name=checked')).toMatchObject({
      failing: [],
      disabled: [{ port: 1, check: { output: 'ill' }, disabled: { reason: 'why' } }],
    })
    expect(await get('/prometheus?name=checked')).toEqual([])
    health.isWell = true
    await expect
      .poll(async () => (await get('?name=checked')).disabled?.[0]?.check?.status)
      .toBe('passing')
    await expectEverywhere('checked', [])
  })

  test('stays visible after it is gone, until its mark is removed', async () => {
    expect(await quorate('service', 'disable', 'next/a.b')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('next/a.b is not registered') as string,
    })
    await quorate('service', 'disable', 'next/a.b', '--force')
    const canary = await register('next', 1, { id: 'a.b' })
    await expectEverywhere('next', [])
    await canary.close()
    const { stderr } = await quorate('service', 'list', 'next')
    expect(stderr).toMatch(/^next\/a-b \(not registered\) {2}disabled by /)
    expect((await quorate('service', 'enable', 'next/a-b')).code).toBe(0)
    expect((await quorate('service', 'list', 'next')).stderr).toBe('')
    expect((await quorate('service', 'enable', 'next/a-b')).code).toBe(1)
  })

  test.each(['192.0.2.9:80', '192.0.2.9', 'Node-A', 'Büro'])(
    'stays out when a program later writes its own entry under the id %s',
    async (id) => {
      const name = `own${id.length}`
      const disabledIds = async () => (await get(`?name=${name}`)).disabled?.map((one) => one.id)
      await register(name, 2)
      await ok('service', 'disable', `${name}/${id}`, '--force')
      expect(await disabledIds()).toHaveLength(1)
      await ok('put', folderOf(name) + id, '{"host":"192.0.2.9","port":1}')
      await expectEverywhere(name, [2])
      expect(await disabledIds()).toEqual([id.toLowerCase()])
      await ok('service', 'enable', `${name}/${id}`)
      expect((await resolver.resolve4(`${name}.skydns.local`)).toSorted()).toEqual([
        '10.0.0.1',
        '192.0.2.9',
      ])
      expect(await ok('get', folderOf(name), '--prefix', '--keys-only')).not.toContain('.disabled')
    },
  )

  test('returns when it is enabled under its original id, after it has registered', async () => {
    await ok('service', 'disable', 'late/192.0.2.9:80', '--force')
    await register('late', 1, { id: '192.0.2.9:80' })
    await expectEverywhere('late', [])
    expect((await get('?name=late')).disabled).toMatchObject([{ port: 1 }])
    await ok('service', 'enable', 'late/192.0.2.9:80')
    await expectEverywhere('late', [1])
    expect((await get('?name=late')).disabled).toBeUndefined()
  })

  test('leaves another instance in rotation whose id has the same DNS label', async () => {
    await register('alike', 1, { id: 'a-b' })
    await ok('put', `${folderOf('alike')}a.b`, '{"host":"192.0.2.9","port":2}')
    await ok('service', 'disable', 'alike/a.b')
    await expectEverywhere('alike', [1])
    await ok('service', 'disable', 'alike/a-b', '--force')
    expect((await get('?name=alike')).disabled).toHaveLength(2)
    await ok('service', 'enable', 'alike/a-b')
    await expectEverywhere('alike', [1])
  })

  test('may have a key that another program wrote, or be in a namespace', async () => {
    const options = { ...cluster, namespace: 'stage/', name: 'raw' }
    const db = await open({ ...cluster, namespace: 'stage//skydns/local/skydns/raw/' })
    await db.put('Büro:80', '{"host":"h","port":1}')
    await db.put('b', '{"host":"h","port":2}')
    await disableService({ ...options, id: 'büro:80' })
    const watch = watchService(options)
    expect(portsOf((await watch.next()).value ?? [])).toEqual([2])
    await watch.return()
  })
})

describe('disable --for', () => {
  test('enables the instance again when the time is up', async () => {
    for (const port of [1, 2]) await register('brief', port)
    expect(await ok('service', 'disable', 'brief/1', '--for=1h')).toMatch(/is disabled until \d/)
    expect((await quorate('service', 'list', 'brief')).stderr).toMatch(/ since .* until \d/)
    await expectEverywhere('brief', [2])
    await disableService({ ...cluster, name: 'brief', id: '1', forMs: 1 })
    await expect.poll(async () => (await get('?name=brief')).disabled).toBeUndefined()
    await expectEverywhere('brief', [1, 2])
  })

  test('gives way to a later disable without an end, which keeps the reason', async () => {
    const one = { ...cluster, name: 'longer', id: '1', force: true }
    await disableService({ ...one, forMs: 3_600_000, reason: 'why' })
    await disableService(one)
    const mark = await (await open(cluster)).get(`${folderOf('longer')}1.disabled`)
    expect(mark).not.toHaveProperty('lease')
    expect(Object.keys(JSON.parse(mark!.value) as object)).toEqual(['by', 'reason', 'since'])
    expect(mark?.value).toContain('why')
  })
})

describe('a mark is not data', () => {
  test('export, diff, apply and revert leave it alone, as 0.11.0 stored it too', async () => {
    const folder = folderOf('fixed')
    const db = await open({ ...cluster, namespace: folder })
    await register('fixed', 1)
    await db.put('2', '{"host":"10.0.0.1","port":2}')
    const { revision } = await db.put('3', '{"host":"10.0.0.1","port":3}')
    await ok('service', 'disable', 'fixed/1')
    await db.put('2.disabled', '{"by":"ops","reason":"","since":"2026-01-31T12:00:00.000Z"}')
    const exported = await ok('export', folder)
    expect(exported).not.toContain('disabled')
    const file = fileOf('dns.yaml', exported)
    await ok('diff', folder, file)
    await ok('apply', folder, file, '--prune', '--yes')
    await ok('revert', folder, '--prefix', `--rev=${revision}`, '--yes')
    await expectEverywhere('fixed', [3])

    const old = fileOf('old.yaml', `${exported}3.disabled: '{}'\n`)
    expect(await quorate('apply', folder, old, '--yes')).toMatchObject({
      code: 3,
      stdout: expect.stringContaining('from "service disable"') as string,
    })
    await expectEverywhere('fixed', [3])
  })

  test('a key with the same ending in another folder is data', async () => {
    await ok('put', '/config/skydns/cache.disabled', 'true')
    expect(await ok('export', '/config/')).toContain('cache.disabled')
  })

  test('neither a schema nor a full quota refuses it, and it takes no instance’s place', async () => {
    const folder = folderOf('strict')
    const properties = { host: { format: 'ipv4' }, port: {} }
    const schema = { type: 'object', required: ['host'], properties, additionalProperties: false }
    await ok('schema', 'set', `${folder}**`, fileOf('schema.json', JSON.stringify(schema)))
    await ok('quota', 'set', folder, '--keys=2')
    const first = await register('strict', 1)
    await register('strict', 2)
    await ok('service', 'disable', 'strict/1')
    await expectEverywhere('strict', [2])
    await first.close()
    await register('strict', 1)
    expect((await get('?name=strict')).disabled).toMatchObject([{ port: 1 }])
    const third = await quorate('put', `${folder}3`, '{"host":"10.0.0.1"}')
    expect(third.stderr).toContain('would exceed its quota of 2 keys')
    await ok('service', 'enable', 'strict/1')
    await expectEverywhere('strict', [1, 2])
    await ok('quota', 'set', folder, '--bytes=1')
    await expect
      .poll(async () => (await quorate('put', `${folder}2`, '{"host":"10.0.0.1"}')).code)
      .toBe(1)
    await ok('service', 'disable', 'strict/1')
  })

  test('only 1,000 marks outlive their instances, and a busy service loses its oldest', async () => {
    const options = { ...cluster, namespace: 'churn/', force: true }
    const db = await open({ ...cluster, namespace: `churn/${folderOf('').slice(0, -1)}` })
    await db.put('pods/live', '{"host":"h"}')
    for (const key of ['db/repair', 'pods/live', 'pods/oldest'])
      await db.put(`${key}.disabled`, '{}')
    await Promise.all(Array.from({ length: 997 }, (_, i) => db.put(`pods/${i}.disabled`, '{}')))
    await disableService({ ...options, name: 'pods', id: 'last-to-fit' })
    expect(await db.get('pods/oldest.disabled')).toBeDefined()
    await disableService({ ...options, name: 'pods', id: 'one-more' })
    expect(await db.get('pods/oldest.disabled')).toBeUndefined()
    expect((await db.list('')).count).toBe(1002)
  })
})

test('disable refuses a name that stands for keys elsewhere, even with --force', async () => {
  const position = { sections: [{ to: 'quorate/services/dc2/' }] }
  await ok('put', 'quorate/import/dc2', JSON.stringify(position))
  for (const [name, problem] of [
    ['web.dc2', 'is in the data center dc2'],
    ['web.dc1', 'includes this data center'],
    ['web.skydns.local', 'includes the zone'],
  ]) {
    const { code, stderr } = await quorate('service', 'disable', `${name}/one`, '--force')
    expect([code, stderr]).toEqual([1, expect.stringContaining(`${name}/one ${problem}`)])
  }
  await ok('service', 'disable', 'api.eu/one', '--force')
  await register('local.dc2', 1)
  await ok('service', 'disable', 'local.dc2/1', '--force')
})

describe('the last healthy instance', () => {
  test('needs --force to be disabled', async () => {
    await register('last', 1)
    await registerFailing('last', 2)
    await register('below.last', 3)
    const warning = 'last/1 is the last healthy instance of last'
    const refused = await quorate('service', 'disable', 'last/1')
    expect(refused.code).toBe(1)
    expect(refused.stderr).toContain(`${warning}; to disable it anyway, pass --force`)
    expect(await codeOf(disableService({ ...cluster, name: 'last', id: '1' }))).toBe('ERR_REFUSED')
    await expectEverywhere('last', [1, 3])
    const forced = await quorate('service', 'disable', 'last/1', '--force')
    expect(forced).toMatchObject({ code: 0, stderr: `quorate: warning: ${warning}\n` })
    await expectEverywhere('last', [3])
  })

  test('stays when two callers disable the last two at once', async () => {
    for (const port of [1, 2]) await register('pair', port)
    const { kv, lease } = operator(cluster)
    const overtaken: typeof kv = {
      ...kv,
      txn: async (request) => {
        await disableService({ ...cluster, name: 'pair', id: '2' })
        return kv.txn(request)
      },
    }
    const rotation = new Rotation(
      { kv: overtaken, lease },
      { service: 'pair', id: '1', zone: 'skydns.local' },
    )
    const disabling = {
      by: '',
      reason: '',
      isForced: false,
      forceHint: '',
      isOwnDatacenter: async () => false,
    }
    await expect(rotation.disable(disabling)).rejects.toThrow('the last healthy instance')
    await expectEverywhere('pair', [1])
  })
})

test('write access to a service’s folder is what disabling needs, and the mark names the user', async () => {
  for (const name of ['own', 'other']) await register(name, 1)
  for (const line of [
    'user add root:pw',
    'user grant-role root root',
    'user add team:pw',
    'role add team',
    'role grant-permission team readwrite /skydns/local/skydns/own/ --prefix',
    'role grant-permission team read /skydns/local/skydns/other/ --prefix',
    'user grant-role team team',
    'auth enable',
  ]) {
    expect((await quorate(...line.split(' '))).code, line).toBe(0)
  }
  onTestFinished(async () => void (await quorate('auth', 'disable', '--user=root:pw')))
  const team = { ...cluster, user: { name: 'team', password: 'pw' }, id: '1', force: true }
  expect(await codeOf(disableService({ ...team, name: 'other' }))).toBe('ERR_DENIED')
  await disableService({ ...team, name: 'own' })
  const { stderr } = await quorate('service', 'list', 'own', '--user=team:pw')
  expect(stderr).toContain('disabled by team since')
})
