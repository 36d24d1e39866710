/** Leases as users see them: in real time, and through etcdctl. */

import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Etcdctl } from '../../support/programs/etcdctl.ts'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import type { Message } from '../../support/clients/grpc-client.ts'
import {
  findEtcd,
  findEtcdctl,
  isMissing,
  programOf,
  suiteName,
} from '../../support/programs/programs.ts'
import type { RunningServer } from '../../support/processes/test-bed.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { until } from '../../support/until.ts'
import { bytes } from '../../support/bytes.ts'

const etcdctl = findEtcdctl()
const etcd = findEtcd()
const bed = new TestBed()
const clients: GrpcClient[] = []
afterAll(async () => {
  for (const client of clients) client.close()
  await bed.cleanUp()
})

/** For leases that must last between two calls, since a busy machine may stall for seconds. */
const TTL_S = 4

const EVERYTHING = { key: Buffer.from([0]), range_end: Buffer.from([0]) }

async function clientOfItsOwn(): Promise<GrpcClient> {
  const client = new GrpcClient((await bed.startQuorate()).endpoint)
  clients.push(client)
  return client
}

async function countOf(client: GrpcClient): Promise<number> {
  return Number((await client.ok('KV.Range', { ...EVERYTHING, count_only: true }))['count'])
}

// These tests mostly wait, so they run concurrently.
describe.concurrent('time', () => {
  it('a lease’s keys are deleted in one revision, and not before its TTL has passed', async () => {
    const client = await clientOfItsOwn()
    const startedAt = performance.now()
    const { ID } = await client.ok('Lease.LeaseGrant', { TTL: 2 })
    const success = ['a', 'b'].map((key) => ({ request_put: { key: bytes(key), lease: ID } }))
    await client.ok('KV.Txn', { success })
    const revision = async (): Promise<number> =>
      Number((await client.ok('KV.Range', { key: bytes('a') }))['header'].revision)
    const before = await revision()
    await until('the keys are gone', async () => (await countOf(client)) === 0)
    expect(performance.now() - startedAt).toBeGreaterThanOrEqual(2000)
    expect(await revision()).toBe(before + 1)
    expect(await client.ok('Lease.LeaseTimeToLive', { ID })).toMatchObject({ TTL: '-1' })
  })

  it('keep-alives hold a lease, which expires a full TTL after they stop', async () => {
    const client = await clientOfItsOwn()
    const { ID } = await client.ok('Lease.LeaseGrant', { TTL: TTL_S })
    await client.ok('KV.Put', { key: bytes('held'), lease: ID })
    const stream = client.stream('Lease.LeaseKeepAlive')
    const startedAt = performance.now()
    let renewedAt = startedAt
    while (renewedAt - startedAt < (TTL_S + 1) * 1000) {
      renewedAt = performance.now()
      stream.write({ ID })
      expect(await stream.next()).toMatchObject({ ID, TTL: String(TTL_S) })
      expect(await countOf(client)).toBe(1)
      await sleep(200)
    }
    await until('the key is gone', async () => (await countOf(client)) === 0)
    expect(performance.now() - renewedAt).toBeGreaterThanOrEqual(TTL_S * 1000)
    stream.write({ ID })
    expect(await stream.next()).toMatchObject({ ID, TTL: '0' })
    stream.cancel()
  })

  it('a lease and its keys survive kill -9, and a lease without keep-alives still expires', async () => {
    const own = await bed.startQuorate()
    const before = new GrpcClient(own.endpoint)
    for (const ID of ['7', '8']) {
      await before.ok('Lease.LeaseGrant', { ID, TTL: ID === '7' ? 1000 : TTL_S })
      await before.ok('KV.Put', { key: bytes(`key ${ID}`), lease: ID })
    }
    before.close()
    await own.kill9()
    const again = await bed.startQuorate({ dataDirectory: own.dataDirectory })
    const after = new GrpcClient(again.endpoint)
    const readyAt = performance.now()
    const found = await after.ok('Lease.LeaseTimeToLive', { ID: '7', keys: true })
    expect(found).toMatchObject({ grantedTTL: '1000', keys: [bytes('key 7')] })
    expect(Number(found['TTL'])).toBeGreaterThan(500)
    const leases = async (): Promise<Message[]> =>
      (await after.ok('Lease.LeaseLeases', {}))['leases'] as Message[]
    expect(await leases()).toEqual([{ ID: '8' }, { ID: '7' }])
    await until('the short lease is gone', async () => (await leases()).length === 1)
    expect(performance.now() - readyAt).toBeGreaterThan(1000)
    const { kvs } = await after.ok('KV.Range', EVERYTHING)
    expect(kvs).toMatchObject([{ key: bytes('key 7'), lease: '7' }])
    after.close()
  })
})

describe.skipIf(isMissing(etcdctl))(suiteName('etcdctl lease', etcdctl), () => {
  let node: RunningServer
  let ctl: Etcdctl

  beforeAll(async () => {
    node = await bed.startQuorate()
    ctl = new Etcdctl(programOf(etcdctl), node.endpoint)
  })

  const run = async (line: string): Promise<string> => {
    const { stdout, stderr } = await ctl.run(line.split(' '))
    // Drops the log lines, which are JSON, and keeps the output for the user.
    return stdout.toString('utf8') + stderr.replaceAll(/^\{.*\n?/gm, '')
  }
  const grant = async (ttl: number): Promise<string> => {
    const answer = await run(`lease grant ${ttl}`)
    expect(answer).toMatch(
      new RegExp(`^lease [0-9a-f]{16} granted with TTL\\(${Math.max(ttl, 2)}s\\)\n$`),
    )
    return answer.split(' ')[1] ?? ''
  }

  it('grant, timetolive --keys, list and revoke work', async () => {
    const id = await grant(500)
    expect(await run(`put --lease=${id} foo1 bar`)).toBe('OK\n')
    expect(await run(`put --lease=${id} foo2 bar`)).toBe('OK\n')
    expect(await run(`lease timetolive ${id}`)).toMatch(
      /^lease [0-9a-f]{16} granted with TTL\(500s\), remaining\((4\d\d|500)s\)\n$/,
    )
    expect(await run(`lease timetolive ${id} --keys`)).toMatch(
      /remaining\(\d+s\), attached keys\(\[foo1 foo2\]\)\n$/,
    )
    expect(await run('lease list')).toBe(`found 1 leases\n${id}\n`)
    expect(await run(`lease revoke ${id}`)).toBe(`lease ${id} revoked\n`)
    expect(await run('get foo --prefix')).toBe('')
    expect(await run('lease list')).toBe('found 0 leases\n')
    expect(await run(`lease timetolive ${id}`)).toMatch(`lease ${id} already expired\n`)
  })

  it('errors carry etcd’s texts', async () => {
    const { code, stderr } = await ctl.run(['lease', 'revoke', '1234'])
    expect(code).not.toBe(0)
    expect(stderr).toContain('etcdserver: requested lease not found')
    expect(await run('put --lease=1234 foo bar')).toContain('etcdserver: requested lease not found')
    expect(await run('lease grant 9000000001')).toContain('etcdserver: too large lease TTL')
    expect(await run('lease keep-alive 1234')).toContain(
      'lease 0000000000001234 expired or revoked.',
    )
  })

  it.skipIf(isMissing(etcd))('prints the same output as against etcd', async () => {
    const nodes = [await bed.startQuorate(), await bed.startEtcd(programOf(etcd))]
    const both = nodes.map(({ endpoint }) => new Etcdctl(programOf(etcdctl), endpoint))
    const lines = [
      'lease list -w json',
      'lease timetolive 1234 -w json',
      'lease timetolive 1234 --keys -w fields',
      'lease revoke 1234',
      'lease keep-alive --once 1234',
      'lease grant -1',
      'lease grant many',
    ]
    for (const line of lines) {
      const [ours, theirs] = await Promise.all(
        both.map(async (each) => {
          const { code, stdout, stderr } = await each.run(line.split(' '))
          const text = stdout.toString('utf8') + (stderr.match(/^Error.*$/m)?.[0] ?? '')
          return {
            line,
            code,
            text: text.replace(/("?(raft_term|RaftTerm|revision|Revision)"? ?:) ?\d+/g, '$1'),
          }
        }),
      )
      expect(ours).toEqual(theirs)
    }
  })
})
