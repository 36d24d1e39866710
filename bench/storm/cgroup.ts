/**
 * Control groups that limit a member's memory, its CPU time, or the speed at which it writes to a
 * disk.
 */

import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { whenFree } from './cleanup.ts'
import type { Cleanup } from './cleanup.ts'

const ROOT = '/sys/fs/cgroup'

type Controller = 'memory' | 'blkio' | 'cpu'

export interface CgroupParent {
  readonly version: 1 | 2
  readonly folder: string
}

/**
 * Chooses the parent of new groups from the text of /proc/self/cgroup. In version 1 that is our own
 * group. Version 2 gives no controllers to the children of a group with processes, so it is the
 * group above ours.
 */
export function cgroupParent(membership: string, controller: Controller): CgroupParent {
  const groups = [...membership.matchAll(/^\d+:([^:]*):(.*)$/gm)]
  const own = groups.find(([, controllers]) => controllers!.split(',').includes(controller))
  if (own !== undefined) return { version: 1, folder: posix.join(ROOT, controller, own[2]!) }
  const unified = groups.find(([, controllers]) => controllers === '')?.[2] ?? '/'
  return { version: 2, folder: posix.join(ROOT, posix.dirname(unified)) }
}

/** The groups of one member. Each method throws if the machine does not allow it. */
export class Cgroups {
  readonly #cleanup: Cleanup
  readonly #name = `quorate-bench-${randomUUID()}`
  readonly #folders = new Set<string>()
  #memoryEvents: string | undefined

  constructor(cleanup: Cleanup) {
    this.#cleanup = cleanup
  }

  limitMemory(bytes: number): void {
    const { version, folder } = this.#group('memory')
    const [limit, swap, events] =
      version === 1
        ? ['memory.limit_in_bytes', 'memory.memsw.limit_in_bytes', 'memory.oom_control']
        : ['memory.max', 'memory.swap.max', 'memory.events']
    set(folder, limit, bytes)
    // Version 1 limits memory and swap together.
    if (existsSync(join(folder, swap))) set(folder, swap, version === 1 ? bytes : 0)
    this.#memoryEvents = join(folder, events)
  }

  /** Where no group can be made, returns the flags that take its place for a member of Quorate. */
  limitMemoryOrFlags(mib: number): string[] {
    try {
      this.limitMemory(mib * 2 ** 20)
      return []
    } catch {
      console.error('cannot create a control group; the member gets --memory-budget instead')
      return [`--memory-budget=${mib}MiB`]
    }
  }

  /** The quota is for the default period of 100 ms, as in Kubernetes. */
  limitCpu(milliCores: number): void {
    const { version, folder } = this.#group('cpu')
    set(folder, version === 1 ? 'cpu.cfs_quota_us' : 'cpu.max', milliCores * 100)
  }

  /** Lets the group run before other processes, so that it gets its quota on a busy machine. */
  preferCpu(): void {
    const { version, folder } = this.#group('cpu')
    if (version === 1) set(folder, 'cpu.shares', 102_400)
    else set(folder, 'cpu.weight', 10_000)
  }

  /** Limits the writes to a device such as "7:0". Infinity lifts the limit. */
  limitWrites(device: string, bytesPerSecond: number): void {
    const { version, folder } = this.#group('blkio')
    const limit = Number.isFinite(bytesPerSecond) ? bytesPerSecond : undefined
    if (version === 1) set(folder, 'blkio.throttle.write_bps_device', `${device} ${limit ?? 0}`)
    else set(folder, 'io.max', `${device} wbps=${limit ?? 'max'}`)
  }

  /** Whether the kernel has killed a process for exceeding the memory limit. */
  get hasKilled(): boolean {
    if (this.#memoryEvents === undefined) return false
    return /^oom_kill [1-9]/m.test(readFileSync(this.#memoryEvents, 'latin1'))
  }

  /** Moves a running process into the groups. */
  add(pid: number): void {
    for (const folder of this.#folders) set(folder, 'cgroup.procs', pid)
  }

  /**
   * Returns a command that joins the groups first, so that the program sees its limit at startup.
   */
  around(command: readonly string[]): string[] {
    const joinGroup = ['sh', '-c', 'echo $$ > "$0/cgroup.procs" && exec "$@"']
    return [...[...this.#folders].flatMap((folder) => [...joinGroup, folder]), ...command]
  }

  #group(controller: Controller): CgroupParent {
    const parent = cgroupParent(readFileSync('/proc/self/cgroup', 'latin1'), controller)
    const folder = join(parent.folder, this.#name)
    if (!this.#folders.has(folder)) {
      mkdirSync(folder)
      this.#folders.add(folder)
      this.#cleanup.add(() => whenFree(() => rmdirSync(folder)))
    }
    return { version: parent.version, folder }
  }
}

/** Never creates the file, so it fails in a folder that is not a cgroup. */
function set(folder: string, file: string, value: number | string): void {
  writeFileSync(join(folder, file), String(value), { flag: 'r+' })
}
