/** A shell with a fresh clone, and with a network and processes of its own. */

import { onTestFinished } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { AS_ROOT, findProgram } from '../support/programs/programs.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'
import { ROOT } from './pages.ts'

/**
 * Clones the checkout in $1, with its edits. No registry is in reach, so it borrows the packages.
 */
const SET_UP = String.raw`
ip link set lo up
mount -t tmpfs tmpfs "$HOME"
cd "$HOME"
mkdir -p bin clone/node_modules changes work
git -C "$1" ls-files -z --cached --others --exclude-standard |
  tar -C "$1" -c --null --ignore-failed-read -T - | tar -C clone -x
mount -t overlay -o "lowerdir=$1/node_modules,upperdir=changes,workdir=work" overlay clone/node_modules
cd clone
export npm_config_prefix=$HOME npm_config_cache=$HOME/cache npm_config_offline=true PATH=$HOME/bin:$PATH
exec bash -e`

const NAMESPACES = ['--mount', '--net', '--pid', '--fork', '--kill-child', '--mount-proc']

export const CLONE_NEEDS = [AS_ROOT, findProgram('ip')] as const

/** Starts bash in the clone. It reads commands from `write`, and exits when one of them fails. */
export async function shellInFreshClone(): Promise<Child> {
  const env = { HOME: await temporaryDirectory(), NO_COLOR: '1' }
  const args = [...NAMESPACES, 'bash', '-ec', SET_UP, 'bash', ROOT]
  const shell = new Child('unshare', args, { stdin: '', holdsStdin: true, env })
  onTestFinished(async () => void (await shell.kill9()))
  return shell
}
