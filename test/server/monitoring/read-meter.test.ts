/** Every kind of read is counted and timed, whatever its outcome. */

import { expect, test } from 'vitest'
import { put } from '../support/client.ts'
import { k, rangeOp, rangeRequest, txnRequest } from '../support/requests.ts'
import { fakeTimers, TestCluster, type TestMember } from '../support/test-cluster.ts'

fakeTimers()

const GET = { key: k('a') }

function streamed({ test: server }: TestMember): Promise<void> {
  return new Promise((end, fail) => {
    const stream = { send: () => true, end, fail, onDrain: () => undefined }
    server.serverStream('KV.RangeStream', rangeRequest(GET), stream)
  })
}

const READS = [
  ['a range', 'range', 1, (one: TestMember) => one.test.call('KV.Range', rangeRequest(GET))],
  ['a streamed range', 'range', 1, streamed],
  [
    'a transaction',
    'txn',
    2,
    (one: TestMember) => one.test.call('KV.Txn', txnRequest({ success: [GET, GET].map(rangeOp) })),
  ],
] as const

async function start(): Promise<[TestCluster, TestMember]> {
  const cluster = await TestCluster.start()
  const [member] = await cluster.followers()
  await cluster.run(put(member!, 'a'))
  return [cluster, member!]
}

async function rangeTotal(cluster: TestCluster, { server }: TestMember): Promise<number> {
  const page = await cluster.run(server.metrics.scrape())
  return Number(/^etcd_mvcc_range_total (\d+)/m.exec(page)?.[1])
}

test.each(READS)('%s is counted, and is not slow', async (_, _name, ranges, read) => {
  const [cluster, member] = await start()
  const before = await rangeTotal(cluster, member)
  await cluster.run<unknown>(read(member))
  expect((await rangeTotal(cluster, member)) - before).toBe(ranges)
  expect(member.server.view.slowRequests.last).toEqual([])
  await cluster.stop()
})

test.each(READS)('%s that fails after a wait is a slow request', async (_, request, _n, read) => {
  const [cluster, member] = await start()
  cluster.isolate(member)
  const error = await cluster.refusal(read(member))
  const [slow] = member.server.view.slowRequests.last
  expect(slow?.about).toMatchObject({ request, key: 'a', error })
  expect(slow?.stages).toEqual({ 'read-index-ms': slow?.tookMs, 'read-ms': 0 })
  await cluster.stop()
})
