/** A file system of the benchmark's own, on a loop device, that a storm can slow down or freeze. */

import { execFileSync } from 'node:child_process'
import { mkdirSync, truncateSync, writeFileSync } from 'node:fs'
import { whenFree } from './cleanup.ts'
import type { Cleanup } from './cleanup.ts'

/** The image is sparse. */
const IMAGE_BYTES = 4 * 2 ** 30

export class LoopDisk {
  readonly folder: string
  /** The major and minor number, such as "7:0". */
  readonly device: string
  #isFrozen = false

  /** Mounts a new file system at `folder`, with its image beside it. Throws without root. */
  constructor(folder: string, cleanup: Cleanup) {
    this.folder = folder
    const image = `${folder}.img`
    mkdirSync(folder)
    writeFileSync(image, '')
    truncateSync(image, IMAGE_BYTES)
    run('mkfs.ext4', '-q', '-E', 'lazy_journal_init=1', image)
    // Unmounting also releases a loop device that `mount` has set up.
    run('mount', '-o', 'loop,noinit_itable', image, folder)
    cleanup.add(() => whenFree(() => run('umount', folder)))
    this.device = run('mountpoint', '--fs-devno', folder).trim()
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

/** Runs in a session of its own, so that Ctrl-C cannot hide a mount or a freeze that took effect. */
function run(...words: string[]): string {
  return execFileSync('setsid', ['--wait', ...words], { encoding: 'utf8', stdio: 'pipe' })
}
