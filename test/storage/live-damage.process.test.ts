/**
 * Damage that no record's checksum shows stops the member, and never reaches a copy of its data.
 */

import { existsSync } from 'node:fs'
import { open, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, afterEach, expect, onTestFinished, test } from 'vitest'
import { GrpcClient } from '../support/clients/grpc-client.ts'
import { TestBed, type RunningServer } from '../support/processes/test-bed.ts'

const bed = new TestBed()
afterEach(() => bed.killAll())
afterAll(() => bed.cleanUp())

const KEYS = 20
const ONE_MISSING = /is corrupt: it has 19 records instead of 20; replace this member/
/** The distances of two bytes in LevelDB's trailer from the user's key in the record after it. */
const OFFSETS = { type: 10, 'sequence number': 4 }

const keyOf = (number: number): Buffer => Buffer.from(`key-${String(number).padStart(2, '0')}`)

function clientOf({ endpoint }: RunningServer): GrpcClient {
  const client = new GrpcClient(endpoint)
  onTestFinished(() => client.close())
  return client
}

/** Leaves the records in a table. */
async function fill(client: GrpcClient): Promise<void> {
  for (let number = 0; number < KEYS; number++) await client.ok('KV.Put', { key: keyOf(number) })
  await client.stream('Maintenance.Snapshot', {}).ended
}

/** Flips a bit in place, because LevelDB has mapped the file. */
async function flip(dataDirectory: string, field: keyof typeof OFFSETS): Promise<void> {
  const state = join(dataDirectory, 'member', 'state')
  for (const name of (await readdir(state)).filter((one) => one.endsWith('.ldb'))) {
    const table = await readFile(join(state, name))
    const at = table.indexOf(keyOf(7)) - OFFSETS[field]
    if (at < 0) continue
    const file = await open(join(state, name), 'r+')
    await file.write(Buffer.of(table[at]! ^ 1), 0, 1, at)
    return file.close()
  }
  throw new Error('no table has the record')
}

test.for(['sequence number', 'type'] as const)(
  'saves no snapshot, and stops, after a bit has flipped in the %s of a record',
  async (field) => {
    const server = await bed.startQuorate()
    await fill(clientOf(server))
    await flip(server.dataDirectory, field)
    const file = join(bed.temporaryDirectory(), 'snapshot.db')
    const save = await bed.runQuorate(['snapshot', 'save', file, '--endpoints', server.endpoint])
    expect(save.result.code).not.toBe(0)
    expect(existsSync(file)).toBe(false)
    expect((await server.child.waitForExit()).code).toBe(1)
    expect(server.child.output).toMatch(ONE_MISSING)
  },
)

test('gives a new member no state that lacks a record', async () => {
  const args = ['--snapshot-count=20', '--snapshot-catchup-entries=1']
  const cluster = await bed.startCluster({ size: 1, args })
  const leader = await cluster.leader()
  await fill(leader.client)
  // A start drops the log's tail, so that the learner needs a snapshot.
  await leader.terminate()
  leader.relaunch()
  await cluster.ready()
  await flip(leader.dataDirectory, 'sequence number')
  const learner = await cluster.newcomer()
  await leader.ok('Cluster.MemberAdd', { peerURLs: [learner.peerUrl], isLearner: true })
  cluster.adopt(learner)
  cluster.launchJoining(learner)
  await Promise.race([leader.exited(), learner.waitForOutput(/applied snapshot/)])
  expect(learner.output).not.toContain('applied snapshot')
  expect(leader.output).toMatch(ONE_MISSING)
})

test('stops instead of skipping an event of a watch', async () => {
  const first = await bed.startQuorate()
  await fill(clientOf(first))
  await first.stop()
  const server = await bed.startQuorate({ dataDirectory: first.dataDirectory })
  await flip(server.dataDirectory, 'sequence number')
  const watch = clientOf(server).stream('Watch.Watch', {
    create_request: { key: keyOf(0), range_end: keyOf(KEYS), start_revision: 1 },
  })
  await watch.next()
  expect(await watch.next()).not.toHaveProperty('events')
  expect((await server.child.waitForExit()).code).toBe(1)
  expect(server.child.output).toContain('a record is missing; replace this member')
})

test.for(['stop', 'kill9'] as const)(
  'refuses to start after a compaction has rewritten a damaged table, and a %s',
  async (end) => {
    const server = await bed.startQuorate()
    const { dataDirectory } = server
    const client = clientOf(server)
    await client.ok('KV.Put', { key: keyOf(0) })
    await fill(client)
    await flip(dataDirectory, 'type')
    await client.ok('KV.Compact', { revision: KEYS + 2, physical: true })
    await server[end]()
    await expect(bed.startQuorate({ dataDirectory })).rejects.toThrow(ONE_MISSING)
  },
)
