/**
 * A follower that has fallen behind the start of the log catches up by snapshot, both while it runs
 * with open watches and when it starts. Its keys, leases, locks and history must match the
 * leader's.
 *
 * QUORATE_TEST_FACTOR multiplies the writes: 5 gives 30,000.
 */

import { afterAll, describe, expect, it } from 'vitest'
import { Recorder } from '../../chaos/recorder.ts'
import { WatchRecorder } from '../../chaos/watch-recorder.ts'
import { readyToServe } from '../../support/processes/cluster.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { programUnderTest, smallLogFlags } from '../../support/processes/cluster-program.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { until } from '../../support/until.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'

const WRITES = 6000 * TEST_FACTOR
const SNAPSHOT_COUNT = 2000
const KEPT_ENTRIES = 500
const WRITERS = 64
const PREFIX = 'bulk/'
/** The log line of a member that installs a snapshot. */
const INSTALLED = /(install|appli|receiv|restor)\w* .*snapshot|snapshot.*(install|appli|receiv)/i

const bed = new TestBed()
afterAll(() => bed.cleanUp())

const key = (text: string): Buffer => Buffer.from(text)

/** Writes `count` small values to a thousand keys, and returns the last revision. */
async function writeMany(member: ClusterMember, count: number): Promise<number> {
  let written = 0
  let last = 0
  await Promise.all(
    Array.from({ length: WRITERS }, async () => {
      while (written < count) {
        const n = written++
        const request = { key: key(`${PREFIX}${n % 1000}`), value: key(`${n}`) }
        const { header } = await member.ok('KV.Put', request)
        last = Math.max(last, Number(header.revision))
      }
    }),
  )
  return last
}

async function lock(member: ClusterMember, lease: string): Promise<string> {
  const answer = await member.ok('/v3lockpb.Lock/Lock', { name: key('lock'), lease })
  return (answer['key'] as Buffer).toString()
}

async function grant(member: ClusterMember): Promise<string> {
  return (await member.ok('Lease.LeaseGrant', { TTL: '600' }))['ID'] as string
}

async function leasesOf(member: ClusterMember): Promise<unknown[]> {
  const { leases } = await member.ok('Lease.LeaseLeases', {})
  const details = (leases as { ID: string }[]).map(async ({ ID }) => {
    const { keys, grantedTTL } = await member.ok('Lease.LeaseTimeToLive', { ID, keys: true })
    return { ID, grantedTTL: grantedTTL as string, keys: (keys as Buffer[]).map(String).toSorted() }
  })
  return (await Promise.all(details)).toSorted((one, other) => (one.ID < other.ID ? -1 : 1))
}

describe('a follower behind the log', () => {
  it(`catches up by snapshot after missing ${WRITES} writes, and its watches miss nothing`, async (test) => {
    const program = programUnderTest()
    const cluster = await bed.startCluster({
      program,
      test,
      args: smallLogFlags(program, SNAPSHOT_COUNT, KEPT_ENTRIES),
    })
    const leader = await cluster.leader()
    const [follower, other] = (await cluster.followers()) as [ClusterMember, ClusterMember]
    const first = await writeMany(leader, 100)
    const lease = await grant(follower)
    await leader.ok('KV.Put', { key: key('leased'), value: key('1'), lease })
    const held = await lock(follower, lease)
    const gone = await grant(follower)
    await leader.ok('KV.Put', { key: key('gone'), value: key('1'), lease: gone })
    const recorded = new WatchRecorder(new Recorder())
    test.onTestFinished(() => recorded.end())
    const watched = [leader, follower]
    recorded.follow(watched)
    const watchesOf = ({ name }: ClusterMember) =>
      recorded.watches.filter(({ member }) => member === name)
    const responsesOf = (member: ClusterMember) =>
      watchesOf(member).flatMap(({ responses }) => responses)
    const eventsOf = (member: ClusterMember) =>
      responsesOf(member).flatMap(({ events = [] }) => events)
    await recorded.reach(watched, first)

    // Pausing it keeps its watches open while it gets the snapshot.
    const outputBefore = leader.output.length
    follower.pause()
    // The leader holds its log for a follower that still seems connected.
    await until('the follower is unreachable', () =>
      leader.output.includes('peer became inactive', outputBefore),
    )
    const said = follower.output.length
    const second = await writeMany(leader, WRITES)
    await leader.ok('Lease.LeaseRevoke', { ID: gone })
    follower.resume()
    await until('the follower has installed a snapshot', () =>
      INSTALLED.test(follower.output.slice(said)) ? true : undefined,
    )
    await recorded.reach(watched, second + 1)
    await readyToServe(follower)
    await cluster.expectEqualHashes()
    expect(watchesOf(follower)).toHaveLength(1)
    expect(eventsOf(follower)).toEqual(eventsOf(leader))
    // Each revision has one event. The last is the deletion of the revoked lease's key.
    const revisions = eventsOf(follower).map(({ kv }) => kv.modRevision)
    expect(revisions).toEqual(Array.from({ length: second }, (_, n) => n + 2))
    expect(await leasesOf(follower)).toEqual(await leasesOf(leader))
    expect((await leasesOf(follower)).length).toBe(1)

    // While it is down, the history that it misses is compacted.
    await follower.kill9()
    const third = await writeMany(leader, WRITES)
    await recorded.reach([leader], third)
    const seen = eventsOf(follower).length
    await leader.ok('KV.Compact', { revision: String(third), physical: true })
    const fourth = await writeMany(leader, 100)
    follower.relaunch()
    await readyToServe(follower)
    await cluster.expectEqualHashes()
    // The watch is canceled, and the recorder opens another at the compacted revision.
    await recorded.reach(watched, fourth)
    const canceled = responsesOf(follower).filter(({ type }) => type === 'canceled')
    expect(canceled).toMatchObject([{ compactRevision: third }])
    const recent = eventsOf(follower)
      .slice(seen)
      .map(({ kv }) => kv)
    expect(recent).toEqual(
      eventsOf(leader)
        .slice(-101)
        .map(({ kv }) => kv),
    )
    expect(await leasesOf(follower)).toEqual(await leasesOf(leader))

    // The same lease still holds the lock, and its queue works on every member.
    const waiting = lock(follower, await grant(other))
    await until('the contender is in the queue', async () => {
      const { count } = await follower.ok('KV.Range', {
        key: key('lock/'),
        range_end: key('lock0'),
      })
      return count === '2' ? true : undefined
    })
    await other.ok('/v3lockpb.Lock/Unlock', { key: key(held) })
    expect(await waiting).not.toBe(held)

    // The member can restart from a snapshot that it received.
    await follower.terminate()
    follower.relaunch()
    await readyToServe(follower)
    await cluster.expectEqualHashes()
  })
})
