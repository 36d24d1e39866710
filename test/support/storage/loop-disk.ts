/**
 * An ext4 file system in an image file, on a loop device. Needs root on Linux. All calls are
 * synchronous, so that an 'exit' handler can make them.
 */

import { execFileSync } from 'node:child_process'
import { truncateSync, writeFileSync } from 'node:fs'

export class LoopDisk {
  readonly image: string
  readonly folder: string
  readonly #options: string
  #device = ''
  #isFrozen = false

  /** Mounts an image from `createImage` at an existing folder. `options` go to `mount -o`. */
  constructor(image: string, folder: string, options: string) {
    this.image = image
    this.folder = folder
    this.#options = options
    this.mount()
  }

  /** The major and minor number, such as "7:0". They may change with each mount. */
  get device(): string {
    return this.#device
  }

  /** The caller unmounts the folder, which also releases the loop device. */
  mount(): void {
    runDiskTool('mount', '-t', 'ext4', '-o', `loop,${this.#options}`, this.image, this.folder)
    this.#device = runDiskTool('mountpoint', '--fs-devno', this.folder)
  }

  /** Blocks every write until `thaw`. Not even SIGKILL ends a process that is blocked. */
  freeze(): void {
    runDiskTool('fsfreeze', '--freeze', this.folder)
    this.#isFrozen = true
  }

  thaw(): void {
    if (this.#isFrozen) runDiskTool('fsfreeze', '--unfreeze', this.folder)
    this.#isFrozen = false
  }
}

/** Creates an empty file system in a sparse file, and returns the file's path. */
export function createImage(path: string, bytes: number, mkfsFlags: readonly string[]): string {
  writeFileSync(path, '')
  truncateSync(path, bytes)
  runDiskTool('mkfs.ext4', '-q', '-F', ...mkfsFlags, path)
  return path
}

/**
 * Runs in a session of its own, so that Ctrl-C cannot hide a mount or a freeze that took effect.
 */
export function runDiskTool(...words: string[]): string {
  return execFileSync('setsid', ['--wait', ...words], { encoding: 'utf8', stdio: 'pipe' }).trim()
}
