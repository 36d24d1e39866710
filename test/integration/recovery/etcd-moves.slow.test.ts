/**
 * Migrations between this server and a real etcd: users into etcd, and etcd's directory in place.
 */

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, describe, expect, onTestFinished, test } from 'vitest'
import { Child } from '../../support/processes/child-process.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import {
  findEtcd,
  isMissing,
  programOf,
  serverCommand,
  suiteName,
} from '../../support/programs/programs.ts'
import { serverArguments, TestBed, type RunningServer } from '../../support/processes/test-bed.ts'
import { until } from '../../support/until.ts'

const etcd = findEtcd()
const bed = new TestBed()
afterEach(() => bed.killAll())
afterAll(() => bed.cleanUp())

const FAST = ['--heartbeat-interval=20', '--election-timeout=200', '--bcrypt-cost=4']
const NEW_PID_NAMESPACE = ['--map-root-user', '--pid', '--kill-child', '--mount-proc']
const hasNamespaces = spawnSync('unshare', [...NEW_PID_NAMESPACE, 'flock', '-h']).status === 0

function clientOf({ endpoint }: RunningServer): GrpcClient {
  const client = new GrpcClient(endpoint)
  onTestFinished(() => client.close())
  return client
}

describe.skipIf(isMissing(etcd))(suiteName('moving between this server and etcd', etcd), () => {
  test('an import into etcd carries passwords, or leaves users out and authentication off', async () => {
    const [source, target] = await Promise.all([
      bed.startQuorate({ args: FAST }),
      bed.startEtcd(programOf(etcd), { args: FAST }),
    ])
    const [from, to] = [clientOf(source), clientOf(target)]
    await from.ok('Auth.UserAdd', { name: 'root', password: 'secret' })
    await from.ok('Auth.RoleAdd', { name: 'root' })
    await from.ok('Auth.UserGrantRole', { user: 'root', role: 'root' })
    await from.ok('Auth.AuthEnable', {})
    const sides = ['--from', source.clientUrl, '--endpoints', target.clientUrl]
    const words = ['import', ...sides, '--from-user', 'root:secret', '--cut-over']
    const { child } = await bed.runQuorate([...words, '--allow-open-target'])
    expect(child.output).toContain('the import is over')

    const login = (password: string): Promise<unknown> =>
      to.ok('Auth.Authenticate', { name: 'root', password })
    if (programOf(etcd).version[1] >= 5) {
      await expect(login('')).rejects.toThrow('authentication failed')
      await expect(login('secret')).resolves.toHaveProperty('token')
    } else {
      await expect(login('')).rejects.toThrow('authentication is not enabled')
      expect(await to.ok('Auth.UserList', {})).toMatchObject({ users: [] })
      expect(child.output).toContain('the target cannot store password hashes')
    }
  })

  test('imports the directory of a sole member that once joined as a learner', async () => {
    const [firstUrl, secondUrl] = [await peerUrl(), await peerUrl()]
    const first = await bed.startEtcd(programOf(etcd), {
      args: [...FAST, ...peerFlags('a', firstUrl), `--initial-cluster=a=${firstUrl}`],
    })
    const leader = clientOf(first)
    const learner = { peerURLs: [secondUrl], isLearner: true }
    const { header, member } = await leader.ok('Cluster.MemberAdd', learner)
    // etcd writes both to its log, and rejects them when it applies them.
    for (const peerURLs of [[secondUrl], [await peerUrl()]]) {
      await expect(leader.ok('Cluster.MemberAdd', { peerURLs, isLearner: true })).rejects.toThrow(
        /already exist|too many learner/,
      )
    }
    const args = [...FAST, ...peerFlags('b', secondUrl), '--initial-cluster-state=existing']
    args.push(`--initial-cluster=a=${firstUrl},b=${secondUrl}`)
    const second = await bed.startEtcd(programOf(etcd), { args })
    await until('the promotion', () => leader.ok('Cluster.MemberPromote', { ID: member.ID }))
    const client = clientOf(second)
    await until('the removal', () => client.ok('Cluster.MemberRemove', { ID: header.member_id }))
    await first.child.waitForExit()
    const pair = { key: Buffer.from('a'), value: Buffer.from('1') }
    await until('a put', () => client.ok('KV.Put', pair))
    await second.stop()

    const ours = clientOf(await bed.startQuorate({ args, dataDirectory: second.dataDirectory }))
    expect(await ours.ok('KV.Range', { key: pair.key })).toMatchObject({ kvs: [pair] })
    expect(await ours.ok('Cluster.MemberList', {})).toMatchObject({
      members: [{ ID: member.ID, name: 'b', peerURLs: [secondUrl], isLearner: false }],
    })
  })

  test.skipIf(!hasNamespaces)('detects an etcd that runs in another PID namespace', async () => {
    const { dataDirectory } = await bed.startEtcd(programOf(etcd), { args: FAST })
    const { args } = await serverArguments(dataDirectory)
    const words = [...NEW_PID_NAMESPACE, ...serverCommand(), ...args]
    const child = bed.track(new Child('unshare', words))
    await child.waitForOutput(/it is running; stop it first|ready to serve/)
    expect(child.output).toContain('it is running; stop it first')
    expect(existsSync(join(dataDirectory, 'quorate'))).toBe(false)
  })
})

async function peerUrl(): Promise<string> {
  return `http://127.0.0.1:${await freePort()}`
}

function peerFlags(name: string, url: string): string[] {
  const urls = [`--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`]
  return [`--name=${name}`, ...urls, '--strict-reconfig-check=false']
}
