/**
 * Runs etcdctl's user, role and permission commands against a real etcd and this server, and
 * compares the output. Also checks that this server writes no secret anywhere, and runs the
 * commands of docs/auth.md as written.
 */

import { readdirSync, readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { sectionOf } from '../../docs/pages.ts'
import { installQuorate } from '../../docs/quorate-command.ts'
import { Child } from '../../support/processes/child-process.ts'
import { Etcdctl } from '../../support/programs/etcdctl.ts'
import { comparableOutput } from '../../support/comparison/etcdctl-output.ts'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import {
  findEtcd,
  findEtcdctl,
  isMissing,
  programOf,
  suiteName,
} from '../../support/programs/programs.ts'
import { TestBed, type RunningServer } from '../../support/processes/test-bed.ts'

const etcd = findEtcd()
const etcdctl = findEtcdctl()

/** Unique strings, so that the tests can search for them. */
const ROOT = 'root-Password-7c1fe2'
const ANN = 'ann-Password-9b40d7'
const CHANGED = 'ann-Password-e2a518'
const WRONG = 'a-wrong-Password-51f0'
const AS_ROOT = `--user root:${ROOT}`
const AS_ANN = `--user ann:${ANN}`

const STEPS: readonly (string | readonly [line: string, stdin: string])[] = [
  'auth enable',
  `user add root:${ROOT}`,
  `user add root:${ROOT}`,
  'user grant-role root root',
  `user add ann --new-user-password ${ANN}`,
  'user add carl --no-password',
  'user add carl --no-password -w json',
  'role add config',
  'role add config',
  'role grant-permission config readwrite /config/ --prefix',
  'role grant-permission config read /exact',
  'role grant-permission config write /from --from-key',
  'role grant-permission config read /range /rangf',
  'role grant-permission nothing read /exact',
  'role get config',
  'role get config -w json',
  'role get nothing',
  'user grant-role ann config',
  'user grant-role ann config',
  'user grant-role ann nothing',
  'user get ann',
  'user get ann -w json',
  'user get ann --detail',
  'user list',
  'role list -w json',
  `${AS_ANN} get /config/a`,
  'auth enable',
  'auth enable',
  'get /config/a',
  'user list',
  `${AS_ROOT} user list`,
  `${AS_ANN} user list`,
  `${AS_ANN} user get ann`,
  `${AS_ANN} user get root`,
  `${AS_ANN} role get config`,
  `${AS_ANN} role get root`,
  `${AS_ANN} put /config/a 1`,
  `${AS_ANN} get /config/ --prefix`,
  `${AS_ANN} get /config --prefix`,
  `${AS_ANN} put /exact 1`,
  `${AS_ANN} get /exact`,
  `${AS_ANN} del /config/a --prev-kv`,
  `${AS_ANN} put /other 1`,
  `${AS_ANN} auth disable`,
  `${AS_ANN} lease timetolive 1 --keys`,
  `--user ann:${WRONG} get /config/a`,
  `--user eve:${WRONG} get /config/a`,
  `--user carl:${WRONG} get /config/a`,
  `${AS_ROOT} user delete root`,
  `${AS_ROOT} user revoke-role root root`,
  `${AS_ROOT} role delete root`,
  [`${AS_ROOT} user passwd ann --interactive=false`, `${CHANGED}\n`],
  `${AS_ANN} get /config/a`,
  `--user ann:${CHANGED} put /config/a 2`,
  `${AS_ROOT} role revoke-permission config /config/ --prefix`,
  `${AS_ROOT} role revoke-permission config /config/ --prefix`,
  `--user ann:${CHANGED} get /config/a`,
  `${AS_ROOT} get /config/a`,
  `${AS_ROOT} user revoke-role ann config`,
  `${AS_ROOT} user revoke-role ann config`,
  `${AS_ROOT} role delete config`,
  `${AS_ROOT} user delete ann`,
  `${AS_ROOT} user delete ann`,
  `--user ann:${CHANGED} get /config/a`,
  `${AS_ROOT} auth disable`,
  'auth disable',
  'get /config/a',
]

/** Responses that differ on purpose, as docs/auth.md explains. */
const DIFFERENT = new Set([
  // etcd reveals that the user has no password.
  `--user carl:${WRONG} get /config/a`,
])

/** Answers the prompts for a password, and for its confirmation. */
function withPasswords(commands: string): string {
  return commands.replaceAll(
    /^quorate (user add|--user) .*/gm,
    "printf 'other-secret\\n%.0s' 1 2 | $&",
  )
}

describe.skipIf(isMissing(etcd, etcdctl))(suiteName('etcdctl: users', etcd, etcdctl), () => {
  const bed = new TestBed()
  let reference: RunningServer
  let ours: RunningServer
  let auditLog: string
  const said: string[] = []

  beforeAll(async () => {
    auditLog = join(bed.temporaryDirectory(), 'audit.log')
    const args = ['--bcrypt-cost', '4', '--log-level', 'debug']
    reference = await bed.startEtcd(programOf(etcd), { args })
    ours = await bed.startQuorate({ args: [...args, '--audit-log', auditLog] })
  })
  afterAll(() => bed.cleanUp())

  it.each(
    STEPS.map((step, n) => {
      const [line = '', stdin = ''] = typeof step === 'string' ? [step] : step
      return { number: n + 1, line, stdin }
    }),
  )('$number: $line', async ({ line, stdin }) => {
    const args = line.split(' ')
    const [expected, actual] = await Promise.all(
      [reference, ours].map(async ({ endpoint }) => {
        const result = await new Etcdctl(programOf(etcdctl), endpoint).run(args, stdin)
        if (endpoint === ours.endpoint) said.push(result.stderr, result.stdout.toString())
        return comparableOutput(result, {
          names: new Map([[endpoint, 'ENDPOINT']]),
          hasHashRevision: false,
          isJson: args.includes('json'),
        })
      }),
    )
    if (DIFFERENT.has(line)) expect(actual).not.toEqual(expected)
    else expect(actual).toEqual(expected)
  })

  it('no password or token appears in the logs, the data directory or the responses', async () => {
    const client = new GrpcClient(ours.endpoint)
    await client.ok('Auth.AuthEnable', {})
    const login = { name: 'root', password: ROOT }
    const { token } = await client.ok('Auth.Authenticate', login)
    await client.ok('KV.Put', { key: Buffer.from('seen') }, { metadata: { token: String(token) } })
    await client.call('KV.Put', { key: Buffer.from('x') }, { metadata: { token: `${token}1` } })
    client.close()
    await ours.stop()
    const written = [ours.child.output, readFileSync(auditLog, 'latin1'), said.join('\n')]
    const data = filesBelow(ours.dataDirectory).map((file) => readFileSync(file, 'latin1'))
    const [secret = ''] = String(token).split('.')
    for (const text of [ROOT, ANN, CHANGED, WRONG, secret]) {
      const found = [...written, ...data].filter((one) => one.includes(text))
      expect(found).toEqual([])
    }
    // Shows that the search works, since it finds names and keys.
    expect(data.some((one) => one.includes('carl'))).toBe(true)
    expect(auditOf(auditLog)).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ msg: 'login', user: 'root' }),
        expect.objectContaining({ msg: 'login refused', user: 'eve' }),
        expect.objectContaining({ msg: 'call refused', user: 'ann' }),
        expect.objectContaining({
          msg: 'administrative call',
          method: '/etcdserverpb.Auth/UserRevokeRole',
          user: 'root',
          subject: { name: 'ann', role: 'config' },
        }),
      ]),
    )
  })

  it('the user commands of docs/auth.md work as written', async () => {
    const server = await bed.startQuorate({ args: ['--bcrypt-cost', '4'] })
    await expectRed(server, commandsOf('Users and permissions'))
  })

  it('the commands of docs/auth.md that create JWT keys work as written', async () => {
    const lines = commandsOf('Tokens').trimEnd().split('\n')
    const { folder } = await run(lines.slice(0, -1).join('\n'), {})
    const flags = (lines.at(-1) ?? '').replace('quorate ', '').split(' ')
    const args = flags.map((flag) => flag.replaceAll('=jwt.', `=${folder}/jwt.`))
    const server = await bed.startQuorate({ args: ['--bcrypt-cost', '4', ...args] })
    await expectRed(server, commandsOf('Users and permissions'))
  })

  function commandsOf(title: string): string {
    return /```sh\n(.*?)```/s.exec(sectionOf('docs/auth.md', title))?.[1] ?? ''
  }

  async function expectRed({ endpoint }: RunningServer, commands: string): Promise<void> {
    const last = 'quorate --user ann:other-secret get /config/color'
    const { output } = await run(`${withPasswords(commands)}\n${last}\n`, {
      PATH: [installQuorate(bed.temporaryDirectory()), process.env['PATH']].join(delimiter),
      ETCDCTL_ENDPOINTS: endpoint,
    })
    expect(output).toMatch(/\/config\/color\nred\n$/)
  }

  async function run(
    commands: string,
    env: Readonly<Record<string, string>>,
  ): Promise<{ readonly output: string; readonly folder: string }> {
    const folder = bed.temporaryDirectory()
    const child = bed.track(new Child('sh', ['-e'], { env, cwd: folder, stdin: commands }))
    expect((await child.waitForExit()).code, child.output).toBe(0)
    return { output: child.output, folder }
  }
})

function filesBelow(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
}

function auditOf(file: string): unknown[] {
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n')
  return lines.map((line) => JSON.parse(line) as unknown)
}
