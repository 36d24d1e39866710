/** The feed of a member's own backup, against an in-memory member and the client's watch. */

import { pack, unpack } from 'msgpackr'
import { expect, onTestFinished, test } from 'vitest'
import { decodeLog, encodeLog } from '../../src/backup/chain/log-format.ts'
import { ownFeed } from '../../src/backup/own-feed.ts'
import type { SourceBatch } from '../../src/backup/ports.ts'
import { remoteSource } from '../../src/backup/remote-source.ts'
import { RevisionTail } from '../../src/backup/revision-tail.ts'
import { keyFromText as keyOf } from '../../src/base/key.ts'
import { EtcdClient } from '../../src/client/etcd-client.ts'
import { localClientOptions } from '../../src/client/local-client.ts'
import { localPort } from '../../src/main/local-port.ts'
import { recordingLogger } from '../server/support/doubles.ts'
import { newMemoryServer } from '../support/memory-server.ts'
import { until } from '../support/until.ts'

interface Seen {
  readonly records: readonly string[]
  readonly timeMs: number | undefined
}

const hex = (record: Uint8Array): string => Buffer.from(record).toString('hex').slice(0, 200)

function revisionsIn({ packed, revisions }: SourceBatch): Seen[] {
  const head = Buffer.from([0xdc, (packed?.count ?? 0) >> 8, packed?.count ?? 0])
  const early = unpack(Buffer.concat([head, packed?.bytes ?? head.subarray(3)])) as Uint8Array[][]
  const stamps = packed?.stamps.flatMap(([count, stamp]) =>
    Array.from({ length: count }, () => stamp),
  )
  expect(stamps?.length ?? 0).toBe(early.length)
  return [
    ...early.map((records, at) => ({ records: records.map(hex), timeMs: stamps?.[at]?.timeMs })),
    ...revisions.map(({ changes, stamp }) => {
      return { records: changes.map(({ record }) => hex(record)), timeMs: stamp?.timeMs }
    }),
  ]
}

test('the feed gives what a watch gives, with times, across sweeps and overflows', async () => {
  const server = await newMemoryServer({ manyKeys: 30, maxRequestBytes: 2_000_000 })
  await server.start()
  const { applier, onCommit } = server.view
  const client = new EtcdClient(localClientOptions(localPort(server, recordingLogger())))
  const stop = new AbortController()
  onTestFinished(async () => {
    stop.abort()
    await client.close()
    await server.stop()
  })
  const remote = remoteSource(client)
  let watches = 0
  const feed = ownFeed(
    (...args) => (watches++, remote.follow(...args)),
    (port) => {
      const tail = new RevisionTail(applier, port)
      onCommit((commit) => tail.onCommit(commit))
    },
  )
  const [own, watched] = [feed, remote.follow.bind(remote)].map((follow) => {
    const batches = follow({ revision: 1 }, { signal: stop.signal })[Symbol.asyncIterator]()
    // They are read only at the end, because the log holds them across later batches too.
    const seen: SourceBatch[] = []
    const leases = new Set<bigint>()
    const catchUp = () =>
      until('the feed has caught up', async () => {
        const batch = (await batches.next()).value as SourceBatch
        seen.push(batch)
        for (const id of batch.packed?.leases ?? []) leases.add(id)
        return batch.revision === applier.store.currentRevision
      })
    return { seen, leases, catchUp }
  })
  const put = (key: string, value = Buffer.from(key), lease = 0n) =>
    client.kv.put({ key: keyOf(key), value, lease })
  const putMany = (prefix: string, count: number) => {
    const success = Array.from({ length: count }, (_, n) => ({
      request: { case: 'requestPut', value: { key: keyOf(`${prefix}${n}`) } } as const,
    }))
    return client.kv.txn({ success })
  }
  const remove = (key: string, end: string) =>
    client.kv.deleteRange({ key: keyOf(key), rangeEnd: keyOf(end) })
  const step = async (write: () => Promise<unknown>): Promise<number> => {
    await write()
    await own?.catchUp()
    return watches
  }

  await client.lease.leaseGrant({ id: 7n, ttl: 1000 })
  expect(await step(() => put('first'))).toBe(1)
  const small = () => [
    put('leased', undefined, 7n),
    putMany('a', 20),
    putMany('b', 40),
    remove('a', 'b'),
  ]
  expect(await step(() => Promise.all(small()))).toBe(1)
  expect(own?.leases).toEqual(new Set([7n]))
  expect(await step(() => Promise.all([put('before'), remove('b', 'c'), put('after')]))).toBe(2)
  const large = async () => {
    for (let n = 0; n < 17; n++) await put('large', Buffer.alloc(1024 * 1024, n))
  }
  expect(await step(large)).toBe(3)
  expect(await step(() => put('last'))).toBe(3)

  await watched?.catchUp()
  const timeOf = (at: number) => applier.stamps.timeOf(2 + at) ?? 'no time'
  expect(own?.seen.flatMap(revisionsIn)).toEqual(
    watched?.seen.flatMap(revisionsIn).map((one, at) => ({ ...one, timeMs: timeOf(at) })),
  )
})

test('packed revisions are read back like any others', () => {
  const revisions = [[Buffer.from('a')], [Buffer.from('b'), Buffer.from('c')], [Buffer.from('d')]]
  const bytes = Buffer.concat(revisions.map((records) => pack(records)))
  const stamp = { timeMs: 1e12, user: 'ann', isExpiry: false }
  const stamps = [
    [2, stamp],
    [1, undefined],
    [0, stamp],
  ] as const
  const entry = { type: 'packed', time: 5, first: 7, count: 3, bytes, stamps, leases: [] } as const
  const file = encodeLog({ name: 'f', usersVersion: '', entries: [entry] })
  expect(decodeLog('f', file).entries).toEqual([
    {
      type: 'revisions',
      time: 5,
      first: 7,
      revisions,
      stamps: [[1e12, 'ann'], [1e12, 'ann'], null],
    },
  ])
})
