/** Clients that freeze, read slowly, or send a burst. */

import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import type { SeededRandom } from '../../support/seeded-random.ts'
import { untilUndone } from '../background-work.ts'
import type { Disturbance, Fault, MemberDuty, Site } from '../ports.ts'
import { ListReader } from './list-reader.ts'

const EVERY_SIZE = [1, 3] as const
/** Large responses get an eighth of this budget, so the lists below overfill it. */
const READERS = {
  nodes: EVERY_SIZE,
  rig: { hasBallast: true, flags: ['--memory-budget', '512MiB'] },
  outlastsRecovery: true,
} as const
const LISTS = 8
const SLOW_BYTES_PER_SECOND = 1_000_000
const RETRY_PAUSE_MS = 200
const BURST = 3000

async function list(member: ClusterMember, bytesPerSecond: number): Promise<void> {
  const reader = new ListReader(member)
  await reader.readList(bytesPerSecond).finally(() => reader.close())
}

function listDuty(member: ClusterMember, party: string, bytesPerSecond: number): MemberDuty {
  return {
    member,
    party: `${party} of ${member.name}`,
    attempt: () => list(member, bytesPerSecond),
  }
}

function frozenReaders({ cluster }: Site, draws: SeededRandom): Promise<Disturbance> {
  const readers = cluster.awake.map((member) => new ListReader(member))
  for (const reader of readers) for (let n = 0; n < LISTS; n++) reader.ignoreList()
  return Promise.resolve({
    touches: {},
    duty: listDuty(draws.pick(cluster.members), 'a fast reader', Infinity),
    undo: () => Promise.resolve(readers.forEach((reader) => reader.close())),
  })
}

async function slowReaders(site: Site, draws: SeededRandom): Promise<Disturbance> {
  const member = draws.pick(site.cluster.members)
  let readers: ListReader[] = []
  const stop = await untilUndone(site, async () => {
    readers = Array.from({ length: LISTS }, () => new ListReader(member))
    await Promise.allSettled(readers.map((reader) => reader.readList(SLOW_BYTES_PER_SECOND)))
    for (const reader of readers) reader.close()
    await site.elapse(RETRY_PAUSE_MS)
  })
  const undo = (): Promise<void> => {
    for (const reader of readers) reader.close()
    return stop()
  }
  return { touches: {}, duty: listDuty(member, 'a slow reader', SLOW_BYTES_PER_SECOND), undo }
}

function stopSubjects({ subjects: { active } }: Site): Promise<Disturbance> {
  for (const subject of active) subject.signal('SIGSTOP')
  const undo = (): Promise<void> => Promise.resolve(active.forEach((one) => one.signal('SIGCONT')))
  return Promise.resolve({ touches: { subjects: true }, undo })
}

async function burst({ subjects }: Site): Promise<Disturbance> {
  await subjects.startProgram('the bursting program', { burst: BURST })
  return { touches: {}, undo: () => Promise.resolve() }
}

export const CLIENT_FAULTS: readonly Fault[] = [
  {
    ...READERS,
    name: 'frozen-readers',
    about: 'a client of each member asks for large lists, and reads nothing',
    apply: frozenReaders,
  },
  {
    ...READERS,
    name: 'slow-readers',
    about: 'clients of one member read large lists at 1 MB/s',
    apply: slowReaders,
  },
  {
    name: 'stop-subjects',
    about: 'SIGSTOP of the program, the commands and the standby, 3 to 20 s',
    nodes: EVERY_SIZE,
    lastsMs: [3000, 20_000],
    apply: stopSubjects,
  },
  {
    name: 'burst',
    about: `a program sends ${BURST} requests of 10 kB at once`,
    nodes: EVERY_SIZE,
    alone: 'disks', // the burst would fill a small one
    apply: burst,
  },
]
