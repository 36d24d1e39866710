/** Process faults: members are killed, paused or shut down gracefully. */

import { rmSync } from 'node:fs'
import type { SeededRandom } from '../support/seeded-random.ts'
import type { ClusterMember } from '../support/processes/cluster-member.ts'
import { until } from '../support/until.ts'
import { inBackground, untilUndone } from './background-work.ts'
import type { Disturbance, Fault, Site } from './ports.ts'
import { followerOf, leaderOf, othersThan } from './targets.ts'

const EVERY_SIZE = [1, 3] as const
const CLUSTER = [3] as const
const DOWN_MS = [200, 2500] as const
const STOPPED_MS = [500, 5000] as const
const ANSWER_MS = 5000
/** Long enough for many writes to reach the leader, but too short for it to step down. */
const ALONE_MS = 300

type Choice = (site: Site, draws: SeededRandom) => Promise<readonly ClusterMember[]>

const leader: Choice = async (site, draws) => [await leaderOf(site, draws)]
const follower: Choice = async (site, draws) => [await followerOf(site, draws)]
const everyone: Choice = ({ cluster }) => Promise.resolve(cluster.members)

function kill(choose: Choice) {
  return async (site: Site, draws: SeededRandom): Promise<Disturbance> => {
    const victims = [...(await choose(site, draws))]
    site.note(`kill -9 ${victims.map(({ name }) => name).join(', ')}`)
    await Promise.all(victims.map((victim) => victim.kill9()))
    return { touches: { members: victims }, undo: () => startAgain(site, victims) }
  }
}

function stop(choose: Choice) {
  return async (site: Site, draws: SeededRandom): Promise<Disturbance> => {
    const victims = [...(await choose(site, draws))]
    site.note(`SIGSTOP ${victims.map(({ name }) => name).join(', ')}`)
    for (const victim of victims) victim.pause()
    const undo = (): Promise<void> => {
      for (const victim of victims) victim.resume()
      return Promise.resolve()
    }
    return { touches: { members: victims }, undo }
  }
}

function terminate(choose: Choice) {
  return async (site: Site, draws: SeededRandom): Promise<Disturbance> => {
    const victims = [...(await choose(site, draws))]
    site.note(`SIGTERM ${victims.map(({ name }) => name).join(', ')}`)
    await Promise.all(victims.filter(({ isRunning }) => isRunning).map((one) => one.terminate()))
    return { touches: { members: victims }, undo: () => startAgain(site, victims) }
  }
}

function startAgain(site: Site, victims: readonly ClusterMember[]): Promise<void> {
  for (const victim of victims) {
    if (site.cluster.members.includes(victim) && !victim.isRunning) victim.relaunch()
  }
  return Promise.resolve()
}

/** Restarts the members in turn, each once the previous one responds again. */
async function rollingRestart(site: Site): Promise<Disturbance> {
  const restart = async (): Promise<void> => {
    for (const member of [...site.cluster.members]) {
      if (!member.isRunning) continue
      site.note(`restart ${member.name}`)
      await member.terminate()
      await startAgain(site, [member])
      await until(`${member.name} answers`, () => member.status(), ANSWER_MS).catch(() => undefined)
    }
  }
  return { touches: {}, undo: await inBackground(site, restart()) }
}

/** Kills and restarts one member many times, also while it is starting. */
async function crashLoop(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const victim = draws.pick(site.cluster.members)
  const undo = await untilUndone(site, async () => {
    await victim.kill9()
    await startAgain(site, [victim])
    await site.elapse(draws.between(50, 900))
  })
  return { touches: { members: [victim] }, undo }
}

/**
 * Stops the leader and then its successor, so that the first is needed while it is in an old term.
 */
async function stopInTurn(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const first = await stop(leader)(site, draws)
  await site.elapse(draws.between(2500, 3500))
  const second = await stop(leader)(site, draws)
  await first.undo()
  return second
}

/**
 * Lets the leader write alone, and continues without it. It must not have acknowledged anything.
 */
async function loseLoneLeader(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const lone = await leaderOf(site, draws)
  const followers = othersThan(site, lone)
  await stop(() => Promise.resolve(followers))(site, draws)
  await site.elapse(ALONE_MS)
  // Killing the followers too loses the entries that wait in their sockets.
  const { undo } = await kill(everyone)(site, draws)
  await startAgain(site, followers)
  return { touches: { members: [lone] }, undo }
}

/** Kills all members and wipes their disks, which loses acknowledged writes. */
async function forgetAll(site: Site): Promise<Disturbance> {
  const { members } = site.cluster
  await Promise.all(members.map((member) => member.kill9()))
  for (const { dataDirectory } of members) rmSync(dataDirectory, { recursive: true, force: true })
  return { touches: { members }, undo: () => startAgain(site, members) }
}

export const PROCESS_FAULTS: readonly Fault[] = [
  {
    name: 'kill-leader',
    about: 'kill -9 of the leader',
    nodes: EVERY_SIZE,
    lastsMs: DOWN_MS,
    apply: kill(leader),
  },
  {
    name: 'kill-follower',
    about: 'kill -9 of a follower',
    nodes: CLUSTER,
    lastsMs: DOWN_MS,
    apply: kill(follower),
  },
  {
    name: 'kill-all',
    about: 'kill -9 of all members at once',
    nodes: CLUSTER,
    lastsMs: [0, 500],
    apply: kill(everyone),
  },
  {
    name: 'crash-loop',
    about: 'kill -9 of one member, and again while it starts',
    nodes: EVERY_SIZE,
    lastsMs: [2000, 3500],
    apply: crashLoop,
  },
  {
    name: 'stop-leader',
    about: 'SIGSTOP of the leader, 0.5 to 5 s',
    nodes: EVERY_SIZE,
    lastsMs: STOPPED_MS,
    apply: stop(leader),
  },
  {
    name: 'stop-follower',
    about: 'SIGSTOP of a follower, 0.5 to 5 s',
    nodes: CLUSTER,
    lastsMs: STOPPED_MS,
    apply: stop(follower),
  },
  {
    name: 'stop-all',
    about: 'SIGSTOP of all members, 0.5 to 5 s',
    nodes: CLUSTER,
    lastsMs: STOPPED_MS,
    apply: stop(everyone),
  },
  {
    name: 'stop-in-turn',
    about: 'SIGSTOP of the leader, which continues when its successor is stopped',
    nodes: CLUSTER,
    lastsMs: [2500, 4000],
    apply: stopInTurn,
  },
  {
    name: 'lose-lone-leader',
    about: 'SIGSTOP of the followers, then kill -9 of all; the leader restarts last',
    nodes: CLUSTER,
    lastsMs: [3000, 4000],
    apply: loseLoneLeader,
  },
  {
    name: 'terminate-leader',
    about: 'SIGTERM and restart of the leader',
    nodes: EVERY_SIZE,
    lastsMs: DOWN_MS,
    apply: terminate(leader),
  },
  {
    name: 'rolling-restart',
    about: 'SIGTERM and restart of each member in turn',
    nodes: CLUSTER,
    lastsMs: [500, 1500],
    apply: rollingRestart,
  },
  {
    name: 'forget-all',
    about: 'negative control: all members are killed and their disks are wiped',
    nodes: EVERY_SIZE,
    lastsMs: [0, 500],
    mustBeCaught: 'lost-write',
    apply: forgetAll,
  },
]
