/**
 * One machine's member. Runs the installed archive in a control group, as the systemd unit would.
 */

import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { Child, type ExitResult } from '../../test/support/processes/child-process.ts'
import { untilEventually } from '../../test/support/until.ts'
import { Cgroups } from '../storm/cgroup.ts'
import type { Cleanup } from '../storm/cleanup.ts'
import { block } from './manual.ts'
import type { Site } from './site.ts'

const FOLDERS = ['/etc/quorate', '/opt', '/usr/local/bin', '/var/lib/quorate', '/var/tmp']
/** The unit's TimeoutStopSec. */
const STOP_LIMIT_MS = 10_000

export class Member {
  readonly number: number
  readonly name: string
  readonly dataDir: string
  readonly clientUrl: string
  /** Exits that the operator did not ask for. */
  readonly crashes: string[] = []
  readonly #site: Site
  readonly #groups: Cgroups
  #child: Child | undefined

  constructor(site: Site, number: number, memoryMib: number, cleanup: Cleanup) {
    this.#site = site
    this.number = number
    this.name = `n${number}`
    this.dataDir = site.path(number, '/var/lib/quorate')
    this.clientUrl = site.address(`https://10.0.0.${number}:2379`)
    this.#groups = new Cgroups(cleanup)
    this.#groups.limitMemory(memoryMib * 2 ** 20)
    cleanup.add(() => this.#release()?.signal('SIGKILL'))
    this.wipe()
  }

  /** Undefined while the member is down. */
  get pid(): number | undefined {
    return this.#child?.pid
  }

  /** Turns the machine into a new one. */
  wipe(): void {
    rmSync(this.#site.path(this.number, '/'), { recursive: true, force: true })
    for (const folder of FOLDERS)
      mkdirSync(this.#site.path(this.number, folder), { recursive: true })
  }

  /** Installs a release's archive, or replaces the whole folder of the installed one. */
  async install(release: string): Promise<void> {
    const remove = 'rm -rf /opt/quorate /usr/local/bin/quorate'
    await this.#site.run(
      this.number,
      `${remove}\ncd '${release}'\n${block('deployment', 'Archive')}`,
    )
  }

  /** Resolves once the member serves clients. */
  async start(): Promise<void> {
    const settings = readFileSync(this.#site.path(this.number, '/etc/quorate/quorate.env'), 'utf8')
    const env: Record<string, string> = { ETCD_DATA_DIR: this.dataDir }
    for (const [, name, value] of settings.matchAll(/^(\w+)=(.*)$/gm)) env[name!] = value!
    const command = this.#site.path(this.number, '/usr/local/bin/quorate')
    const [program, ...args] = this.#groups.around([command])
    const child = new Child(program!, args, { env, cwd: this.dataDir })
    this.#child = child
    void child.exited.then(({ code, signal }) => {
      if (this.#child !== child) return
      this.#release()
      const cause = this.#groups.hasKilled ? 'its memory limit' : (signal ?? `code ${code}`)
      this.crashes.push(`${this.name} exited with ${cause}`)
    })
    await child.waitForOutput(/ready to serve client requests/)
  }

  /** Throws unless the member exits cleanly, in the time that systemd allows. */
  async stop(): Promise<void> {
    const { code } = await this.#end('SIGTERM')
    if (code !== 0) throw new Error(`${this.name} stopped with code ${code}`)
  }

  async kill(): Promise<void> {
    await this.#end('SIGKILL')
  }

  /** Returns the first group of `pattern` in the member's metrics. */
  async metric(pattern: RegExp): Promise<string | undefined> {
    const url = this.#site.address(`http://10.0.0.${this.number}:2381/metrics`)
    const page = await untilEventually(`${this.name} serves its metrics`, async () =>
      (await fetch(url, { signal: AbortSignal.timeout(5000) })).text(),
    )
    return pattern.exec(page)?.[1]
  }

  async #end(signal: NodeJS.Signals): Promise<ExitResult> {
    const child = this.#child
    if (child === undefined) throw new Error(`${this.name} is not running`)
    this.#child = undefined
    child.signal(signal)
    try {
      return await child.waitForExit(STOP_LIMIT_MS)
    } finally {
      this.#site.log(this.name, child.output)
    }
  }

  /** Saves the log, and stops treating the process as the member. */
  #release(): Child | undefined {
    const child = this.#child
    this.#child = undefined
    if (child !== undefined) this.#site.log(this.name, child.output)
    return child
  }
}
