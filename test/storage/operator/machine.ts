/** An operator's machine: one folder, the member's flags, and the laws that every start obeys. */

import { execFileSync } from 'node:child_process'
import { chmodSync, existsSync, lstatSync, readdirSync, readlinkSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect } from 'vitest'
import { isWithin } from '../../../src/storage/paths.ts'
import { Child } from '../../support/processes/child-process.ts'
import { LAUNCHER_SETTINGS } from '../../support/processes/launcher-settings.ts'
import { GrpcClient, type Message } from '../../support/clients/grpc-client.ts'
import { serverCommand, type Program } from '../../support/programs/programs.ts'
import { READY, serverArguments, type TestBed } from '../../support/processes/test-bed.ts'

/** A data directory with its flags, and the keys that the operator expects in it. */
export interface Site {
  readonly dataDir: string
  readonly walDir: string | undefined
  readonly keys: readonly string[]
  /** The folder that holds the log, if that is not `member`. A start updates it. */
  readonly logDir?: string | undefined
  readonly isStandby?: boolean
}

export interface StartOptions {
  /** The program, if it is not the one under test. */
  readonly command?: readonly string[]
  readonly isKilled?: boolean
  /** The folder that `dataDir` is a link to, or a mount of. */
  readonly behind?: string
}

export const NOBODY = '65534'
/** Runs a program as another user, who can still read the checkout. */
export const AS_NOBODY = [
  ...['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'],
  ...['--inh-caps=+dac_read_search', '--ambient-caps=+dac_read_search'],
  '--securebits=+no_setuid_fixup',
]

const ADVICE = /\b(remove|move|give|pass|run as) /i
const EVERYTHING = { key: Buffer.of(0), range_end: Buffer.of(0) }

export class Machine {
  readonly folder: string
  /** Copies that the operator has left behind. */
  old: (Site & { readonly mayRefuse: boolean })[] = []
  runsAsNobody = false
  readonly #bed: TestBed
  #count = 0
  #last: Child | undefined

  constructor(bed: TestBed) {
    this.#bed = bed
    this.folder = realpathSync(bed.temporaryDirectory())
    chmodSync(this.folder, 0o777)
  }

  /** The output of the last start. */
  get output(): string {
    return this.#last?.output ?? ''
  }

  newPath(name: string): string {
    return join(this.folder, `${name}-${++this.#count}`)
  }

  /**
   * Starts the member, checks its keys, adds one, and stops it. Returns undefined if it refuses.
   */
  async tryStart(site: Site, options: StartOptions = {}): Promise<Site | undefined> {
    const before = filesIn(this.folder)
    const { child, endpoint } = await this.#launch(site, options)
    const isReady = await child.waitForOutput(READY).then(
      () => true,
      () => false,
    )
    if (!isReady) {
      expect((await child.waitForExit()).code, child.tail()).toBe(1)
      expect(child.stderr.trimEnd().split('\n').at(-1), 'a refusal has advice').toMatch(ADVICE)
      expect(filesIn(this.folder), 'a refusal changes nothing').toEqual(before)
      return undefined
    }
    const keys = await this.#use(site, endpoint, child)
    await (options.isKilled === true ? child.kill9() : child.stop())
    // Without --wal-dir, the member's link names the log's folder. Missing parents are created.
    const named = [site.dataDir, options.behind, site.walDir ?? site.logDir]
    const isOutside = (line: string): boolean => {
      const [path = ''] = line.split('\t')
      return !named.some((one) => one !== undefined && (isWithin(one, path) || isWithin(path, one)))
    }
    expect(
      filesIn(this.folder).filter(isOutside),
      'a member writes only to the folders that its flags name',
    ).toEqual(before.filter(isOutside))
    const [, log] = /"log":"([^"]+)\/log-\w+"/.exec(child.output) ?? []
    const logDir = options.command === undefined ? log : site.walDir
    return { ...site, keys, logDir }
  }

  async start(site: Site, options: StartOptions = {}): Promise<Site> {
    const started = await this.tryStart(site, options)
    if (started === undefined) throw new Error(`the member refused to start\n${this.output}`)
    return started
  }

  /** Gives all files to the server's user, as an operator does after working as root. */
  handOver(): void {
    if (this.runsAsNobody) run('chown', '-R', `${NOBODY}:${NOBODY}`, this.folder)
  }

  async #launch({ dataDir, walDir }: Site, { command = serverCommand() }: StartOptions) {
    const flags = walDir === undefined ? [] : ['--wal-dir', walDir]
    const { args, endpoint } = await serverArguments(dataDir, { args: flags })
    const [program = '', ...first] = [...(this.runsAsNobody ? AS_NOBODY : []), ...command]
    const spawning = { env: LAUNCHER_SETTINGS, cwd: this.folder }
    this.#last = this.#bed.track(new Child(program, [...first, ...args], spawning))
    return { child: this.#last, endpoint }
  }

  async #use(
    { keys, isStandby }: Site,
    endpoint: string,
    child: Child,
  ): Promise<readonly string[]> {
    const client = new GrpcClient(endpoint)
    try {
      const { kvs } = await client.ok('KV.Range', EVERYTHING)
      const served = (kvs as Message[]).map(({ key }) => String(key))
      const law = `a member serves the data that the operator means\n${child.tail()}\n`
      expect(served, law).toEqual(keys.toSorted())
      if (isStandby === true) return keys
      const key = `key-${++this.#count}`
      await client.ok('KV.Put', { key: Buffer.from(key) })
      return [...keys, key]
    } finally {
      client.close()
    }
  }
}

export function run(program: string, ...args: string[]): void {
  execFileSync(program, args, { stdio: 'pipe' })
}

/** Since 3.6, only etcdutl restores. */
export function restoreWithEtcd(etcdctl: Program, file: string, ...flags: string[]): void {
  const etcdutl = join(dirname(etcdctl.path), 'etcdutl')
  run(existsSync(etcdutl) ? etcdutl : etcdctl.path, 'snapshot', 'restore', file, ...flags)
}

/** Returns one line for each file, folder and link below `folder`. Any write changes a line. */
function filesIn(folder: string): string[] {
  return readdirSync(folder).flatMap((name) => {
    const path = join(folder, name)
    const found = lstatSync(path)
    if (found.isDirectory()) return [path, ...filesIn(path)]
    return `${path}\t${found.isFile() ? `${found.size} ${found.mtimeMs}` : readlinkSync(path)}`
  })
}
