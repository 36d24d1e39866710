/** Restarts, a paused leader, a new cluster from one survivor, and members at the wrong address. */

import { setTimeout as elapse } from 'node:timers/promises'
import { afterAll, describe, expect, it } from 'vitest'
import { CheckedLoad } from '../../chaos/checked-load.ts'
import { readyToServe } from '../../support/processes/cluster.ts'
import { NOBODY } from '../../support/processes/cluster-member.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { programUnderTest } from '../../support/processes/cluster-program.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'
import { until } from '../../support/until.ts'

/** After shutting down, etcd exits by raising the signal again. */
const CLEAN_END = programUnderTest().isEtcd
  ? { code: null, signal: 'SIGTERM' }
  : { code: 0, signal: null }

/** The log lines of a leader that saw its successor take over before it exited. */
const HANDED_OVER = /leadership transfer (starting[^]* elected leader|finished)/

/** Long enough for both to start, be refused, and campaign. */
const EXCHANGED_MS = 3000

/** The log lines on both sides of a refused handshake. */
const ANOTHER_CLUSTER = /cluster id mismatch|another cluster|wrong-cluster/i

const bed = new TestBed()
afterAll(() => bed.cleanUp())

describe('a rolling restart by SIGTERM', () => {
  // Long enough that no member campaigns by itself, however busy the machine is.
  const ELECTION_TIMEOUT_MS = 5000

  it('the leader restarts last and transfers leadership before it exits, and writes continue', async (test) => {
    const cluster = await bed.startCluster({
      test,
      args: ['--election-timeout', String(ELECTION_TIMEOUT_MS)],
    })
    const load = await CheckedLoad.start(cluster)
    const old = await cluster.leader()
    for (const follower of await cluster.followers()) {
      expect(await follower.terminate()).toMatchObject(CLEAN_END)
      await load.more()
      follower.relaunch()
      await cluster.ready()
      expect(await cluster.leader()).toBe(old)
    }

    const { id } = await old.status()
    await load.more()
    const said = old.output.length
    const ended = old.terminate()
    const { term } = await newLeader(cluster.other(old), id)
    expect(await ended).toMatchObject(CLEAN_END)
    expect(old.output.slice(said)).toMatch(HANDED_OVER)
    await load.more()
    expect((await cluster.other(old).status()).term).toBe(term)

    old.relaunch()
    await load.check()
  })
})

/** Returns a member's status once it reports a leader other than `old`. */
async function newLeader(member: ClusterMember, old: string): Promise<{ term: number }> {
  return await until('another leader', async () => {
    const status = await member.status()
    return status.leader === old || status.leader === NOBODY ? undefined : status
  })
}

it('a leader that was paused and replaced answers pending reads with the new value', async (test) => {
  const cluster = await bed.startCluster({ test })
  for (let round = 0; round < 2 * TEST_FACTOR; round++) {
    const old = await cluster.leader()
    await old.ok('KV.Put', { key: key('read'), value: key(`old ${round}`) })
    old.pause()
    const next = await cluster.leader()
    await next.ok('KV.Put', { key: key('read'), value: key(`new ${round}`) })
    // These reads wait in its socket, and are the first input that it sees.
    const reads = Array.from({ length: 20 }, () => old.call('KV.Range', { key: key('read') }))
    await elapse(100)
    old.resume()
    const answers = (await Promise.all(reads)).map((answer) =>
      answer.ok ? String(answer.response['kvs'][0].value) : answer.message,
    )
    expect(new Set(answers)).toEqual(new Set([`new ${round}`]))
  }
})

describe.concurrent('--force-new-cluster', () => {
  it('one survivor of three continues alone with all data, and accepts new members', async (test) => {
    const cluster = await bed.startCluster({ test })
    for (let n = 0; n < 50; n++) {
      await cluster.member(n % 3).ok('KV.Put', { key: key(`k${n}`), value: key(`${n}`) })
    }
    const [before] = await cluster.hashes()
    // The survivor may drop the last entries, whose commit it never learned of, but no older ones.
    for (let n = 0; n < 5; n++)
      await cluster.other().ok('KV.Put', { key: key('a'), value: key('b') })
    const survivor = cluster.member(1)
    const { id, clusterId } = await survivor.status()
    await Promise.all(cluster.members.map((member) => member.kill9()))
    for (const lost of [cluster.member(2), cluster.member(0)]) cluster.forget(lost)

    survivor.launch([...survivor.arguments, '--force-new-cluster'])
    await cluster.ready()
    expect(await cluster.list()).toMatchObject([{ ID: id, name: 'm2', isLearner: false }])
    expect(await survivor.status()).toMatchObject({ id, clusterId, leader: id })
    const { hash } = await survivor.ok('Maintenance.HashKV', { revision: `${before?.revision}` })
    expect(hash).toBe(before?.hash)
    await survivor.ok('KV.Put', { key: key('alone'), value: key('1') })

    // A restart without the flag finds the same cluster of one.
    await survivor.terminate()
    survivor.launch(survivor.arguments.filter((arg) => arg !== '--force-new-cluster'))
    await cluster.ready()
    expect(await cluster.list()).toHaveLength(1)

    const fresh = await cluster.add()
    await readyToServe(fresh)
    const { kvs } = await fresh.ok('KV.Range', { key: key('alone') })
    expect(kvs).toMatchObject([{ value: key('1') }])
    await cluster.expectEqualHashes()
    expect(await cluster.list()).toHaveLength(2)
  })
})

describe.concurrent('a member of another cluster', () => {
  it('gets refused by name at the address of one of ours, and neither side accepts any data', async (test) => {
    const theirs = await bed.startCluster({ test, token: 'theirs' })
    await theirs.member(0).ok('KV.Put', { key: key('theirs'), value: key('1') })
    await theirs.hashes()
    await Promise.all(theirs.members.map((member) => member.kill9()))

    const ours = await bed.startCluster({
      test,
      token: 'ours',
      ports: theirs.ports,
    })
    const replaced = ours.member(2)
    await replaced.kill9()
    const stranger = theirs.member(2)
    stranger.relaunch()
    await stranger.waitForOutput(ANOTHER_CLUSTER)
    await ours.member(0).waitForOutput(ANOTHER_CLUSTER)
    await ours.leader()
    await ours.member(0).ok('KV.Put', { key: key('ours'), value: key('2') })
    await ours.settled()
    expect(await valueAt(ours.member(1), 'ours')).toBe('2')
    expect(await valueAt(ours.member(1), 'theirs')).toBeUndefined()
    // It need not respond while it is alone. If it does, it must use its own cluster's data.
    const request = { key: key('ours'), serializable: true }
    const answer = await stranger.call('KV.Range', request, 1000)
    if (answer.ok) expect(answer.response['kvs']).toEqual([])

    await stranger.kill9()
    replaced.relaunch()
    await ours.ready()
    expect(await valueAt(replaced, 'ours')).toBe('2')
    await ours.expectEqualHashes()
  })
})

describe.concurrent('two members at each other’s addresses', () => {
  it('accept nothing that is meant for the other, and recover when they swap back', async (test) => {
    const cluster = await bed.startCluster({ test })
    const load = await CheckedLoad.start(cluster)
    const [one, other] = [cluster.member(1), cluster.member(2)]
    for (let turn = 0; turn < 2; turn++) {
      await Promise.all([one.kill9(), other.kill9()])
      one.exchangePeerAddress(other)
      one.relaunch()
      other.relaunch()
      await elapse(turn === 0 ? EXCHANGED_MS : 0)
    }
    await cluster.ready()
    await load.more()
    expect(await cluster.list()).toHaveLength(3)
    await load.check()
  })
})

const key = (text: string): Buffer => Buffer.from(text)

/** Reads a member's local value, without asking any other member. */
async function valueAt(member: ClusterMember, name: string): Promise<string | undefined> {
  return await until(`${member.name} answers`, async () => {
    const { kvs } = await member.ok('KV.Range', { key: key(name), serializable: true }, 1000)
    return { value: kvs[0]?.value.toString() as string | undefined }
  }).then(({ value }) => value)
}
