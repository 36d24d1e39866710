/** Three members with a memory limit each, and the faults that a storm inflicts on them. */

import { accessSync, constants, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createImage, LoopDisk, runDiskTool } from '../../test/support/storage/loop-disk.ts'
import { ServerCluster } from '../servers/server-cluster.ts'
import type { ServerProcess, Target } from '../servers/server-process.ts'
import { Cgroups } from './cgroup.ts'
import { Cleanup, whenFree } from './cleanup.ts'
import { Clients } from './clients.ts'
import type { Fault } from './storms.ts'

const PROBE_LIMIT_BYTES = 2 ** 29
const MEMBERS = 3
const SLOW_BYTES_PER_SECOND = 1_000_000
const IMAGE_BYTES = 4 * 2 ** 30
const MOUNT_LIMIT_MS = 10_000

export interface Member {
  readonly process: ServerProcess
  readonly cgroups: Cgroups
  /** Holds the state but not the log. Only a storm that slows a disk down has it. */
  readonly disk: LoopDisk | undefined
}

export interface Setup {
  readonly target: Target
  readonly faults: readonly Fault[]
  readonly parentDir: string
  readonly hasCgroups: boolean
  readonly memoryMib: number
  /** The storm's Go program. */
  readonly program: string
}

export class StormCluster {
  /** The first leader, and then its followers. */
  readonly members: readonly Member[]
  readonly #faults: readonly Fault[]
  readonly #backup: LoopDisk | undefined

  private constructor(members: Member[], faults: readonly Fault[], backup: LoopDisk | undefined) {
    this.members = members
    this.#faults = faults
    this.#backup = backup
  }

  static async start(setup: Setup, cleanup: Cleanup): Promise<StormCluster> {
    const { target, faults, hasCgroups, memoryMib } = setup
    const folder = newFolder(setup.parentDir, cleanup)
    const diskFor = (fault: Fault, name: string): LoopDisk | undefined =>
      faults.includes(fault) ? mountDisk(join(folder, name), cleanup) : undefined
    const hasLatency = faults.includes('read-latency')
    const backup = diskFor('hung-backup', 'backup')
    const parts: Omit<Member, 'process'>[] = []
    for (let n = 1; n <= MEMBERS; n++) {
      const disk =
        hasLatency && n === 1
          ? await mountWithLatency(join(folder, 'state1'), setup.program, cleanup)
          : diskFor('slow-disk', `state${n}`)
      const cgroups = new Cgroups(cleanup)
      if (hasCgroups) cgroups.limitMemory(memoryMib * 2 ** 20)
      if (disk !== undefined) cgroups.limitWrites(disk.device, Infinity)
      parts.push({ disk, cgroups })
    }
    const commandOf = (index: number): string[] => {
      const { disk, cgroups } = parts[index]!
      return cgroups.around([
        ...target.command,
        ...(hasCgroups || target.kind === 'etcd' ? [] : [`--memory-limit=${memoryMib}MiB`]),
        ...(disk === undefined ? [] : [`--wal-dir=${join(folder, `log${index + 1}`)}`]),
        ...(backup === undefined
          ? []
          : [`--backup-to=${join(backup.folder, 'backup')}`, '--backup-every=5s']),
      ])
    }
    const dataDirOf = (index: number) => parts[index]!.disk?.folder
    const layout = { nodes: MEMBERS, dataDir: folder, dataDirOf, commandOf, cleanup }
    const servers = await ServerCluster.start(target, layout)
    const members = servers.members.map((process, index) => ({ process, ...parts[index]! }))
    const leader = await servers.leader()
    // The clients make the member with the latency the leader, once they have filled the store.
    const first = hasLatency ? members[0]?.process : leader
    members.sort((a, b) => Number(b.process === first) - Number(a.process === first))
    const cluster = new StormCluster(members, faults, backup)
    cleanup.add(() => cluster.heal())
    return cluster
  }

  /** The members' addresses. Clients use the first: the leader's, unless a fault disables it. */
  get addresses(): string[] {
    const all = this.members.map(({ process }) => `${process.host}:${process.port}`)
    const isLeaderHit = this.#faults.some(
      (fault) => fault === 'slow-disk' || fault === 'frozen-leader',
    )
    return isLeaderHit ? [...all.slice(1), all[0]!] : all
  }

  /** The leader's disk is the slow one, unless the leader is going to be frozen. */
  harmDisks(): void {
    const { cgroups, disk } = this.members[this.#faults.includes('frozen-leader') ? 2 : 0]!
    if (disk !== undefined && this.#faults.includes('slow-disk')) {
      cgroups.limitWrites(disk.device, SLOW_BYTES_PER_SECOND)
    }
    this.#backup?.freeze()
  }

  freezeLeader(): void {
    if (this.#faults.includes('frozen-leader')) this.members[0]!.process.signal('SIGSTOP')
  }

  heal(): void {
    this.#backup?.thaw()
    for (const { process, cgroups, disk } of this.members) {
      process.signal('SIGCONT')
      if (disk !== undefined) cgroups.limitWrites(disk.device, Infinity)
    }
  }
}

/** Why this machine cannot limit memory or cause a fault; undefined where it can. */
export function findObstacles(parentDir: string): Partial<Record<Fault | 'memory', string>> {
  const newDisk = (cleanup: Cleanup): LoopDisk =>
    mountDisk(join(newFolder(parentDir, cleanup), 'disk'), cleanup)
  return {
    ...findMemoryObstacle(),
    ...attempt('slow-disk', 'slow down a loop device', (cleanup) => {
      const { device } = newDisk(cleanup)
      new Cgroups(cleanup).limitWrites(device, SLOW_BYTES_PER_SECOND)
    }),
    ...attempt('read-latency', 'outgrow the memory on a FUSE disk', (cleanup) => {
      accessSync('/dev/fuse', constants.W_OK)
      newDisk(cleanup)
      new Cgroups(cleanup).limitMemory(PROBE_LIMIT_BYTES)
    }),
    ...attempt('hung-backup', 'freeze a loop device', (cleanup) => {
      const disk = newDisk(cleanup)
      disk.freeze()
      disk.thaw()
    }),
  }
}

/** Like `findObstacles`, but mounts no disk. */
export function findMemoryObstacle(): { readonly memory?: string } {
  return attempt('memory', 'make a memory cgroup', (cleanup) =>
    new Cgroups(cleanup).limitMemory(PROBE_LIMIT_BYTES),
  )
}

function attempt(
  name: string,
  goal: string,
  action: (cleanup: Cleanup) => void,
): Record<string, string> {
  const cleanup = new Cleanup()
  try {
    action(cleanup)
    return {}
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    const reason =
      process.getuid?.() === 0 ? (code ?? message.trim().split('\n').at(-1)) : 'not root'
    return { [name]: `cannot ${goal} (${reason})` }
  } finally {
    cleanup.run()
  }
}

function mountDisk(folder: string, cleanup: Cleanup, image = newImage(folder)): LoopDisk {
  mkdirSync(folder)
  const disk = new LoopDisk(image, folder, 'noinit_itable')
  cleanup.add(() => whenFree(() => runDiskTool('umount', folder)))
  return disk
}

/** Mounts a disk whose reads take 1 ms each. `program` serves it; see `go/latency.go`. */
async function mountWithLatency(
  folder: string,
  program: string,
  cleanup: Cleanup,
): Promise<LoopDisk> {
  const served = `${folder}.served`
  mkdirSync(served)
  const server = new Clients(program, ['latency', newImage(folder), served], 2)
  cleanup.add(() => server.kill())
  await server.first('ready', MOUNT_LIMIT_MS)
  // The kernel may release the loop device much later.
  cleanup.add(() => runDiskTool('umount', '--lazy', served))
  const disk = mountDisk(folder, cleanup, join(served, 'image'))
  // With direct I/O, the device serves several reads at once.
  runDiskTool('losetup', '--direct-io=on', runDiskTool('findmnt', '-no', 'SOURCE', folder))
  // The default varies, and decides how much is read around a record.
  writeFileSync(`/sys/class/bdi/${disk.device}/read_ahead_kb`, '128')
  return disk
}

function newImage(folder: string): string {
  return createImage(`${folder}.img`, IMAGE_BYTES, ['-E', 'lazy_journal_init=1'])
}

function newFolder(parentDir: string, cleanup: Cleanup): string {
  const folder = mkdtempSync(join(parentDir, 'quorate-bench-storm-'))
  cleanup.add(() => rmSync(folder, { recursive: true, force: true, maxRetries: 10 }))
  return folder
}
