/**
 * A network without a route out, for machines that run systemd. Its mounts, files and processes
 * live in namespaces of their own, and vanish with the site or with the test's process.
 */

import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Child, type SpawnOptions } from '../../support/processes/child-process.ts'
import { AS_ROOT, findProgram, need } from '../../support/programs/programs.ts'
import { PACKED_NODE } from '../packed-node.ts'
import { debianRoot } from './debian-root.ts'

export const SITE_NEEDS = [
  AS_ROOT,
  ...['systemd-nspawn', 'debootstrap', 'dpkg-deb', 'ip', 'pgrep'].map((name) => findProgram(name)),
  need(existsSync('/dev/fuse'), 'no /dev/fuse'),
  need(PACKED_NODE.unfit === undefined, 'every Node in PATH needs libnode'),
]

/**
 * Takes the root file system, then pairs of a name and a folder. Ends with a line of input, or
 * none.
 */
const SET_UP = String.raw`
read -r pid _ < /proc/self/stat
mount -t proc proc /proc
mount -t tmpfs -o mode=755 tmpfs /run
mount --mkdir --bind -o ro "$1" /run/debian
shift
mkdir -m 777 /run/shared
while [ $# -gt 0 ]; do mount --mkdir --bind -o ro "$2" "/run/shared/$1"; shift 2; done
ip link add switch up type bridge
ip link set switch address 02:00:00:00:00:fe
ip address add 10.0.0.254/24 dev switch
echo "ready $pid"
read -r _`

/** Control groups belong to no namespace, so a shell outside of the site removes them. */
const CLEAN_UP = String.raw`
trap : HUP INT TERM
unshare --mount --net --pid --kill-child "$@"
for group in $CONTROL_GROUPS; do [ ! -d $group ] || find $group -depth -type d -delete; done`

export class Site {
  readonly #holder: Child
  readonly #env: Readonly<Record<string, string>>

  private constructor(args: readonly string[]) {
    this.#env = { CONTROL_GROUPS: newControlGroups().join(' '), TMPDIR: '/run' }
    const options = { stdin: '', holdsStdin: true, env: this.#env }
    const setUp = ['bash', '-ec', SET_UP, 'bash', ...args]
    this.#holder = new Child('sh', ['-c', CLEAN_UP, 'sh', ...setUp], options)
  }

  /** Each of the folders appears under its name in /mnt/shared, which all machines share. */
  static async open(folders: Readonly<Record<string, string>>): Promise<Site> {
    const site = new Site([await debianRoot(), ...Object.entries(folders).flat()])
    await site.#holder.waitForOutput(/^ready /m)
    return site
  }

  /** Starts a program on the site's network, outside of its machines. */
  spawn(command: readonly string[], options: Omit<SpawnOptions, 'env'> = {}): Child {
    const [, pid] = /^ready (\d+)/m.exec(this.#holder.output) ?? []
    const args = [`--target=${pid}`, '--mount', '--net', '--pid', ...command]
    return new Child('nsenter', args, { ...options, env: this.#env })
  }

  async close(): Promise<void> {
    this.#holder.write('\n')
    await this.#holder.waitForExit()
  }
}

/** Returns a path below this process's group in each hierarchy that systemd uses. */
function newControlGroups(): string[] {
  const name = `quorate-test-${randomUUID()}`
  const mounts = readFileSync('/proc/self/mounts', 'utf8')
  const own = readFileSync('/proc/self/cgroup', 'utf8')
  return [
    [/(\S+) cgroup2 /.exec(mounts), /^0::(.*)/m.exec(own)],
    [/(\S+) cgroup \S*name=systemd/.exec(mounts), /:name=systemd:(.*)/.exec(own)],
  ].flatMap(([root, group]) => (root && group ? [join(root[1]!, group[1]!, name)] : []))
}
