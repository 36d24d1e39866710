/** Disk faults: power cuts, full disks, failing system calls, stalls and corruption. */

import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import type { SeededRandom } from '../../support/seeded-random.ts'
import { BALLAST_BYTES } from '../edge/ballast.ts'
import { addMember, removeMember } from '../members.ts'
import type { Disturbance, Fault, Rig, Site } from '../ports.ts'
import { leaderOf } from '../targets.ts'
import { DAMAGE_ERROR, damageOne, type DamagedFile } from './damaged-files.ts'
import { serversIn, stopAll } from './server-processes.ts'
import { NEEDS_IMAGES, NEEDS_STRACE, NEEDS_TMPFS, needsProgram, shell } from './shell.ts'
import { FailingCalls, withoutSync, type FailingCall } from './strace.ts'
import { Ext4Volume, filesBelow, TmpfsVolume } from './volumes.ts'

const EVERY_SIZE = [1, 3] as const
const DISKS = 'disks'
const IMAGES: Rig = { volume: async (member) => await Ext4Volume.make(member) }
const SMALL_DISKS: Rig = { volume: async (member) => await TmpfsVolume.make(member, '256m') }
/** Prevents LevelDB from rotating files during the run, so that only the newest writes are lost. */
const NO_CHECKPOINTS = ['--snapshot-count', '100000']
const FAILED_WITHIN_MS = 4000
const ASK_AGAIN_MS = 20
/** The target is one second. The rest allows for a busy machine. */
const EXIT_DEADLINE_MS = 4000
const CONTROL_LOAD_MS = 400
/** The one-line log messages that an operator may see when a disk fails. */
const DISK_ERROR = /failed: |is not writable: |is on a failing disk: |cannot /

function imageOf(site: Site, member: ClusterMember): Ext4Volume | undefined {
  const volume = volumeOf(site, member)
  return volume instanceof Ext4Volume ? volume : undefined
}

/** Members that were added later use plain folders. */
function volumeOf(site: Site, member: ClusterMember): unknown {
  try {
    return site.volumeOf(member.name)
  } catch {
    return undefined
  }
}

async function victimOf(site: Site, draws: SeededRandom): Promise<ClusterMember> {
  return draws.chance(0.5) ? await leaderOf(site, draws) : draws.pick(site.cluster.members)
}

async function cutPower(site: Site, victims: readonly ClusterMember[]): Promise<void> {
  const volumes = victims.flatMap((member) => imageOf(site, member) ?? [])
  site.note(`power cut of ${victims.map(({ name }) => name).join(', ')}`)
  // Another fault may try to restart a victim while its disk is being replaced.
  for (const victim of victims) victim.switchPower(false)
  await stopAll((await Promise.all(volumes.map(({ path }) => serversIn(path)))).flat())
  await Promise.all(volumes.map(async (volume) => await volume.keep()))
  for (const victim of victims) await victim.kill9()
  for (const volume of volumes) await volume.goBack()
  for (const victim of victims) victim.switchPower(true)
}

function restart(site: Site, member: ClusterMember): void {
  if (member.isRunning || !site.cluster.members.includes(member)) return
  site.note(`start ${member.name}`)
  member.relaunch()
}

function downUntilUndone(site: Site, victims: readonly ClusterMember[]): Disturbance {
  const undo = (): Promise<void> => {
    for (const victim of victims) restart(site, victim)
    return Promise.resolve()
  }
  return { touches: { members: victims }, undo }
}

const powerCut: Fault = {
  name: 'power-cut',
  about: 'the power of one member or of all is cut, which loses unsynced writes',
  nodes: EVERY_SIZE,
  needs: NEEDS_IMAGES,
  rig: IMAGES,
  alone: DISKS,
  apply: async (site, draws) => {
    const { members } = site.cluster
    const victims = draws.chance(0.6) ? [...members] : [await victimOf(site, draws)]
    await cutPower(site, victims)
    return downUntilUndone(site, victims)
  },
}

const powerCutWithoutSync: Fault = {
  name: 'power-cut-without-sync',
  about: 'negative control: no sync reaches the disk, and the power of all is cut',
  nodes: EVERY_SIZE,
  needs: [...NEEDS_IMAGES, ...NEEDS_STRACE],
  rig: {
    ...IMAGES,
    wrap: (_member, command) => withoutSync(command),
    flags: [...NO_CHECKPOINTS, '--unsafe-no-fsync'],
  },
  mustBeCaught: 'lost-write',
  apply: async (site) => {
    const victims = [...site.cluster.members]
    for (const member of victims) {
      const path = imageOf(site, member)?.path
      if (path !== undefined) await shell('sync', '--file-system', path)
    }
    await site.elapse(CONTROL_LOAD_MS)
    await cutPower(site, victims)
    return downUntilUndone(site, victims)
  },
}

/** Waits a while for the process to exit by itself, and checks how it exited. */
async function expectCleanExit(site: Site, member: ClusterMember): Promise<void> {
  for (let waited = 0; member.isRunning && waited < FAILED_WITHIN_MS; waited += ASK_AGAIN_MS) {
    await site.elapse(ASK_AGAIN_MS)
  }
  if (member.isRunning) site.note(`${member.name} keeps running`)
  else checkEnd(site, member, await member.exited())
}

function checkEnd(
  site: Site,
  member: ClusterMember,
  { code, signal }: { readonly code: number | null; readonly signal: string | null },
): void {
  if (!member.endedByItself) return // another fault stopped it
  const last = lastLineOf(member)
  site.note(`${member.name} exited with ${code ?? signal}: ${last.slice(0, 300)}`)
  const isExplained = DISK_ERROR.test(last) || DAMAGE_ERROR.test(last)
  if (code === 1 && isExplained && !/\\n\s+at /.test(last)) return
  throw new Error(
    `${member.name} exited with ${code ?? signal} and without an explanation: ${last}`,
  )
}

const diskFull: Fault = {
  name: 'disk-full',
  about: 'the disk of one member or of all is full',
  nodes: EVERY_SIZE,
  needs: NEEDS_TMPFS,
  rig: SMALL_DISKS,
  alone: DISKS,
  endsProcesses: true,
  apply: async (site, draws) => {
    const { members } = site.cluster
    const victims = draws.chance(0.3) ? [...members] : [await victimOf(site, draws)]
    const volumes = victims.flatMap((member) => smallDiskOf(site, member) ?? [])
    for (const volume of volumes) await volume.shrinkTo(draws.below(60) * 1024)
    site.note(`disk full on ${victims.map(({ name }) => name).join(', ')}`)
    await Promise.all(victims.map(async (victim) => await expectCleanExit(site, victim)))
    return { touches: { members: victims }, undo: () => freeSpace(site, victims) }
  },
}

const diskFullAtStart: Fault = {
  name: 'disk-full-at-start',
  about: 'a member is started on a full disk',
  nodes: EVERY_SIZE,
  needs: NEEDS_TMPFS,
  rig: SMALL_DISKS,
  alone: DISKS,
  endsProcesses: true,
  apply: async (site, draws) => {
    const victim = await victimOf(site, draws)
    const volume = smallDiskOf(site, victim)
    await victim.kill9()
    await volume?.shrinkTo(draws.below(4) * 4096)
    restart(site, victim)
    await expectCleanExit(site, victim)
    return { touches: { members: [victim] }, undo: () => freeSpace(site, [victim]) }
  },
}

/**
 * The load may use up the rest, so the member may exit. But a backup is a read, and needs no room.
 */
const diskNearlyFull: Fault = {
  name: 'disk-nearly-full',
  about: 'a member has less room than its keys take, and a snapshot is saved to another disk',
  nodes: EVERY_SIZE,
  needs: NEEDS_TMPFS,
  // A checkpoint, a compaction or a start would write the ballast to a table, which cannot fit.
  rig: { ...SMALL_DISKS, hasBallast: true, hasPlainLoad: true, flags: NO_CHECKPOINTS },
  alone: DISKS,
  // These faults start members that they do not list as touched.
  notWith: ['rolling-restart', 'lose-lone-leader', 'move-while-away'],
  endsProcesses: true,
  apply: async (site, draws) => {
    const member = await victimOf(site, draws)
    const volume = smallDiskOf(site, member)
    await volume?.shrinkTo(BALLAST_BYTES / 2)
    site.note(`the disk of ${member.name} is nearly full`)
    const attempt = (): Promise<void> => site.subjects.saveSnapshot(member.clientUrl)
    return {
      touches: { members: [member] },
      duty: { member, party: `a snapshot of ${member.name}`, attempt },
      undo: () => freeSpace(site, [member]),
    }
  },
}

/**
 * LevelDB reports a failed background write at the next write, which may come after the space is
 * back. So a process that has outlived the full disk is restarted if it exits with that error.
 */
async function freeSpace(site: Site, members: readonly ClusterMember[]): Promise<void> {
  for (const member of members) {
    await smallDiskOf(site, member)?.resize('256m')
    if (!member.isRunning) continue
    member.onExit(({ code }) => {
      const isExplained = code === 1 && lastLineOf(member).includes('No space left on device')
      if (member.endedByItself && isExplained) restart(site, member)
    })
  }
}

function lastLineOf(member: ClusterMember): string {
  return member.output.trimEnd().split('\n').at(-1) ?? ''
}

function smallDiskOf(site: Site, member: ClusterMember): TmpfsVolume | undefined {
  const volume = volumeOf(site, member)
  return volume instanceof TmpfsVolume ? volume : undefined
}

/** The failing calls are chosen late, once the file names are known. */
function failing(
  name: string,
  about: string,
  choose: (draws: SeededRandom, files: readonly string[]) => FailingCall,
): Fault {
  return {
    name,
    about,
    nodes: EVERY_SIZE,
    needs: NEEDS_STRACE,
    alone: DISKS,
    endsProcesses: true,
    apply: async (site, draws) => {
      const victim = await victimOf(site, draws)
      const [pid] = await serversIn(victim.dataDirectory)
      const touches = { members: [victim] }
      if (pid === undefined) return { touches, undo: () => Promise.resolve() }
      const call = choose(draws, await filesBelow(victim.dataDirectory))
      site.note(`${call.calls} of ${victim.name} fail with ${call.error}`)
      const calls = await FailingCalls.of(pid, call)
      await expectCleanExit(site, victim)
      const took = await calls.msFromFailureToEnd()
      if (took !== undefined) site.note(`it exited ${took.toFixed(0)} ms after the first failure`)
      if (took !== undefined && took > EXIT_DEADLINE_MS)
        throw new Error(`it kept running for ${took} ms`)
      return { touches, undo: async () => await calls.stop() }
    },
  }
}

const logFiles = (files: readonly string[]): string[] =>
  files.filter((file) => /\/log\/segment-\d+\/\d+\.log$/.test(file))
const failingSync = failing(
  'sync-fails',
  'fdatasync fails with EIO, once or from then on',
  (draws) => ({
    calls: 'fdatasync',
    error: 'EIO',
    nth: draws.between(1, 20),
    goesOn: draws.chance(0.5),
  }),
)

const failingLogWrite = failing(
  'log-write-fails',
  'a write to the Raft log fails with EIO or ENOSPC',
  (draws, files) => ({
    calls: 'write,pwrite64,writev,pwritev',
    error: draws.pick(['EIO', 'ENOSPC']),
    nth: draws.between(1, 20),
    goesOn: draws.chance(0.5),
    paths: logFiles(files),
  }),
)

const diskStall: Fault = {
  name: 'disk-stall',
  about: 'the disk of a member stalls for 0.1 to 3 s',
  nodes: EVERY_SIZE,
  needs: [...NEEDS_IMAGES, needsProgram('fsfreeze')],
  rig: IMAGES,
  alone: DISKS,
  lastsMs: [100, 500],
  apply: async (site, draws) => {
    const victim = await victimOf(site, draws)
    const disk = imageOf(site, victim)?.disk
    const stallMs = draws.between(100, 3000)
    site.note(`the disk of ${victim.name} stalls for ${stallMs} ms`)
    disk?.freeze()
    // Thaws on a separate timer, because a process with blocked writes cannot be killed.
    const thawed = site.elapse(stallMs).then(() => disk?.thaw())
    return { touches: { members: [victim] }, undo: async () => await thawed }
  },
}

/** Damages only a minority: one member of three. */
const damage: Fault = {
  name: 'damaged-file',
  about:
    'a file of a stopped member is truncated or has a flipped bit; if refused, it is restored or replaced',
  nodes: [3],
  endsProcesses: true,
  finishesLast: true,
  alone: DISKS,
  apply: async (site, draws) => {
    const victim = await victimOf(site, draws)
    await victim.kill9()
    const damaged = await damageOne(victim.dataDirectory, draws)
    site.note(`${victim.name}: ${damaged.what}`)
    restart(site, victim)
    await expectCleanExit(site, victim)
    const isRefused = !victim.isRunning
    const isReplaced = draws.chance(0.5)
    const undo = async (): Promise<void> => {
      if (isRefused) await repair(site, victim, damaged, isReplaced)
    }
    return { touches: { members: [victim] }, undo }
  },
}

async function repair(
  site: Site,
  victim: ClusterMember,
  damaged: DamagedFile,
  isReplaced: boolean,
): Promise<void> {
  if (!site.cluster.members.includes(victim)) return
  await victim.kill9() // it was restarted in the meantime, and is about to exit again
  if (!isReplaced) {
    await damaged.putBack()
    restart(site, victim)
    return
  }
  await removeMember(site, victim)
  await addMember(site, { isLearner: false })
}

export const DISK_FAULTS: readonly Fault[] = [
  powerCut,
  powerCutWithoutSync,
  diskFull,
  diskFullAtStart,
  diskNearlyFull,
  failingSync,
  failingLogWrite,
  diskStall,
  damage,
]
