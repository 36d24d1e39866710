/** A file system of the benchmark's own, on a loop device, that a storm can slow down or freeze. */

import { execFileSync } from 'node:child_process'
import { mkdirSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Clients } from './clients.ts'
import { whenFree } from './cleanup.ts'
import type { Cleanup } from './cleanup.ts'

/** The image is sparse. */
const IMAGE_BYTES = 4 * 2 ** 30
const MOUNT_LIMIT_MS = 10_000

export class LoopDisk {
  readonly folder: string
  /** The major and minor number, such as "7:0". */
  readonly device: string
  #isFrozen = false

  /**
   * Mounts a new file system at `folder`, on an image from `newImage`. Throws without root. A direct
   * disk serves several reads at once.
   */
  constructor(folder: string, cleanup: Cleanup, image = newImage(folder), isDirect = false) {
    this.folder = folder
    mkdirSync(folder)
    // Unmounting also releases a loop device that `mount` has set up.
    run('mount', '-o', 'loop,noinit_itable', image, folder)
    cleanup.add(() => whenFree(() => run('umount', folder)))
    this.device = run('mountpoint', '--fs-devno', folder).trim()
    if (isDirect) run('losetup', '--direct-io=on', run('findmnt', '-no', 'SOURCE', folder).trim())
  }

  /** Returns a disk whose reads take 1 ms each. `program` serves it; see `go/latency.go`. */
  static async withLatency(folder: string, program: string, cleanup: Cleanup): Promise<LoopDisk> {
    const served = `${folder}.served`
    mkdirSync(served)
    const server = new Clients(program, ['latency', newImage(folder), served], 2)
    cleanup.add(() => server.kill())
    await server.first('ready', MOUNT_LIMIT_MS)
    // The kernel may release the loop device much later.
    cleanup.add(() => run('umount', '--lazy', served))
    const disk = new LoopDisk(folder, cleanup, join(served, 'image'), true)
    // The default varies, and decides how much is read around a record.
    writeFileSync(`/sys/class/bdi/${disk.device}/read_ahead_kb`, '128')
    return disk
  }

  /** Blocks every write until `thaw`. Not even SIGKILL ends a process that is blocked. */
  freeze(): void {
    run('fsfreeze', '--freeze', this.folder)
    this.#isFrozen = true
  }

  thaw(): void {
    if (this.#isFrozen) run('fsfreeze', '--unfreeze', this.folder)
    this.#isFrozen = false
  }
}

/** Creates an empty file system in a file beside `folder`, and returns the file's path. */
function newImage(folder: string): string {
  const image = `${folder}.img`
  writeFileSync(image, '')
  truncateSync(image, IMAGE_BYTES)
  run('mkfs.ext4', '-q', '-E', 'lazy_journal_init=1', image)
  return image
}

/** Runs in a session of its own, so that Ctrl-C cannot hide a mount or a freeze that took effect. */
function run(...words: string[]): string {
  return execFileSync('setsid', ['--wait', ...words], { encoding: 'utf8', stdio: 'pipe' })
}
