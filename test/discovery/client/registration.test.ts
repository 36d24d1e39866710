import fc from 'fast-check'
import { deepStrictEqual } from 'node:assert'
import { expect, test } from 'vitest'
import type { Key } from '../../../src/base/key.ts'
import { isMarkKey, markKeyOf } from '../../../src/base/mark-keys.ts'
import { Registration } from '../../../src/discovery/client/registration.ts'
import { checkKeyOf } from '../../../src/discovery/service-keys.ts'
import { FATES, ModelCluster, type Permissions } from './model-cluster.ts'

const TTL = 6
const [A, B] = ['/skydns/web/a', '/skydns/web/b'] as [Key, Key]
const checkOf = (key: Key): Key => checkKeyOf(key) as Key

/** A process, which the cluster knows by its port. */
function start(cluster: ModelCluster, key: Key, port: number, may?: Permissions) {
  const state = { key, port, isAlive: true, isHealthy: false, isListed: false, problem: '' }
  const registration = new Registration(
    cluster.client(port, may),
    { key, fields: async () => ({ host: 'h', port }) },
    TTL,
    { onListed: (is) => (state.isListed = is), onProblem: (text) => (state.problem = text) },
    { clock: cluster.clock },
  )
  return Object.assign(state, {
    check(isHealthy: boolean): Promise<void> {
      state.isHealthy = isHealthy
      const status = isHealthy ? 'passing' : 'critical'
      return registration.follow({ status, output: '', since: String(cluster.clock.nowMs()) })
    },
    close(): Promise<void> {
      state.isAlive = false
      return registration.close()
    },
  })
}

function stored(cluster: ModelCluster, key: Key): object | undefined {
  const value = cluster.keys.get(key)?.value
  return value && JSON.parse(String(value))
}

/** Returns the entry with a new weight. */
function edited(cluster: ModelCluster, key: Key): Buffer {
  return Buffer.from(JSON.stringify({ ...stored(cluster, key), weight: 5 }))
}

type Program = ReturnType<typeof start>

const STEPS = {
  pass: (_, one) => void one.check(true),
  fail: (_, one) => void one.check(false),
  close: (_, one) => void one.close(),
  cutOff: (cluster, { port }) => void cluster.cutOff.add(port),
  reconnect: (cluster) => cluster.cutOff.clear(),
  deleteEntry: (cluster, { key }) => cluster.set(key, undefined),
  deleteCheck: (cluster, { key }) => cluster.set(checkOf(key), undefined),
  editEntry(cluster, { key }) {
    if (cluster.keys.has(key)) cluster.set(key, edited(cluster, key), cluster.keys.get(key)?.lease)
  },
  disable: (cluster, { key }) => cluster.set(markKeyOf(key), Buffer.from('{}')),
  enable: (cluster, { key }) => cluster.set(markKeyOf(key), undefined),
  revoke: (cluster, { key }) => cluster.revoke(cluster.keys.get(key)?.lease ?? -1n),
  landOldest: (cluster) => cluster.delayed.shift()?.(),
  landNewest: (cluster) => cluster.delayed.pop()?.(),
} satisfies Record<string, (cluster: ModelCluster, program: Program) => void>

const step = fc.record({
  name: fc.oneof(
    fc.constantFrom('pass', 'fail'),
    fc.constantFrom(...(Object.keys(STEPS) as (keyof typeof STEPS)[])),
  ),
  port: fc.nat(3),
  // Most calls succeed, or few rounds would get as far as their write.
  fates: fc.array(fc.oneof(fc.constant('ok'), fc.constantFrom(...FATES)), { maxLength: 6 }),
  seconds: fc.constantFrom(0, 1, 2, TTL),
})

test('lists exactly the healthy instances once the faults end, and then makes no calls', async () => {
  const steps = fc.array(step, { maxLength: 25 })
  const property = fc.asyncProperty(steps, fc.nat(7), async (history, killed) => {
    const cluster = new ModelCluster()
    const programs = [A, A, A, B].map((key, port) => start(cluster, key, port))
    for (const one of programs) await one.check(false)
    for (const { name, port, fates, seconds } of history) {
      cluster.fates = [...fates]
      STEPS[name](cluster, programs[port]!)
      await cluster.pass(seconds)
    }
    cluster.fates = []
    cluster.cutOff.clear()
    cluster.cutOff.add(killed)
    void programs[killed]?.close()
    await cluster.pass(2)
    for (const land of cluster.delayed) land()
    await cluster.pass(2 * TTL)

    for (const key of [A, B]) {
      const alive = programs.filter((one) => one.key === key && one.isAlive)
      const healthy = alive.filter((one) => one.isHealthy)
      const listed = healthy.find(({ port }) => port === cluster.ownerOf(key))
      expect(listed !== undefined).toBe(healthy.length > 0)
      expect([stored(cluster, key)]).toMatchObject([listed && { host: 'h', port: listed.port }])
      const isHidden = 'HOST' in (stored(cluster, key) ?? {})
      expect(isHidden).toBe(listed !== undefined && cluster.keys.has(markKeyOf(key)))
      expect(alive.filter((one) => one.isListed)).toEqual(listed ? [listed] : [])
      const result = listed
        ? { port: listed.port, check: { status: 'passing' } }
        : alive[0] && { check: { status: 'critical' } }
      expect([stored(cluster, checkOf(key))]).toMatchObject([result])
    }
    expect(cluster.wronglyDeleted).toEqual([])
    const { calls } = cluster
    await cluster.pass(TTL)
    expect(cluster.calls).toBe(calls)
    await Promise.all(programs.map((one) => one.close()))
    expect([...cluster.keys.keys()].filter((key) => !isMarkKey(key))).toEqual([])
  })
  await fc.assert(property)
})

test('a new process takes the entry at once, and the old one reports that', async () => {
  const cluster = new ModelCluster()
  const old = start(cluster, A, 1)
  await old.check(true)
  await start(cluster, A, 2).check(true)
  expect(cluster.ownerOf(A)).toBe(2)
  await cluster.pass(TTL)
  expect(old.problem).toContain('another process has registered the same id')
})

test.each<[string, Permissions]>([
  ['only write', (access) => access === 'write'],
  ['only write entries', (access, key) => access === 'write' && key === A],
  ['not use check results', (_, key) => key === A],
  ['not read check results', (access, key) => access === 'write' || key === A],
  ['not write check results', (access, key) => access === 'read' || key === A],
])('a user who may %s lists and removes only its own entry', async (_, may) => {
  const cluster = new ModelCluster()
  const one = start(cluster, A, 1, may)
  for (const isHealthy of [true, false, true]) {
    await one.check(isHealthy)
    expect(cluster.keys.has(A)).toBe(isHealthy)
    expect(cluster.keys.has(checkOf(A))).toBe(may('write', checkOf(A)))
  }
  await start(cluster, A, 2, may).check(true)
  await one.check(false)
  expect([cluster.ownerOf(A), one.problem]).toEqual([2, ''])
})

test.each([
  ['keeps an edit that has its lease', true, { weight: 5 }],
  ['undoes an edit that has removed its lease', false, {}],
])('a registration %s', async (_, keepsLease, fields) => {
  const cluster = new ModelCluster()
  const one = start(cluster, A, 1)
  await one.check(true)
  cluster.set(A, edited(cluster, A), keepsLease ? cluster.keys.get(A)?.lease : 0n)
  await cluster.pass(TTL)
  await one.check(true)
  expect([cluster.ownerOf(A), stored(cluster, A)]).toEqual([1, { host: 'h', port: 1, ...fields }])
  cluster.set(A, undefined)
  await cluster.pass(TTL)
  expect(stored(cluster, A)).toEqual({ host: 'h', port: 1 })
})

test('two registrations of one id stop writing, whatever each may read and write', async () => {
  const permissions = Array.from({ length: 16 }, (_, bits): Permissions => {
    return (access, key) => ((bits >> ((key === A ? 0 : 2) + (access === 'read' ? 0 : 1))) & 1) > 0
  })
  for (const [i, first] of permissions.entries()) {
    for (const [j, second] of permissions.entries()) {
      for (const isHealthy of [true, false]) {
        const cluster = new ModelCluster()
        const programs = [start(cluster, A, 1, first), start(cluster, A, 2, second)] as const
        await programs[0].check(true)
        await programs[1].check(true)
        await programs[0].check(isHealthy)
        await cluster.pass(2)
        const keys = new Map(cluster.keys)
        await cluster.pass(TTL)
        deepStrictEqual(cluster.keys, keys, `permissions ${i} and ${j}`)
        await Promise.all(programs.map((one) => one.close()))
      }
    }
  }
})

test('a denied registration names the key that it must write', async () => {
  const one = start(new ModelCluster(), A, 1, (access) => access === 'read')
  await one.check(true)
  expect(one.problem).toBe(`this needs write on the key ${A}: etcdserver: permission denied`)
})

test('a user who may not read undoes a write whose response was lost', async () => {
  const cluster = new ModelCluster()
  const one = start(cluster, A, 1, (access) => access === 'write')
  cluster.fates = ['ok', 'ok', 'ok', 'ok', 'unanswered']
  await one.check(true)
  expect([cluster.keys.has(A), one.isListed]).toEqual([true, false])
  await one.check(false)
  expect(cluster.keys.has(A)).toBe(false)
})

test('removes a failing instance although the cluster has no room for its check result', async () => {
  const cluster = new ModelCluster()
  const one = start(cluster, A, 1)
  await one.check(true)
  cluster.isFull = true
  await one.check(false)
  expect([cluster.keys.has(A), one.isListed]).toEqual([false, false])
  expect(one.problem).toContain('database space exceeded')
})
