import { once } from 'node:events'
import { mkdirSync, readdirSync, statSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, expectTypeOf, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { startCluster, startServer, watchConfig } from '../../src/embed.ts'
import { base64, JsonClient } from '../console/json-client.ts'
import { temporaryDirectory } from '../support/storage.ts'

const schema = z.object({ min: z.coerce.number(), max: z.coerce.number() })

test('delivers each revision as one typed change, and keeps the last good value', async () => {
  await using server = await startServer()
  const client = new JsonClient(server.endpoints[0]!)
  const write = (min: string, max: string): Promise<void> =>
    client.putAll([
      ['/c/min', min],
      ['/c/max', max],
    ])
  await write('1', '2')
  const [changes, onProblem] = [[] as object[], vi.fn()]
  await using config = await watchConfig('/c', {
    endpoints: server.endpoints,
    schema,
    onProblem,
    onChange: (value) => changes.push(value),
  })
  expectTypeOf(config.value.min).toBeNumber()
  expect(config.value).toEqual({ min: 1, max: 2 })
  await write('3', '4')
  await write('5', 'six')
  await expect
    .poll(() => onProblem.mock.calls)
    .toEqual([[expect.stringMatching(/^\/c\/: revision 4 is rejected: max: /)]])
  expect([config.value, config.revision]).toEqual([{ min: 3, max: 4 }, 3])
  await client.put('/c2/min', '9')
  await write('7', '8')
  await expect
    .poll(() => changes)
    .toEqual([
      { min: 3, max: 4 },
      { min: 7, max: 8 },
    ])
})

test('nests the keys, parses documents and lists, and leaves out leased keys', async () => {
  await using server = await startServer()
  const client = new JsonClient(server.endpoints[0]!)
  const values = {
    'db/v': '1.10',
    hosts: '["a"]',
    ini: '[x]',
    'a.yaml': 'n: 1',
    '__proto__/polluted': 'yes',
  }
  await client.putAll(Object.entries(values).map(([name, value]) => [`/c/${name}`, value]))
  await client.put('/c/lock', '', {
    lease: (await client.call('v3/lease/grant', { TTL: 60 }))['ID'],
  })
  await using config = await watchConfig('/c/', { endpoints: server.endpoints })
  expect(JSON.stringify(config.value)).toBe(
    '{"__proto__":{"polluted":"yes"},"a.yaml":{"n":1},"db":{"v":"1.10"},"hosts":["a"],"ini":"[x]"}',
  )
  await client.call('v3/kv/deleterange', { key: base64('/c/db/v') })
  await expect.poll(() => Object.keys(config.value)).not.toContain('db')
  await expect(watchConfig('/c/', { endpoints: server.endpoints, schema })).rejects.toThrow(
    'is rejected: min',
  )
})

test('starts from its cache while its member is down, and catches up over a compaction and a new leader', async () => {
  const cluster = await startCluster(3)
  onTestFinished(() => cluster.stop())
  const leader = await cluster.leader()
  const client = new JsonClient(cluster.members.find((one) => one !== leader)!.endpoints[0]!)
  const options = {
    endpoints: leader.endpoints,
    schema,
    cacheFile: join(await temporaryDirectory(), 'cache'),
    onProblem: vi.fn(),
  }
  await client.putAll([
    ['/c/min', '1'],
    ['/c/max', '2'],
  ])
  await using running = await watchConfig('/c/', options)
  expect(statSync(options.cacheFile).mode & 0o777).toBe(0o600)
  await leader.kill()
  await using started = await watchConfig('/c/', options)
  expect(started.value).toEqual({ min: 1, max: 2 })
  await cluster.leader()
  await client.put('/c/max', '3')
  const { header } = await client.call('v3/kv/put', { key: base64('other') })
  await client.call('v3/kv/compaction', { revision: header.revision })
  await leader.restart()
  await expect.poll(() => [running.value.max, started.value.max]).toEqual([3, 3])
})

test('reports a cache file that it cannot write, and leaves no copy of the values behind', async () => {
  await using server = await startServer()
  const [folder, onProblem] = [await temporaryDirectory(), vi.fn()]
  const cacheFile = join(folder, 'cache')
  mkdirSync(cacheFile)
  await using config = await watchConfig('/c/', {
    endpoints: server.endpoints,
    cacheFile,
    onProblem,
  })
  expect([config.value, readdirSync(folder)]).toEqual([{}, ['cache']])
  expect(onProblem.mock.calls).toEqual([[expect.stringContaining('EISDIR')]])
})

test('gives up the start by time, because each attempt may wait for a leader', async () => {
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValueOnce(AbortSignal.abort())
  onTestFinished(() => timeout.mockRestore())
  let connections = 0
  const listener = createServer((socket) => (connections++, socket.destroy())).listen(
    0,
    '127.0.0.1',
  )
  onTestFinished(() => void listener.close())
  await once(listener, 'listening')
  const endpoints = `127.0.0.1:${(listener.address() as AddressInfo).port}`
  await expect(watchConfig('/c/', { endpoints })).rejects.toThrow(endpoints)
  expect(connections).toBeLessThan(5)
})
