/** Maps the manual's machines, addresses and paths to folders and loopback addresses of one run. */

import { execFileSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Child, withTimeout } from '../../test/support/processes/child-process.ts'
import { freePort } from '../../test/support/processes/free-port.ts'
import { whenFree, type Cleanup } from '../storm/cleanup.ts'

const BACKUP = '/var/backups/quorate'
const SYSTEM_PATH = /(?<=[\s=])\/(?:etc|mnt|opt|srv|usr|var)\/[\w./-]*/g
const SCRIPT_LIMIT_MS = 120_000
/** Everything runs as the current user, and the archive replaces the Debian package. */
const STAND_INS = `
sudo() { if [ "$1" = -u ]; then shift 2; fi; "$@"; }
install() { if [ "$1" = -o ]; then shift 2; fi; command install "$@"; }
useradd() { :; }
apt() { :; }
systemctl() { echo 'the benchmark starts and stops the members' >&2; return 1; }
`

export class Site {
  readonly folder: string
  /** Outlives the run, so that a failure can be examined. */
  readonly logs: string
  /** The operator's home folder, which all machines share. */
  readonly home: string
  readonly #network = `127.${randomInt(1, 255)}.${randomInt(256)}.`
  readonly #ports: Readonly<Record<string, number>>
  readonly #shells = new Set<Child>()
  #isMounted = false

  private constructor(parent: string, ports: Record<string, number>, cleanup: Cleanup) {
    this.#ports = ports
    this.logs = mkdtempSync(resolve(parent, 'quorate-year-logs-'))
    this.folder = mkdtempSync(resolve(parent, 'quorate-bench-'))
    this.home = join(this.folder, 'home')
    cleanup.add(() => whenFree(() => rmSync(this.folder, { recursive: true, force: true })))
    cleanup.add(() => this.unmountBackup())
    cleanup.add(() => this.#shells.forEach(killGroup))
    for (const name of ['home', 'file-server', 'backup']) mkdirSync(join(this.folder, name), 0o700)
  }

  static async create(parent: string, cleanup: Cleanup): Promise<Site> {
    const ports: Record<string, number> = {}
    for (const port of [2379, 2380, 2381, 3000]) ports[port] = await freePort()
    return new Site(parent, ports, cleanup)
  }

  /** Rewrites the manual's addresses and ports. */
  address(text: string): string {
    return text
      .replaceAll('10.0.0.', this.#network)
      .replaceAll(/(?<=:|--port )\d{4}\b/g, (port) => String(this.#ports[port] ?? port))
  }

  path(machine: number, path: string): string {
    if (path === BACKUP) return join(this.folder, 'backup')
    return join(this.folder, `machine-${machine}`, path)
  }

  /** Runs commands of the manual on a machine, and returns their output. Throws if one fails. */
  async run(machine: number, commands: string): Promise<string> {
    const script = this.address(commands).replaceAll(SYSTEM_PATH, (it) => this.path(machine, it))
    const PATH = `${this.path(machine, '/usr/local/bin')}:${process.env['PATH']}`
    // A process group of its own lets us kill whatever the script has left in the background.
    const shell = new Child('setsid', ['bash', '-ec', STAND_INS + script], {
      cwd: this.home,
      env: { PATH },
    })
    this.#shells.add(shell)
    const exit = await withTimeout(shell.exited, SCRIPT_LIMIT_MS)
    killGroup(shell)
    this.#shells.delete(shell)
    this.log('operator', `# ${new Date().toISOString()} n${machine}\n${script}\n${shell.output}\n`)
    if (exit !== 'timeout' && exit.code === 0) return shell.stdout.toString()
    const lastLine = shell.output.trim().split('\n').at(-1)
    throw new Error(`a command ${exit === 'timeout' ? 'timed out' : 'failed'}: ${lastLine}`)
  }

  log(name: string, text: string): void {
    appendFileSync(join(this.logs, `${name}.log`), text)
  }

  /** A bind mount stands in for NFS. */
  mountBackup(): void {
    execFileSync('mount', ['--bind', join(this.folder, 'file-server'), this.path(1, BACKUP)])
    this.#isMounted = true
  }

  /** Leaves an empty folder, even while a member has files open in it. */
  unmountBackup(): void {
    if (this.#isMounted) execFileSync('umount', ['--lazy', this.path(1, BACKUP)])
    this.#isMounted = false
  }
}

function killGroup(shell: Child): void {
  try {
    if (shell.running) process.kill(-shell.pid, 'SIGKILL')
  } catch {
    // The group's last process has just exited.
  }
}
