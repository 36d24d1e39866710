/** Many calls at once. */

import type { ServerHttp2Stream } from 'node:http2'
import { expect, onTestFinished, test } from 'vitest'
import type { Client } from '../../../src/client.ts'
import { startServer, type ServerOptions } from '../../../src/embed.ts'
import { deferred } from '../../support/deferred.ts'
import { answer, mockMember } from './mock-member.ts'
import { codeOf, open } from './support.ts'

async function openOnServer(options: ServerOptions = {}): Promise<Client> {
  const server = await startServer(options)
  onTestFinished(() => server.stop())
  return open({ endpoints: server.endpoints })
}

/** Counts the calls by their outcome. */
async function burst(count: number, call: (index: number) => Promise<unknown>) {
  const codes = await Promise.all(Array.from({ length: count }, (_, at) => codeOf(call(at))))
  const counts: Record<string, number> = {}
  for (const code of codes) counts[code] = (counts[code] ?? 0) + 1
  return counts
}

/** A member that greets, and leaves every other call to the test. */
async function holdingMember(maxConcurrentStreams: number) {
  const held: { method: string; stream: ServerHttp2Stream }[] = []
  let arrival = deferred()
  const endpoints = await mockMember(
    (method, stream) => {
      if (method === 'Txn') return answer(stream)
      held.push({ method, stream })
      arrival.resolve()
    },
    { settings: { maxConcurrentStreams } },
  )
  async function nextCall() {
    while (held.length === 0) await (arrival = deferred()).promise
    return held.shift()!
  }
  return { endpoints, nextCall }
}

test('a burst of small and large puts succeeds, and so does one of large reads', async () => {
  const db = await openOnServer()
  const valueOf = (at: number): Buffer => Buffer.alloc(at % 100 === 0 ? 1_000_000 : 10_000)
  expect(await burst(1500, (at) => db.put(`k${at}`, valueOf(at)))).toEqual({ ok: 1500 })
  expect(await burst(40, () => db.get('k0'))).toEqual({ ok: 40 })
})

test.each([1, 2, 5])('serves calls beside 8 watches if the limit is %i streams', async (limit) => {
  const db = await openOnServer({ maxConcurrentStreams: limit })
  const watching = burst(8, () => db.watch('last', { after: 1 })[Symbol.asyncIterator]().next())
  await db.get('last')
  expect(await burst(50, (at) => db.put(`k${at}`, ''))).toEqual({ ok: 50 })
  await db.put('last', '')
  expect(await watching).toEqual({ ok: 8 })
})

test('sends the writes that were waiting elsewhere when their connection breaks', async () => {
  const { endpoints, nextCall } = await holdingMember(2)
  const other = await mockMember((_, stream) => answer(stream))
  const db = await open({ endpoints: [endpoints, other] })
  const outcomes = burst(10, () => db.put('k', ''))
  const { stream } = await nextCall()
  setImmediate(() => stream.session?.destroy())
  expect(await outcomes).toEqual({ ERR_OUTCOME_UNKNOWN: 1, ok: 9 })
})

test.each(['ERR_ABORTED', 'ERR_CLOSED'])('a write that still waits ends with %s', async (code) => {
  const { endpoints, nextCall } = await holdingMember(2)
  const db = await open({ endpoints })
  const stop = new AbortController()
  const outcomes = burst(20, () => db.put('k', '', stop))
  await nextCall()
  if (code === 'ERR_ABORTED') stop.abort()
  else await db.close()
  expect(await outcomes).toEqual({ ERR_OUTCOME_UNKNOWN: 1, [code]: 19 })
})

test('repeats a write whose stream the server has refused, but not one that it has reset', async () => {
  const { endpoints, nextCall } = await holdingMember(100)
  const db = await open({ endpoints })
  const [REFUSED_STREAM, INTERNAL_ERROR] = [7, 2]
  const refused = codeOf(db.put('k', ''))
  ;(await nextCall()).stream.close(REFUSED_STREAM)
  void nextCall().then(({ stream }) => answer(stream))
  expect(await refused).toBe('ok')
  const reset = codeOf(db.put('k', ''))
  ;(await nextCall()).stream.close(INTERNAL_ERROR)
  expect(await reset).toBe('ERR_OUTCOME_UNKNOWN')
})

test('a call for a lease overtakes a burst', async () => {
  const { endpoints, nextCall } = await holdingMember(2)
  const db = await open({ endpoints })
  void burst(5, () => db.put('k', ''))
  void codeOf(db.lease())
  answer((await nextCall()).stream)
  expect((await nextCall()).method).toBe('LeaseGrant')
})

test('a burst may take longer than the timeout while the server answers', async () => {
  const endpoints = await mockMember((_, stream) => void setTimeout(answer, 10, stream), {
    settings: { maxConcurrentStreams: 1 },
  })
  const db = await open({ endpoints, timeoutMs: 800 })
  expect(await burst(100, () => db.put('k', ''))).toEqual({ ok: 100 })
})

test('the calls of a burst fail in time on a server that answers none', async () => {
  const { endpoints } = await holdingMember(2)
  const db = await open({ endpoints, timeoutMs: 400 })
  const { ERR_OUTCOME_UNKNOWN = 0, ERR_UNAVAILABLE = 0 } = await burst(1000, () => db.put('k', ''))
  expect(ERR_OUTCOME_UNKNOWN).toBeLessThan(3)
  expect(ERR_OUTCOME_UNKNOWN + ERR_UNAVAILABLE).toBe(1000)
})
