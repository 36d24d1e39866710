/** The feed of a member's own backup, against an in-memory member and the client's watch. */

import { MessageChannel } from 'node:worker_threads'
import { expect, onTestFinished, test } from 'vitest'
import {
  decodeLog,
  LogEncoder,
  stampsOf,
  type RevisionsEntry,
} from '../../../src/backup/chain/log-format.ts'
import { ownFeed } from '../../../src/backup/sources/own-feed.ts'
import { answerCalls, callsOver } from '../../../src/backup/sources/port-calls.ts'
import { lastRecordsOf, type SourceBatch } from '../../../src/backup/ports.ts'
import { remoteSource } from '../../../src/backup/sources/remote-source.ts'
import { RevisionTails, type TailCalls } from '../../../src/backup/sources/revision-tail.ts'
import { SYSTEM_CLOCK } from '../../../src/backup/system-clock.ts'
import { keyFromText as keyOf } from '../../../src/base/key.ts'
import { EtcdClient } from '../../../src/client/etcd-client.ts'
import { localClientOptions } from '../../../src/client/local-client.ts'
import { localPort } from '../../../src/recovery/local-port.ts'
import { recordingLogger } from '../../server/support/doubles.ts'
import { newMemoryServer } from '../../support/members/memory-server.ts'
import { until } from '../../support/until.ts'

interface Seen {
  readonly records: readonly string[]
  readonly timeMs: number | undefined
}

const hex = (record: Uint8Array): string => Buffer.from(record).toString('hex').slice(0, 200)

/** Passes the batch through the log's format, as the writer does before it asks for the next. */
function revisionsIn({ packed, revisions: whole, revision, stamps }: SourceBatch): Seen[] {
  const revisions = packed ?? whole.map(({ changes }) => changes.map(({ record }) => record))
  const first = revision + 1 - revisions.length
  const encoder = new LogEncoder()
  encoder.add({ type: 'revisions', time: 0, first, revisions, stampRuns: stamps })
  const entry = decodeLog('', encoder.finish('', '')).entries[0] as RevisionsEntry
  return entry.revisions.map((records, at) => ({
    records: records.map(hex),
    timeMs: stampsOf(entry)[at]?.[2],
  }))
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
  const tails = new RevisionTails(applier)
  onCommit((commit) => tails.onCommit(commit))
  const { port1, port2 } = new MessageChannel()
  answerCalls(port1, tails)
  onTestFinished(() => port1.close())
  const feed = ownFeed(
    (...args) => (watches++, remote.follow(...args)),
    callsOver<TailCalls>(port2),
    SYSTEM_CLOCK,
  )
  const [own, watched] = [feed, remote.follow.bind(remote)].map((follow) => {
    const batches = follow({ revision: 1 }, { signal: stop.signal })[Symbol.asyncIterator]()
    const seen: Seen[] = []
    // These are read only at the end, because they outlive their batch.
    const lastRecords = new Map<number, readonly Uint8Array[]>()
    const leases = new Set<bigint>()
    const catchUp = () =>
      until('the feed has caught up', async () => {
        const batch = (await batches.next()).value as SourceBatch
        seen.push(...revisionsIn(batch))
        const records = lastRecordsOf(batch)
        if (records !== undefined) lastRecords.set(batch.revision, records)
        for (const id of batch.packed?.leases ?? []) leases.add(id)
        return batch.revision === applier.store.currentRevision
      })
    return { seen, lastRecords, leases, catchUp }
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
  for (const key of ['next', 'last']) expect(await step(() => put(key))).toBe(3)

  // A feed that is catching up must learn of later writes, or the backup would report no lag.
  await large()
  const lagging = feed({ revision: 1 }, { signal: stop.signal })[Symbol.asyncIterator]()
  await lagging.next()
  await put('later')
  const batch = (await lagging.next()).value as SourceBatch
  expect(batch.revision).toBeLessThan(batch.sourceRevision)
  expect(batch.sourceRevision).toBe(applier.store.currentRevision)

  await own?.catchUp()
  await watched?.catchUp()
  const timeOf = (at: number) => applier.stamps.timeOf(2 + at) ?? 'no time'
  expect(own?.seen).toEqual(watched?.seen.map((one, at) => ({ ...one, timeMs: timeOf(at) })))
  expect(own?.lastRecords.size).toBeGreaterThan(4)
  for (const [revision, records] of own?.lastRecords ?? []) {
    expect(records.map(hex)).toEqual(watched?.seen[revision - 2]?.records)
  }
})
