/**
 * A copy-on-write view of this machine, with mounts, processes and a network of its own. Packages
 * and users can be installed in it, and everything vanishes with the test. Needs root.
 */

import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { onTestFinished } from 'vitest'
import { Child } from '../support/processes/child-process.ts'
import { PATIENCE_MS } from '../support/patience.ts'
import { temporaryDirectory } from '../support/storage/storage.ts'

export const NAMESPACES = ['--mount', '--net', '--pid', '--fork', '--kill-child']
const SYSTEMCTL = fileURLToPath(new URL('systemctl.sh', import.meta.url))
const PATH = '/usr/sbin:/usr/bin:/sbin:/bin'

/**
 * Takes an empty folder, the folder of inputs, the stand-in for systemctl and the shared folder.
 * Ends with its input.
 */
const SET_UP = String.raw`
mount -t tmpfs tmpfs "$1"
cd "$1"
mkdir changes work root
mount -t overlay -o lowerdir=/,upperdir=changes,workdir=work overlay root
cd root
for folder in dev run tmp mnt etc/apt var/lib/apt; do mount -t tmpfs -o mode=755 tmpfs $folder; done
chmod 1777 tmp
touch run/quorate.log
mkdir -p run/systemd/system mnt/ssd mnt/inputs mnt/shared etc/apt/apt.conf.d etc/apt/preferences.d var/lib/apt/lists/partial
for device in null urandom; do touch dev/$device; mount --bind /dev/$device dev/$device; done
ln -s /proc/self/fd dev/fd
mount -t proc proc proc
mount -t tmpfs tmpfs mnt/ssd
mount --bind -o ro "$2" mnt/inputs
mount --bind "$4" mnt/shared
echo 'APT::Get::Assume-Yes true; Dpkg::Use-Pty false; Dpkg::NoTriggers true;' > etc/apt/apt.conf
rm -f var/lib/man-db/auto-update # Indexing the host's manual takes seconds.
install -m 755 "$3" usr/bin/systemctl
printf '#!/bin/sh\n[ "$1" = -u ] || exec "$@"\nu=$2; shift 2\nexec setpriv --reuid=$u --regid=$u --clear-groups "$@"\n' |
  install -m 755 /dev/stdin usr/bin/sudo
printf '#!/bin/sh\necho ETCD_NAME=edited >> "$1"\n' | install -m 755 /dev/stdin usr/bin/sudoedit
ip link set lo up
echo ready
cat
true`

/** Returns undefined if a scratch root can be made, or else a suffix for the skipped test's name. */
export function missingScratchRoot(): string | undefined {
  const needs = 'which apt ip setpriv systemd-sysusers && grep -q overlay /proc/filesystems'
  if (spawnSync('unshare', [...NAMESPACES, 'sh', '-c', needs]).status === 0) return undefined
  const reason = 'a scratch root needs root, overlayfs, apt, ip and systemd-sysusers'
  console.warn(`skipped: ${reason}`)
  return ` (skipped: ${reason})`
}

/** Runs a script as root in /mnt/inputs. Returns its output, or throws with the server's log. */
export type Shell = (script: string) => Promise<string>

/** The root has a second disk at /mnt/ssd, and `inputs` at /mnt/inputs. */
export async function scratchRoot(inputs: string): Promise<Shell> {
  const [shell] = await scratchMachines(inputs, 1)
  return shell!
}

/** Returns several scratch roots that share the first one's network, and the folder /mnt/shared. */
export async function scratchMachines(inputs: string, count: number): Promise<Shell[]> {
  const shared = await temporaryDirectory()
  const roots = await Promise.all(Array.from({ length: count }, () => newRoot(inputs, shared)))
  return roots.map((root) => shellIn(root, `${roots[0]!.spaces}/net`))
}

interface Root {
  readonly folder: string
  /** The folder of its namespaces in /proc. */
  readonly spaces: string
}

async function newRoot(inputs: string, shared: string): Promise<Root> {
  const folder = await temporaryDirectory()
  const args = [...NAMESPACES, 'sh', '-ec', SET_UP, 'sh', folder, inputs, SYSTEMCTL, shared]
  const holder = new Child('unshare', args, { stdin: '', holdsStdin: true, env: { PATH } })
  onTestFinished(async () => void (await holder.kill9()))
  await holder.waitForOutput(/^ready$/m)
  return { folder, spaces: `/proc/${holder.pid}/ns` }
}

function shellIn({ folder, spaces }: Root, network: string): Shell {
  const enter = [`--mount=${spaces}/mnt`, `--net=${network}`, `--pid=${spaces}/pid_for_children`]
  return async (script) => {
    const text = `trap 'tail -n 20 /run/quorate.log >&2' EXIT; cd /mnt/inputs\n${script}`
    // Killing nsenter would leave the script running, so it gets a limit of its own.
    const limit = ['timeout', String((0.9 * PATIENCE_MS) / 1000)]
    const shell = ['env', '-i', `PATH=${PATH}`, ...limit, 'bash', '-eo', 'pipefail', '-c', text]
    const child = new Child('nsenter', [...enter, 'chroot', `${folder}/root`, ...shell])
    if ((await child.waitForExit()).code !== 0) throw new Error(child.tail(60))
    return child.stdout.toString()
  }
}
