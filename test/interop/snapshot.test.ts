/**
 * Moves snapshots from this server to a real etcd and back, with etcd's own tools. The hash of all
 * keys and their history must stay the same throughout.
 */

import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import fc from 'fast-check'
import { afterAll, describe, expect, it } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { Etcdctl } from '../support/programs/etcdctl.ts'
import {
  maySlipThroughDuplicateCheck,
  peculiaritiesOf,
} from '../support/comparison/etcd-versions.ts'
import { GrpcClient, type Message } from '../support/clients/grpc-client.ts'
import { operation, resolveOperation } from '../support/comparison/kv-operations.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import {
  findEtcd,
  findEtcdctl,
  isMissing,
  programOf,
  suiteName,
} from '../support/programs/programs.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'
import { TEST_SEED } from '../support/test-seed.ts'
import { DEFAULT_CLUSTER_ID } from '../support/members/default-ids.ts'
import { TestBed, type RunningServer } from '../support/processes/test-bed.ts'
import { lostWrites, WriteLoad } from '../support/clients/write-load.ts'

const etcd = findEtcd()
const etcdctl = findEtcdctl()

describe.skipIf(isMissing(etcd, etcdctl))(suiteName('snapshots', etcd, etcdctl), () => {
  const bed = new TestBed()
  afterAll(() => bed.cleanUp())

  it('go to etcd and come back with the same hash, keys and leases', async () => {
    const here = await bed.startQuorate()
    const client = new GrpcClient(here.endpoint)
    await client.ok('Lease.LeaseGrant', { ID: 7, TTL: 1000 })
    await client.ok('KV.Put', { key: Buffer.from('leased'), lease: 7 })
    await play(client)
    await client.ok('Auth.RoleAdd', { name: 'reader' })
    const perm = { permType: 'READ', key: Buffer.from('a'), range_end: Buffer.from('b') }
    await client.ok('Auth.RoleGrantPermission', { name: 'reader', perm })
    await client.ok('Auth.UserAdd', { name: 'ann', password: 'secret' })
    await client.ok('Auth.UserGrantRole', { user: 'ann', role: 'reader' })
    const load = new WriteLoad(client, { writers: 8, round: 'r', valueBytes: 1000 })
    await load.reach(300)
    await client.ok('KV.DeleteRange', {
      key: Buffer.from('load/r/1'),
      range_end: Buffer.from('load/r/2'),
    })
    const revision = load.acknowledged[100]?.modRevision
    await client.ok('KV.Compact', { revision, physical: true })
    const file = await save(here)
    await load.end()
    client.close()

    const folder = join(bed.temporaryDirectory(), 'etcd')
    await run(...restorer(), 'snapshot', 'restore', file, '--data-dir', folder)
    const there = await bed.startEtcd(programOf(etcd), { dataDirectory: folder })
    const contents = await contentsOf(there)
    expect(contents).toMatchObject({ leases: ['7'], users: { ann: ['reader'] } })
    // Writes continued during the save, and the snapshot has those up to its revision.
    expect(contents).toEqual(await contentsOf(here, contents.revision))

    const back = join(bed.temporaryDirectory(), 'back')
    const { result, child } = await bed.runQuorate([
      ...['snapshot', 'restore', await save(there)],
      ...['--data-dir', back],
    ])
    expect(result.code, child.output).toBe(0)
    const again = await bed.startQuorate({ dataDirectory: back })
    expect(await contentsOf(again)).toEqual(contents)
  })

  it('can be skipped by taking over the data directory of a killed etcd', async () => {
    const there = await bed.startEtcd(programOf(etcd))
    const client = new GrpcClient(there.endpoint)
    const load = new WriteLoad(client, { writers: 16, round: 'r' })
    await load.reach(200)
    const { dataDirectory } = there
    const early = await bed.runQuorate([
      ...['--data-dir', dataDirectory, '--listen-peer-urls', 'http://127.0.0.1:0'],
      ...['--listen-client-urls', 'http://127.0.0.1:0'],
      ...['--advertise-client-urls', 'http://127.0.0.1:0'],
    ])
    expect(early.child.output).toMatch('it is running; stop it first')
    expect(early.result.code).toBe(1)
    await there.kill9()
    await load.end()
    client.close()

    const here = await bed.startQuorate({ dataDirectory })
    const reader = new GrpcClient(here.endpoint)
    expect(await lostWrites(reader, load.acknowledged)).toEqual([])
    const { header } = await reader.ok('Maintenance.Status', {})
    expect(BigInt(header.cluster_id).toString(16)).toBe(DEFAULT_CLUSTER_ID)
    reader.close()
  })

  async function save(server: RunningServer): Promise<string> {
    const file = join(bed.temporaryDirectory(), 'snapshot.db')
    const saved = await new Etcdctl(programOf(etcdctl), server.endpoint).run([
      ...['snapshot', 'save', file],
    ])
    expect(saved.code, saved.stderr).toBe(0)
    await run(...restorer(), 'snapshot', 'status', file)
    return file
  }

  async function run(program: string, ...args: readonly string[]): Promise<void> {
    const child = bed.track(new Child(program, args))
    const { code } = await child.waitForExit(PATIENCE_MS)
    expect(code, child.output).toBe(0)
  }
})

/** These commands moved from etcdctl to etcdutl. */
function restorer(): [string] {
  const { path } = programOf(etcdctl)
  const etcdutl = join(dirname(path), 'etcdutl')
  return [existsSync(etcdutl) ? etcdutl : path]
}

interface Contents {
  readonly revision: number
  readonly hash: number
  readonly count: string
  readonly leases: readonly string[]
  /** Each user's roles. */
  readonly users: Readonly<Record<string, readonly string[]>>
  readonly rights: Message
}

/** Sends random requests, except those that would give etcd a different state. */
async function play(client: GrpcClient): Promise<void> {
  const { hashComparableAfterCompaction } = peculiaritiesOf(programOf(etcd))
  const revisions = { current: 1, compacted: 0 }
  const operations = fc.sample(operation, { seed: TEST_SEED, numRuns: 300 * TEST_FACTOR })
  for (const { method, request: symbolic } of operations) {
    const request = resolveOperation(symbolic, revisions)
    if (method === 'KV.Txn' && maySlipThroughDuplicateCheck(request)) continue
    if (method === 'KV.Compact' && !hashComparableAfterCompaction) continue
    const result = await client.call(method, request)
    if (!result.ok) continue
    revisions.current = Number(result.response['header'].revision)
    if (method === 'KV.Compact') revisions.compacted = Number(request['revision'])
  }
  // Random requests may be refused, but two empty stores would prove nothing.
  expect(revisions.current).toBeGreaterThan(30)
}

async function contentsOf({ endpoint }: RunningServer, revision = 0): Promise<Contents> {
  const client = new GrpcClient(endpoint)
  const { hash, header } = await client.ok('Maintenance.HashKV', { revision })
  const all = { key: Buffer.of(0), range_end: Buffer.of(0) }
  const { count } = await client.ok('KV.Range', { ...all, revision, count_only: true })
  const { leases } = await client.ok('Lease.LeaseLeases', {})
  const { roles } = await client.ok('Auth.UserGet', { name: 'ann' })
  const { perm: rights } = await client.ok('Auth.RoleGet', { role: 'reader' })
  client.close()
  return {
    revision: revision === 0 ? Number(header.revision) : revision,
    hash,
    count,
    leases: leases.map(({ ID }: { ID: string }) => ID),
    users: { ann: roles },
    rights,
  }
}
