/**
 * A Debian machine in systemd-nspawn. Number N has the address 10.0.0.N, and a second disk at
 * /mnt/ssd.
 */

import { PATIENCE_MS, PATIENT_TIMEOUTS } from '../../support/patience.ts'
import type { Child } from '../../support/processes/child-process.ts'
import { untilEventually } from '../../support/until.ts'
import type { Site } from './site.ts'

const CREATE = String.raw`
umask 022
mkdir /run/n$1 && cd /run/n$1
mkdir changes work root ssd
mount -t overlay -o lowerdir=/run/debian,upperdir=changes,workdir=work overlay root
echo "127.0.0.1 localhost n$1" > root/etc/hosts
ip netns add n$1
ip link add port$1 up master switch type veth peer eth0 netns n$1
printf '%s\n' 'link set lo up' 'link set eth0 up' "address add 10.0.0.$1/24 dev eth0" | ip -n n$1 -batch -`

const BOOT = String.raw`
for group in $CONTROL_GROUPS; do mkdir -p $group/$$; echo $$ > $group/$$/cgroup.procs; done
echo $$ > /run/n$1/pid
export SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 SYSTEMD_NSPAWN_LOCK=0
exec systemd-nspawn --boot --machine=n$1 --directory=/run/n$1/root --network-namespace-path=/run/netns/n$1 \
  --bind=/run/shared:/mnt/shared --bind=/run/n$1/ssd:/mnt/ssd --bind=/dev/fuse --keep-unit --register=no \
  --console=read-only --link-journal=no --resolv-conf=off --timezone=off --settings=no`

/**
 * Fails until systemd runs. Before that, the child of systemd-nspawn may still see the host's
 * files.
 */
const FIND_INIT = 'init=$(pgrep --exact --parent "$(cat /run/n$1/pid)" systemd)'
const ENTER = `${FIND_INIT}; shift; exec nsenter --target=$init --all --root "$@"`

/** Killing nsenter would leave a script running, so it gets a limit of its own. */
const SCRIPT_SECONDS = (2 * PATIENCE_MS) / 1000
const AS_ANN = [
  ...['env', '-i', '--chdir=/home/ann', 'HOME=/home/ann', 'PATH=/usr/sbin:/usr/bin'],
  ...Object.entries(PATIENT_TIMEOUTS).map((pair) => pair.join('=')),
  ...['timeout', '--kill-after=5', String(SCRIPT_SECONDS)],
  ...['setpriv', '--reuid=ann', '--regid=ann', '--init-groups', 'bash', '-ec'],
]

export class Machine {
  readonly number: number
  readonly #site: Site
  #container: Child | undefined

  private constructor(site: Site, number: number) {
    this.#site = site
    this.number = number
  }

  static async create(site: Site, number = 1): Promise<Machine> {
    const machine = new Machine(site, number)
    await outputOf(machine.#spawn(CREATE))
    await machine.boot()
    return machine
  }

  async boot(): Promise<void> {
    this.#container = this.#spawn(BOOT)
    await this.#container.waitForOutput(/Reached target.*basic\.target/)
    await this.until('systemctl is-active basic.target')
  }

  /** Kills every process at once. Unlike a real power cut, it keeps writes that were not synced. */
  async cutPower(): Promise<void> {
    await outputOf(this.#spawn(`${FIND_INIT}; kill -KILL $init`))
    await this.#container?.waitForExit()
  }

  /**
   * Runs a script as `ann` in her home folder. Returns its output, or throws with the journal's
   * end.
   */
  run(script: string): Promise<string> {
    return this.#withJournal(this.#run(script))
  }

  /** Repeats a script until it succeeds. */
  until(script: string): Promise<string> {
    return this.#withJournal(untilEventually(script, () => this.#run(script), 2 * PATIENCE_MS))
  }

  #run(script: string): Promise<string> {
    return outputOf(this.#spawn(ENTER, ...AS_ANN, script))
  }

  #withJournal(output: Promise<string>): Promise<string> {
    return output.catch(async (cause: unknown) => {
      const journal = await this.#run('sudo journalctl -u quorate -n 20 -o cat').catch(String)
      throw new Error(`a script failed on n${this.number}, whose log ends with\n${journal}`, {
        cause,
      })
    })
  }

  #spawn(script: string, ...args: string[]): Child {
    return this.#site.spawn(['bash', '-ec', script, 'bash', String(this.number), ...args])
  }
}

async function outputOf(child: Child): Promise<string> {
  if ((await child.waitForExit(2.5 * PATIENCE_MS)).code !== 0) throw new Error(child.tail(40))
  return child.stdout.toString()
}
