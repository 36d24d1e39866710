/** Three members with TLS, a backup and DNS. Each server and command has a cgroup of its own. */

import assert from 'node:assert'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { TestContext } from 'vitest'
import { Cgroups } from '../../../bench/storm/cgroup.ts'
import { Cleanup } from '../../../bench/storm/cleanup.ts'
import { CertificateFolder } from '../../support/certificates.ts'
import { PATIENT_TIMEOUTS } from '../../support/patience.ts'
import { Child } from '../../support/processes/child-process.ts'
import type { ClusterOptions, ProcessCluster } from '../../support/processes/cluster.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { need, serverCommand, type Need } from '../../support/programs/programs.ts'

/** The longest wait of a case. In 512 MiB, its revision has two million changes. */
export const WAIT_MS = 900_000

/** The usual temporary folder is in memory, where files would count against a cgroup's limit. */
const ON_DISK = '/var/tmp'

type Command = readonly [string, ...string[]]

/** The limits of each process. */
export interface Limits {
  readonly mib: number
  readonly milliCores?: number
}

export function findCgroups(limits: Limits = { mib: 1024 }): Need {
  const cleanup = new Cleanup()
  try {
    newGroup(limits, cleanup)
    return { ok: true }
  } catch {
    return need(false, 'this machine allows no new cgroup')
  } finally {
    cleanup.run()
  }
}

function newGroup({ mib, milliCores }: Limits, cleanup: Cleanup): Cgroups {
  const group = new Cgroups(cleanup)
  group.limitMemory(mib * 2 ** 20)
  if (milliCores === undefined) return group
  group.limitCpu(milliCores)
  group.preferCpu()
  return group
}

export class Site {
  readonly bed = new TestBed(ON_DISK)
  readonly tls = new CertificateFolder()
  readonly backups = join(this.bed.temporaryDirectory(), 'backups')
  source!: ProcessCluster
  /** The first member's. */
  dnsPort = 0
  readonly #limits: Limits
  readonly #test: TestContext
  readonly #cleanup = new Cleanup()
  readonly #groups = new Map<Cgroups, string>()

  private constructor(limits: Limits, test: TestContext) {
    this.#limits = limits
    this.#test = test
    test.onTestFinished(async () => {
      await this.bed.cleanUp()
      this.#cleanup.run()
      this.tls.remove()
    })
  }

  static async start(limits: Limits, electionMs: number, test: TestContext): Promise<Site> {
    const site = new Site(limits, test)
    site.dnsPort = await freePort()
    const dns = `--listen-dns-urls=dns://127.0.0.1:${site.dnsPort}`
    const args = ['--backup-to', site.backups, `--election-timeout=${electionMs}`]
    site.source = await site.startCluster('source', { certificates: site.tls, args }, [dns])
    return site
  }

  /** Names the processes that the kernel has killed. */
  get killed(): string[] {
    return [...this.#groups].flatMap(([group, name]) => (group.hasKilled ? name : []))
  }

  get sourceUrls(): string {
    return this.source.members.map(({ clientUrl }) => clientUrl).join()
  }

  /** Returns the flags for the source's certificates, such as `--from-cacert` for `--from-`. */
  tlsFlags(prefix = '--'): string[] {
    const { caFile, certFile, keyFile } = this.tls
    return [`${prefix}cacert=${caFile}`, `${prefix}cert=${certFile}`, `${prefix}key=${keyFile}`]
  }

  get tlsOptions(): object {
    const { authority, client } = this.tls
    return { ca: authority.cert, cert: client.cert, key: client.key }
  }

  /** The members start as `node dist/server` does. `firstArgs` are for the first one alone. */
  startCluster(
    role: string,
    options: ClusterOptions,
    firstArgs: string[] = [],
  ): Promise<ProcessCluster> {
    return this.bed.startCluster({
      ...options,
      test: this.#test,
      spawnOptions: { cwd: this.bed.temporaryDirectory() },
      commandOf: (name, command) =>
        this.#limited(`${role} ${name}`, [...command, ...(name === 'm1' ? firstArgs : [])]),
    })
  }

  spawn(...args: string[]): Child {
    const [program, ...rest] = this.#limited(args[0]!, [...serverCommand(), ...args])
    const options = { env: PATIENT_TIMEOUTS, cwd: this.bed.temporaryDirectory() }
    return this.bed.track(new Child(program, rest, options))
  }

  /** Returns the output of a command that must succeed. */
  async run(...args: string[]): Promise<string> {
    const child = this.spawn(...args)
    await child.waitForExit(WAIT_MS)
    assert.equal(child.exit, 0, `${args.join(' ')}\n${child.tail()}`)
    return child.stdout.toString()
  }

  /** Sends a POST if there is a body. */
  async open(member: number, path: string, body?: object): Promise<IncomingMessage> {
    const method = body === undefined ? 'GET' : 'POST'
    const headers = { 'content-type': 'application/json' }
    const url = this.source.member(member).clientUrl + path
    const sent = request(url, { method, headers, agent: false, ...this.tlsOptions })
    this.#test.onTestFinished(() => void sent.destroy())
    const [response] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage]
    if (response.statusCode !== 200) assert.fail(`${path}: ${await text(response)}`)
    return response
  }

  async metric(member: number, name: string): Promise<number> {
    const page = await text(await this.open(member, '/metrics'))
    return Number(new RegExp(`^${name} (.*)$`, 'm').exec(page)?.[1])
  }

  #limited(name: string, command: Command): Command {
    const group = newGroup(this.#limits, this.#cleanup)
    this.#groups.set(group, name)
    return group.around(command) as unknown as Command
  }
}
