/**
 * Disks for data directories: an ext4 image on a loop device, whose power can be cut, and a tmpfs
 * that can fill up. They are removed on disposal and on process exit.
 *
 * An image models a power cut because its file contains what ext4 sent to the device, but not the
 * page cache. When it is mounted again, it replays its journal as after a boot. The image is kept
 * in memory if possible, so that flushes take no time.
 */

import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { open, readdir, readFile, rename, rm, statfs } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { SeededRandom } from '../../support/seeded-random.ts'
import { createImage, LoopDisk } from '../../support/storage/loop-disk.ts'
import type { DataVolume } from '../ports.ts'
import { until } from '../../support/until.ts'
import { killAll, serversIn } from './server-processes.ts'
import { shell, shellAtExit } from './shell.ts'

const UNMOUNT_TIMEOUT_MS = 5000
const QUIET_TIMEOUT_MS = 20_000
const IMAGE_BYTES = 96 * 1024 * 1024
/** Disables periodic journal commits, so that a cut keeps only explicit syncs. */
const MOUNT_OPTIONS = 'noatime,commit=3600'
/** Also disables ext4's help for programs that rename without a sync. */
const HARSH = `${MOUNT_OPTIONS},noauto_da_alloc`
const MKFS = ['-J', 'size=4', '-E', 'lazy_itable_init=0,lazy_journal_init=0']

/** A mount point that outlives this process only after a SIGKILL. */
class Mounted {
  readonly folder: string
  readonly path: string
  readonly #onExit = (): void => {
    shellAtExit('umount', '--lazy', this.path)
    rmSync(this.folder, { recursive: true, force: true })
  }
  readonly #onSignal = (): void => process.exit(130)

  constructor(name: string) {
    const base = existsSync('/dev/shm') ? '/dev/shm' : tmpdir()
    this.folder = mkdtempSync(join(base, `quorate-disk-${name}-`))
    this.path = join(this.folder, 'mount')
    mkdirSync(this.path)
    process.on('exit', this.#onExit)
    process.on('SIGINT', this.#onSignal)
    process.on('SIGTERM', this.#onSignal)
  }

  /** A just-killed process may hold the mount for a moment. A just-started one is killed. */
  async unmount(): Promise<void> {
    await until(
      `${this.path} is free`,
      async () => {
        await killAll(await serversIn(this.path))
        await shell('umount', this.path)
        return true
      },
      UNMOUNT_TIMEOUT_MS,
    )
  }

  async dispose(): Promise<void> {
    await this.unmount().catch(() => shellAtExit('umount', '--lazy', this.path))
    await rm(this.folder, { recursive: true, force: true })
    process.removeListener('exit', this.#onExit)
    process.removeListener('SIGINT', this.#onSignal)
    process.removeListener('SIGTERM', this.#onSignal)
  }
}

export class Ext4Volume implements DataVolume {
  readonly disk: LoopDisk
  readonly #mounted: Mounted
  readonly #copy: string

  private constructor(mounted: Mounted, isHarsh: boolean) {
    const image = createImage(join(mounted.folder, 'image'), IMAGE_BYTES, MKFS)
    this.disk = new LoopDisk(image, mounted.path, isHarsh ? HARSH : MOUNT_OPTIONS)
    this.#mounted = mounted
    this.#copy = join(mounted.folder, 'copy')
  }

  static async make(name: string, isHarsh = false): Promise<Ext4Volume> {
    const mounted = new Mounted(name)
    try {
      return new Ext4Volume(mounted, isHarsh)
    } catch (error) {
      await mounted.dispose()
      throw error
    }
  }

  get path(): string {
    return this.#mounted.path
  }

  /**
   * Copies the disk as it is now. Every process on it must be stopped, with no system call pending.
   * If the kernel writes to the image during the copy, the copy is repeated, because it would not
   * show a single point in time.
   */
  async keep(): Promise<void> {
    await until(
      `nothing is written to ${this.path}`,
      async () => {
        const before = await writesOf(this.disk)
        await shell('cp', '--sparse=always', this.disk.image, this.#copy)
        const isQuiet = before.endsWith(' 0') && before === (await writesOf(this.disk))
        return isQuiet ? true : undefined
      },
      QUIET_TIMEOUT_MS,
    )
  }

  /** Restores the copy, like a boot after the cut. No process may be using the disk. */
  async goBack(): Promise<void> {
    await this.#mounted.unmount()
    await rename(this.#copy, this.disk.image)
    this.disk.mount()
  }

  /** Syncs a random file, like the kernel's background writeback. */
  async writeSomethingBack(draws: SeededRandom): Promise<void> {
    const files = await filesBelow(this.path)
    if (files.length === 0) return
    const handle = await open(draws.pick(files), 'r').catch(() => undefined)
    await handle?.datasync().catch(() => undefined)
    await handle?.close()
  }

  async dispose(): Promise<void> {
    this.disk.thaw()
    await this.#mounted.dispose()
  }
}

/** Returns the device's counts of completed writes and of requests in flight. */
async function writesOf({ device }: LoopDisk): Promise<string> {
  const stat = (await readFile(`/sys/dev/block/${device}/stat`, 'utf8')).trim().split(/\s+/)
  return `${stat[4]} ${stat[8]}`
}

export class TmpfsVolume implements DataVolume {
  readonly #mounted: Mounted

  private constructor(mounted: Mounted) {
    this.#mounted = mounted
  }

  /** `size` uses the syntax of mount. */
  static async make(name: string, size: string): Promise<TmpfsVolume> {
    const volume = new TmpfsVolume(new Mounted(name))
    try {
      await shell('mount', '-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', volume.path)
      return volume
    } catch (error) {
      await volume.dispose()
      throw error
    }
  }

  get path(): string {
    return this.#mounted.path
  }

  async resize(size: string): Promise<void> {
    await shell('mount', '-o', `remount,size=${size}`, this.path)
  }

  async usedBytes(): Promise<number> {
    const { blocks, bfree, bsize } = await statfs(this.path)
    return (blocks - bfree) * bsize
  }

  /** Leaves about this many bytes free. Linux refuses if the files outgrow that in the meantime. */
  async shrinkTo(freeBytes: number): Promise<void> {
    await until(`shrink ${this.path}`, async () => {
      await this.resize(String((await this.usedBytes()) + freeBytes))
      return true
    })
  }

  async dispose(): Promise<void> {
    await this.#mounted.dispose()
  }
}

/** Skips files that vanish during the scan. */
export async function filesBelow(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => [])
  const found: string[] = []
  for (const entry of entries) {
    const path = join(folder, entry.name)
    if (entry.isDirectory()) found.push(...(await filesBelow(path)))
    else if (entry.isFile()) found.push(path)
  }
  return found.sort()
}
