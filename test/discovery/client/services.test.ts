/** Registers and watches services through the package's API. */

import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import {
  registerService,
  startCluster,
  startServer,
  watchService,
  type RegisteredService,
  type Server,
  type ServiceInstance,
} from '../../../src/embed.ts'
import { open, ttl } from '../../client/library/support.ts'
import { until } from '../../support/until.ts'

let server: Server
beforeAll(async () => {
  server = await startServer()
})
afterAll(() => server.stop())

/** Yields the listed ports after each change. */
async function* portsOf(
  name: string,
  { endpoints }: Pick<Server, 'endpoints'> = server,
): AsyncGenerator<readonly number[]> {
  for await (const found of watchService({ endpoints, name })) {
    yield found.map(({ port }: ServiceInstance) => port).toSorted((a, b) => a - b)
  }
}

test('a watcher sees every instance that is added or removed', async () => {
  const { endpoints } = server
  const ports = portsOf('web')
  expect((await ports.next()).value).toEqual([])
  const one = await registerService({ endpoints, name: 'web', port: 1, weight: 5 })
  expect((await ports.next()).value).toEqual([1])
  {
    await using _two = await registerService({ endpoints, name: 'web', port: 2 })
    expect((await ports.next()).value).toEqual([1, 2])
  }
  expect((await ports.next()).value).toEqual([1])
  await one.close()
  expect((await ports.next()).value).toEqual([])
  await ports.return(undefined)
})

test('a watcher with a filter gets a list only when its instances change', async () => {
  const options = { endpoints: server.endpoints, name: 'tagged', tags: ['a'], meta: { v: '2' } }
  const lists = watchService(options)
  expect((await lists.next()).value).toEqual([])
  await using _untagged = await registerService({ ...options, port: 1, tags: [] })
  await using _older = await registerService({ ...options, port: 2, meta: { v: '1' } })
  await using _wanted = await registerService({ ...options, port: 3, tags: ['b', 'a'] })
  expect((await lists.next()).value).toMatchObject([
    { port: 3, tags: ['b', 'a'], meta: { v: '2' } },
  ])
  await lists.return()
  const tags = ['x'.repeat(4000)]
  await expect(registerService({ ...options, port: 4, tags })).rejects.toThrow('the limit is 3072')
})

test('refuses a host that DNS cannot answer with', async () => {
  const options = { endpoints: server.endpoints, name: 'hosts', port: 1 }
  await expect(registerService({ ...options, host: '10.0.0.5:80' })).rejects.toThrow(
    '"10.0.0.5:80" is not an address or a host name',
  )
  await (await registerService({ ...options, host: '10.0.0.5' })).close()
})

test('an instance is listed while its check passes', async () => {
  const ports = portsOf('checked')
  await ports.next()
  let isWell = true
  const check = (): void => {
    if (!isWell) throw new Error('not well')
  }
  const options = { endpoints: server.endpoints, name: 'checked', port: 1 }
  await using _service = await registerService({ ...options, check, checkInterval: 10 })
  expect((await ports.next()).value).toEqual([1])
  isWell = false
  expect((await ports.next()).value).toEqual([])
  isWell = true
  expect((await ports.next()).value).toEqual([1])
  await ports.return(undefined)
})

test.each([
  [{ checkInterval: 2000 }, 10_000],
  [{ checkInterval: 16_000 }, 16_000],
  [{ checkInterval: 16_000, checkTimeout: 800 }, 800],
])('with %j, a check function fails after %i ms', async (timing, ms) => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  onTestFinished(() => void vi.useRealTimers())
  const options = { endpoints: server.endpoints, name: 'slow', host: 'h', port: 1, ...timing }
  const onFirstResult = vi.fn((service: RegisteredService) => service.close())
  const closed = registerService({ ...options, check: () => new Promise(() => {}) }).then(
    onFirstResult,
  )
  await vi.advanceTimersByTimeAsync(ms - 1)
  expect(onFirstResult).not.toHaveBeenCalled()
  await vi.advanceTimersByTimeAsync(1)
  expect(onFirstResult).toHaveBeenCalled()
  await closed
})

test('refuses a check timeout that no check could meet', async () => {
  const options = { endpoints: server.endpoints, name: 'slow', port: 1, checkTimeout: 0 }
  await expect(registerService(options)).rejects.toThrow('checkTimeout must be an integer from 1')
})

test('warns of a loopback address, unless the caller has chosen it', async () => {
  const onProblem = vi.fn()
  const options = { endpoints: server.endpoints, name: 'local', id: 'a', port: 1 }
  await (await registerService({ ...options, onProblem, host: '127.0.0.1' })).close()
  expect(onProblem).not.toHaveBeenCalled()
  await (await registerService({ ...options, onProblem })).close()
  const warning =
    'local/a uses the address 127.0.0.1, which other machines cannot reach; set the option "host"'
  expect(onProblem.mock.calls).toEqual([[warning]])
  using emitWarning = vi.spyOn(process, 'emitWarning').mockReturnValue()
  await (await registerService(options)).close()
  expect(emitWarning).toHaveBeenCalledWith(warning)
})

test('warns of a refused registration, even without onProblem', async () => {
  const db = await open({ endpoints: server.endpoints })
  await db.put('quorate/quotas//skydns/local/skydns/full/', '{"keys":0}')
  const emitWarning = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => emitWarning.mockRestore())
  const options = { endpoints: server.endpoints, name: 'full', id: 'a', host: 'h', port: 1 }
  await using _ = await registerService(options)
  await expect.poll(() => emitWarning.mock.calls[0]?.[0]).toMatch(/full\/a has a problem: .*quota/)
})

test('a watcher does not repeat its list after reconnecting', async () => {
  await using cluster = await startCluster(1)
  const { endpoints } = cluster
  const ports = portsOf('web', cluster)
  await ports.next()
  const check = (): void => undefined
  await using _later = await registerService({ endpoints, name: 'web', id: 'z', port: 1, check })
  expect((await ports.next()).value).toEqual([1])
  await using _first = await registerService({ endpoints, name: 'web', id: 'a', port: 2, check })
  expect((await ports.next()).value).toEqual([1, 2])
  const leader = await cluster.leader()
  await leader.kill()
  await leader.restart()
  let isTold = false
  const news = ports.next().finally(() => (isTold = true))
  await until('it watches again', async () => {
    const page = await fetch(`${endpoints[0]}/metrics`)
    // Each registration watches its entry, its check result and its mark.
    return isTold || /^etcd_debugging_mvcc_watcher_total 7$/m.test(await page.text())
  })
  await using _new = await registerService({ endpoints, name: 'web', port: 3 })
  expect((await news).value).toEqual([1, 2, 3])
  await ports.return(undefined)
})

test('an instance registers again after the server loses its data', async () => {
  const options = { endpoints: server.endpoints, name: 'again', port: 1, ttl: 2 }
  await using _service = await registerService(options)
  await server.clear()
  await until('it is listed again', async () => {
    const ports = portsOf('again')
    const { value } = await ports.next()
    await ports.return(undefined)
    return String(value) === '1'
  })
})

test('an instance returns after its key is deleted, and after a process with its id leaves', async () => {
  const { endpoints } = server
  const db = await open({ endpoints })
  const key = '/skydns/local/skydns/twins/a'
  const options = { endpoints, name: 'twins', id: 'a', ttl }
  await using _first = await registerService({ ...options, port: 1 })
  await db.delete(key)
  await until('it is back', () => db.get(key))
  await (await registerService({ ...options, port: 2 })).close()
  expect((await until('it is back again', () => db.get(key))).value).toContain('"port":1')
})

test('a watcher gets one list for each revision', async () => {
  const db = await open({ endpoints: server.endpoints, namespace: '/skydns/local/skydns/moved/' })
  await db.put('a', '{"host":"h","port":1}')
  const ports = portsOf('moved')
  await ports.next()
  await db.put('a', '{"host":"h","port":2}')
  await db.txn({ success: [{ delete: 'a' }, { put: 'b', value: '{"host":"h","port":3}' }] })
  expect([(await ports.next()).value, (await ports.next()).value]).toEqual([[2], [3]])
  await ports.return(undefined)
})
