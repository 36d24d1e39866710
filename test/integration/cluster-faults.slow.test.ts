/**
 * Kills and pauses members while clients write to all of them. No acknowledged write may be lost or
 * applied twice, no read may be stale, and all members must report the same history.
 *
 * QUORATE_TEST_FACTOR multiplies the rounds.
 */

import { setTimeout as elapse } from 'node:timers/promises'
import { afterAll, describe, expect, it } from 'vitest'
import type { ProcessCluster } from '../support/cluster.ts'
import type { ClusterMember } from '../support/cluster-member.ts'
import { ClusterRun } from '../support/cluster-run.ts'
import { TestBed } from '../support/test-bed.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'

const STOPPED_MS = 3000
const MORE_WRITES = 100
/** Long enough for many writes to reach the leader, but too short for it to step down. */
const ALONE_MS = 300

const bed = new TestBed()
afterAll(() => bed.cleanUp())

type Choice = (cluster: ProcessCluster) => Promise<ClusterMember>
const leader: Choice = async (cluster) => await cluster.leader()
const follower: Choice = async (cluster) => (await cluster.followers())[0]!

/** Kills a member, lets the others write, and starts it again. */
async function killAndRestart(cluster: ProcessCluster, run: ClusterRun, choose: Choice) {
  const victim = await choose(cluster)
  await victim.kill9()
  await run.load.more(MORE_WRITES)
  victim.relaunch()
  await cluster.ready()
  await run.load.more(MORE_WRITES)
}

/** Kills all members at once. */
async function killAll(cluster: ProcessCluster, run: ClusterRun) {
  await Promise.all(cluster.members.map((member) => member.kill9()))
  for (const member of cluster.members) member.relaunch()
  await cluster.ready()
  await run.load.more(MORE_WRITES)
}

/** Pauses a leader and a follower in turn, so that messages from old terms arrive late. */
async function pauseInTurn(cluster: ProcessCluster, run: ClusterRun) {
  const old = await cluster.leader()
  old.pause()
  const next = await cluster.leader()
  await run.load.more(MORE_WRITES)
  next.pause()
  old.resume() // it is behind and in an old term, but is now needed for a majority
  await cluster.leader()
  await run.load.more(MORE_WRITES)
  next.resume()
  await cluster.ready()
}

/** Kills a leader whose followers were paused. It must not have acknowledged anything alone. */
async function killLeaderOfPausedFollowers(cluster: ProcessCluster, run: ClusterRun) {
  const old = await cluster.leader()
  const followers = await cluster.followers()
  for (const each of followers) each.pause()
  await elapse(ALONE_MS)
  // Kills all members, so that the data in the followers' sockets is lost too.
  await Promise.all(cluster.members.map((member) => member.kill9()))
  for (const each of followers) each.relaunch()
  await cluster.ready()
  await run.load.more(MORE_WRITES)
  old.relaunch()
  await cluster.ready()
}

/** Pauses a member for longer than an election takes, then resumes it. */
async function stopAndContinue(cluster: ProcessCluster, run: ClusterRun, choose: Choice) {
  const victim = await choose(cluster)
  victim.pause()
  await Promise.all([elapse(STOPPED_MS), run.load.more(MORE_WRITES)])
  victim.resume()
  await cluster.ready()
  await run.load.more(MORE_WRITES)
}

const FAULTS = [
  ['kill -9 of the leader', leader, killAndRestart],
  ['kill -9 of a follower', follower, killAndRestart],
  [`SIGSTOP of the leader for ${STOPPED_MS} ms`, leader, stopAndContinue],
  [`SIGSTOP of a follower for ${STOPPED_MS} ms`, follower, stopAndContinue],
  ['kill -9 of all', leader, killAll],
  ['SIGSTOP in turn', leader, pauseInTurn],
  ['loss of a leader whose followers were paused', leader, killLeaderOfPausedFollowers],
] as const

describe('under load from clients of all members', () => {
  it(`${FAULTS.map(([name]) => name).join(', ')}: the history has every acknowledged write exactly once`, async (test) => {
    const cluster = await bed.startCluster({ test })
    const run = await ClusterRun.start(cluster)
    for (let round = 0; round < TEST_FACTOR; round++) {
      for (const [, choose, fault] of FAULTS) await fault(cluster, run, choose)
    }
    const summary = await run.check()
    expect(summary.acknowledged).toBeGreaterThan(FAULTS.length * MORE_WRITES)
    console.log(`faults under load: ${JSON.stringify(summary)} ${run.load.summary}`)

    await expectNoStaleReads(cluster)
  })
})

/** Checks that a paused leader serves no stale read when it resumes. */
async function expectNoStaleReads(cluster: ProcessCluster): Promise<void> {
  const key = Buffer.from('read')
  for (let round = 0; round < 2 * TEST_FACTOR; round++) {
    const old = await cluster.leader()
    await old.ok('KV.Put', { key, value: Buffer.from(`old ${round}`) })
    old.pause()
    const next = await cluster.leader()
    await next.ok('KV.Put', { key, value: Buffer.from(`new ${round}`) })
    // These reads wait in its socket, and are the first input that it sees.
    const reads = Array.from({ length: 20 }, () => old.call('KV.Range', { key }))
    await elapse(100)
    old.resume()
    const answers = await Promise.all(reads)
    const values = answers.flatMap((it) => (it.ok ? [String(it.response['kvs'][0].value)] : []))
    expect(values.filter((value) => value !== `new ${round}`)).toEqual([])
    await cluster.ready()
  }
}
