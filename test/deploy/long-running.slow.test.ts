/**
 * Every command that keeps running survives what happens in months of service: its token expires,
 * its certificate is renewed, and all members restart. The commands run side by side, and each has
 * to show new work after each event.
 */

import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import {
  CertificateFolder,
  revocationList,
  signedBy,
  type Certificate,
} from '../support/certificates.ts'
import { Child } from '../support/processes/child-process.ts'
import type { ClusterMember } from '../support/processes/cluster-member.ts'
import type { ProcessCluster } from '../support/processes/cluster.ts'
import { freePort } from '../support/processes/free-port.ts'
import type { Message } from '../support/clients/grpc-client.ts'
import { PATIENT_FLAGS } from '../support/patience.ts'
import { serverCommand } from '../support/programs/programs.ts'
import { TestBed } from '../support/processes/test-bed.ts'
import { until } from '../support/until.ts'

/** Resolves once the command has done its job for something that happens now, named `word`. */
type Check = (word: string) => Promise<unknown>

const LOGIN = { name: 'root', password: 'secret' }
/** In seconds. The members have to restart within two thirds of it. */
const LEASE_TTL = 30

const bed = new TestBed()
const files = new CertificateFolder()
const folder = bed.temporaryDirectory()
/** The cluster that the commands use, the one that they copy to, and a standby of the first. */
let source: ProcessCluster
let target: ProcessCluster
let standby: ClusterMember
let certificate: Certificate

afterAll(async () => {
  await Promise.all([source?.killAll(), target?.killAll()])
  await bed.cleanUp()
  files.remove()
})

function installCertificate(): void {
  // No user has this name, so the certificate cannot stand in for an expired token.
  certificate = signedBy(files.authority, 'job')
  files.write('job.pem', certificate.cert)
  files.write('job-key.pem', certificate.key)
}

/** Returns the flags for TLS and the login. `prefix` selects the source or the destination. */
function credentials(prefix = ''): string[] {
  return [
    `--${prefix}cacert=${files.caFile}`,
    `--${prefix}cert=${join(files.path, 'job.pem')}`,
    `--${prefix}key=${join(files.path, 'job-key.pem')}`,
    `--${prefix}user=${LOGIN.name}:${LOGIN.password}`,
  ]
}

const urlsOf = (members: readonly ClusterMember[]): string =>
  members.map(({ clientUrl }) => clientUrl).join()
const fromSource = (): string[] => [`--from=${urlsOf(source.members)}`, ...credentials('from-')]

function run(args: readonly string[], members = source.members): Child {
  const [node, ...entry] = serverCommand()
  const connection = [`--endpoints=${urlsOf(members)}`, ...credentials(), ...PATIENT_FLAGS]
  return bed.track(
    new Child(node, [...entry, ...connection, ...args], { stdin: '', holdsStdin: true }),
  )
}

/** Waits for a condition, and fails at once if the command exits. */
async function whileRunning(child: Child, isDone: () => Promise<boolean> | boolean): Promise<void> {
  const waited = until('new work', async () => !child.running || (await isDone()))
  await waited.catch((cause: unknown) => expect.fail(`${String(cause)}\n${child.tail()}`))
  expect(child.running, child.tail()).toBe(true)
}

/** Returns the revision. */
async function put(key: string): Promise<number> {
  const { header } = await until('a put', () =>
    source.member(0).ok('KV.Put', { key: Buffer.from(key), value: Buffer.from('1') }),
  )
  return Number((header as Message)['revision'])
}

async function count(member: ClusterMember, prefix: string): Promise<number> {
  const range = { key: Buffer.from(prefix), range_end: Buffer.from(`${prefix}~`) }
  return Number((await member.ok('KV.Range', range))['count'])
}

function copies(child: Child, prefix: string, member: ClusterMember): Check {
  return async (word) => {
    await put(prefix + word)
    await whileRunning(child, async () => (await count(member, prefix + word)) === 1)
    expect(await count(member, prefix)).toBe(await count(source.member(0), prefix))
  }
}

async function backsUp(name: string, flag: string, metric: string): Promise<Check> {
  const url = `http://127.0.0.1:${await freePort()}`
  const child = run(['backup', join(folder, name), flag, `--listen-metrics-url=${url}`])
  return async (word) => {
    const revision = await put(word)
    await whileRunning(child, async () => {
      const page = await (await fetch(`${url}/metrics`)).text()
      return Number(new RegExp(`^${metric} (\\d+)`, 'm').exec(page)?.[1]) >= revision
    })
  }
}

/** At each check, a client that has waited through the last event takes over from the holder. */
async function takesTurns(name: string, argsOf: (word: string) => string[]): Promise<Check> {
  let holder = run(argsOf('first'))
  await holder.waitForOutput(new RegExp(`^${name}/`, 'm'))
  const enqueue = async (word: string): Promise<Child> => {
    const child = run(argsOf(word))
    await whileRunning(child, async () => (await count(source.member(0), `${name}/`)) === 2)
    return child
  }
  let waiter = await enqueue('second')
  return async (word) => {
    expect(await holder.stop(), holder.tail()).toMatchObject({ code: 0 })
    expect(holder.stderr).not.toContain('lost')
    holder = waiter
    await holder.waitForOutput(new RegExp(`^${name}/`, 'm'))
    waiter = await enqueue(word)
  }
}

/** The instance leaves the list when its check fails, and returns when it passes. */
function staysListed(command: string, ...program: string[]): Check {
  const sign = join(folder, command)
  const check = [`--check-command=test -e ${sign}`, '--interval=500ms']
  const flags = [`--name=${command}`, '--port=80', '--host=127.0.0.1', ...check]
  const child = run(['service', command, ...flags, ...program])
  const listed = () => count(source.member(0), `/skydns/local/skydns/${command}/`)
  return async () => {
    rmSync(sign, { force: true })
    await whileRunning(child, async () => (await listed()) === 0)
    writeFileSync(sign, '')
    await whileRunning(child, async () => (await listed()) === 1)
  }
}

function prints(child: Child, cause: (word: string) => Promise<unknown>): Check {
  return async (word) => {
    await cause(word)
    await whileRunning(child, () => child.stdout.includes(word))
  }
}

const COMMANDS: Readonly<Record<string, () => Check | Promise<Check>>> = {
  'backup --every': () => backsUp('snapshots', '--every=2s', 'quorate_backup_revision'),
  'backup --continuous': () =>
    backsUp('continuous', '--continuous', 'quorate_backup_continuous_revision'),
  standby: () => copies(run(['standby', ...fromSource()], [standby]), 'standby/', standby),
  import: () => {
    const child = run(['import', '--prefix=import/', ...fromSource()], target.members)
    return copies(child, 'import/', target.member(0))
  },
  'make-mirror': () => {
    const args = ['--prefix=mirror/', ...credentials('dest-'), urlsOf(target.members)]
    return copies(run(['make-mirror', ...args]), 'mirror/', target.member(0))
  },
  watch: () => prints(run(['watch', '--prefix', '--rev=1', 'watch/']), (w) => put(`watch/${w}`)),
  'watch --interactive': () => {
    const child = run(['watch', '--interactive'])
    return prints(child, async (word) => {
      child.write(`watch --rev=${await put(`typed/${word}`)} typed/${word}\n`)
    })
  },
  lock: () => takesTurns('lock', () => ['lock', `--ttl=${LEASE_TTL}`, 'lock']),
  elect: () => takesTurns('election', (word) => ['elect', 'election', word]),
  'elect --listen': () =>
    prints(run(['elect', '--listen', 'observed']), async (word) => {
      await put(`observed/${word}`)
      const older = { key: Buffer.from('observed/'), range_end: Buffer.from(`observed/${word}`) }
      await source.member(0).ok('KV.DeleteRange', older)
    }),
  'service register': () => staysListed('register'),
  // The program ends with the command, even if the test kills that.
  'service run': () => staysListed('run', '--', 'sh', '-c', 'exec tail --pid=$PPID -f /dev/null'),
  'service watch': () =>
    prints(run(['service', 'watch', 'web']), (word) => {
      const key = Buffer.from(`/skydns/local/skydns/web/${word}`)
      return source.member(0).ok('KV.Put', { key, value: Buffer.from('{"host":"127.0.0.1"}') })
    }),
  'lease keep-alive': async () => {
    await source.member(0).ok('Lease.LeaseGrant', { ID: '1', TTL: LEASE_TTL })
    // Only the renewal of a lease with keys needs a valid token.
    await source.member(0).ok('KV.Put', { key: Buffer.from('leased'), lease: '1' })
    const child = run(['lease', 'keep-alive', '1'])
    return () => {
      const before = child.stdout.length
      return whileRunning(child, () => child.stdout.length > before)
    }
  },
}

/** Resolves when a token issued now is refused, and so is every earlier one. */
async function expireTokens(): Promise<void> {
  const { client } = source.member(0)
  const metadata = { token: String((await client.ok('Auth.Authenticate', LOGIN))['token']) }
  await until('the token expires', async () => {
    const result = await client.call('KV.Range', { key: Buffer.from('a') }, { metadata })
    return !result.ok && result.message.includes('invalid auth token')
  })
}

/** The source returns first, so that the copies have work while their destination is down. */
async function restartAll(): Promise<void> {
  const destinations = [...target.members, standby]
  await Promise.all([...source.members, ...destinations].map((member) => member.kill9()))
  await relaunch(source.members)
  await Promise.all(['standby/', 'import/', 'mirror/'].map((prefix) => put(`${prefix}outage`)))
  await relaunch(destinations)
}

async function relaunch(members: readonly ClusterMember[]): Promise<void> {
  for (const member of members) member.relaunch()
  await Promise.all(members.map((member) => until('a read', () => count(member, 'a').then(String))))
}

/** Revoking the old certificate has the effect of its expiry, without the wait. */
function renewCertificate(): Promise<void> {
  const old = certificate
  installCertificate()
  files.write('revoked.crl', revocationList(old))
  return restartAll()
}

/** The tests' own client is the user that its certificate names. */
async function enableAuth(member: ClusterMember): Promise<void> {
  await member.ok('Auth.RoleAdd', { name: 'root' })
  for (const name of [LOGIN.name, 'client']) {
    await member.ok('Auth.UserAdd', { name, password: LOGIN.password })
    await member.ok('Auth.UserGrantRole', { user: name, role: 'root' })
  }
  await member.ok('Auth.AuthEnable', {})
}

async function startStandby(): Promise<void> {
  standby = await target.newcomer()
  const { name, peerUrl, dataDirectory } = standby
  const members = `--initial-cluster=${name}=${peerUrl}`
  const flags = [`--create=${dataDirectory}`, `--name=${name}`, members, ...fromSource()]
  const creation = run(['standby', ...flags], [standby])
  expect(await creation.waitForExit(), creation.tail()).toMatchObject({ code: 0 })
  // The later --initial-cluster wins.
  standby.launch([...target.member(0).arguments, members])
  await until('the standby serves', () => standby.status())
}

const checks = new Map<string, Check>()

beforeAll(async () => {
  installCertificate()
  const args = [
    `--auth-token=jwt,sign-method=HS256,priv-key=${files.write('jwt', 'k'.repeat(32))},ttl=5s`,
    `--client-crl-file=${files.write('revoked.crl', revocationList())}`,
    '--bcrypt-cost=4',
  ]
  source = await bed.startCluster({ certificates: files, args })
  target = await bed.startCluster({ certificates: files, args, size: 1 })
  await Promise.all([enableAuth(source.member(0)), enableAuth(target.member(0))])
  await startStandby()
  for (const [name, start] of Object.entries(COMMANDS)) checks.set(name, await start())
})

describe.each([
  ['1-started', 'after its start', () => Promise.resolve()],
  ['2-expired', 'after its token has expired', expireTokens],
  ['3-renewed', 'with a renewed certificate, after all members have restarted', renewCertificate],
])('%s', (word, when, event) => {
  const results = new Map<string, Promise<unknown>>()
  beforeAll(async () => {
    await event()
    for (const [name, check] of checks) results.set(name, check(word))
    for (const result of results.values()) result.catch(() => undefined)
  })

  test.each(Object.keys(COMMANDS))(
    `%s works ${when}`,
    async (name) => void (await results.get(name)),
  )
})
