/** The shell launcher of the archive and the packages, around the build of a checkout. */

import { chmodSync, cpSync, mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'

/** Lays out an archive in the empty `folder`, and returns the path of its launcher. */
export function installLauncher(
  folder: string,
  checkout = join(import.meta.dirname, '../../..'),
): string {
  const launcher = join(folder, 'bin/quorate')
  cpSync(join(checkout, 'deploy/archive/quorate'), launcher)
  chmodSync(launcher, 0o755)
  mkdirSync(join(folder, 'lib'))
  symlinkSync(process.execPath, join(folder, 'lib/node'))
  symlinkSync(join(checkout, 'dist'), join(folder, 'lib/dist'))
  return launcher
}
