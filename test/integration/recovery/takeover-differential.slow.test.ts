/**
 * A real etcd gets random requests, and is killed or stopped. Quorate takes over a copy of its
 * directory, and must have the same state as that etcd after a restart.
 */

import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { contentsBy } from '../../fixtures/data.ts'
import { GrpcClient, type CallOptions, type Message } from '../../support/clients/grpc-client.ts'
import { peculiaritiesOf } from '../../support/comparison/etcd-versions.ts'
import { TestBed, type RunningServer } from '../../support/processes/test-bed.ts'
import { findEtcd, isMissing, programOf, suiteName } from '../../support/programs/programs.ts'
import { SeededRandom } from '../../support/seeded-random.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'
import { TEST_SEED } from '../../support/test-seed.ts'
import { QUOTA_BYTES, RequestMix, SETUP } from './takeover-requests.ts'

const SEEDS = Array.from({ length: 4 * TEST_FACTOR }, (_, i) => TEST_SEED + i)
const FLAGS = [
  ...['--heartbeat-interval=20', '--election-timeout=200', '--bcrypt-cost=4'],
  `--quota-backend-bytes=${QUOTA_BYTES}`,
]
/** etcd then writes its database only when a request makes it, so the rest is only in its log. */
const LATE_COMMITS = '--backend-batch-interval=1h'

describe.each(['etcd', 'etcd-3.4'])('a takeover of %s', (name) => {
  const found = findEtcd(name)
  const claim = suiteName('has the state that etcd has after a restart, with seed %i', found)

  test.skipIf(isMissing(found)).each(SEEDS)(claim, async (seed) => {
    const bed = new TestBed()
    onTestFinished(() => bed.cleanUp())
    const etcd = programOf(found)
    const args = seed % 2 === 0 ? FLAGS : [...FLAGS, jwtFlag(bed)]
    const first = await bed.startEtcd(etcd, { args: [...args, LATE_COMMITS] })
    await sendRequests(connect(first), seed, peculiaritiesOf(etcd).checksEveryWrite)
    await (seed % 4 === 0 ? first.stop() : first.kill9())

    const { dataDirectory } = first
    const copy = join(bed.temporaryDirectory(), 'copy')
    execFileSync('cp', ['-a', '--sparse=always', dataDirectory, copy])
    const [ours, theirs] = await Promise.all([
      bed.startQuorate({ args, dataDirectory: copy }).then(stateOf),
      bed.startEtcd(etcd, { args, dataDirectory }).then(stateOf),
    ])
    expect(ours).toEqual(theirs)
  })
})

const ETCD = findEtcd()

test.skipIf(isMissing(ETCD))(suiteName("a takeover keeps a promotion's fence", ETCD), async () => {
  const bed = new TestBed()
  onTestFinished(() => bed.cleanUp())
  const first = await bed.startEtcd(programOf(ETCD), { args: FLAGS })
  const fence = { memberID: String(0xfe00000100000001n), alarm: 'CORRUPT' }
  await connect(first).ok('Maintenance.Alarm', { ...fence, action: 'ACTIVATE' })
  await first.stop()
  const client = connect(await bed.startQuorate({ dataDirectory: first.dataDirectory }))
  await expect(client.ok('KV.Put', { key: Buffer.from('a') })).rejects.toThrow('corrupt cluster')
})

async function sendRequests(
  client: GrpcClient,
  seed: number,
  checksEveryWrite: boolean,
): Promise<void> {
  const random = new SeededRandom(seed)
  const mix = new RequestMix(random, checksEveryWrite)
  const { root, others } = await setUp(client)
  let revision = 1
  const send = async (count: number, callers: readonly CallOptions[]): Promise<void> => {
    for (let i = 0; i < count; i++) {
      const caller = random.pick(callers)
      const result = await client.call(...mix.next(caller === root, revision), caller)
      if (result.ok) revision = Number(result.response['header']?.revision ?? revision)
    }
  }
  const everybody = [root, root, ...others]
  await send(random.between(30, 150), everybody)
  if (seed % 3 === 0) {
    const huge = { key: Buffer.from('a/huge'), value: Buffer.alloc(QUOTA_BYTES) }
    await expect(client.ok('KV.Put', huge, root)).rejects.toThrow('space exceeded')
    await send(random.between(5, 20), checksEveryWrite ? everybody : [root])
    if (random.oneIn(2)) return
    const { alarms } = await client.ok('Maintenance.Alarm', { action: 'GET' }, root)
    await client.ok('Maintenance.Alarm', { ...alarms[0], action: 'DEACTIVATE' }, root)
  }
  await send(random.between(5, 20), others)
}

/** The others are ann, a caller without a login, and one whose JWT predates a change of roles. */
async function setUp(client: GrpcClient): Promise<{ root: CallOptions; others: CallOptions[] }> {
  for (const request of SETUP) await client.ok(...request)
  const outdated = await logIn(client, 'ann')
  await client.ok('Auth.RoleAdd', { name: 'later' }, await logIn(client, 'root'))
  const root = await logIn(client, 'root')
  // This makes etcd write its database.
  await client.ok('Maintenance.Hash', {}, root)
  return { root, others: [await logIn(client, 'ann'), {}, outdated] }
}

async function stateOf(server: RunningServer): Promise<object> {
  const client = connect(server)
  const root = await logIn(client, 'root')
  const ok = (method: string, request: Message = {}) => client.ok(method, request, root)
  const contents = await contentsBy(ok)
  return {
    ...contents,
    // After a compaction, etcd's hash depends on its release and on timing.
    hash: Number(contents.compactRevision) > 0 ? undefined : contents.hash,
    users: (await ok('Auth.UserList'))['users'],
    rolesOfAnn: (await ok('Auth.UserGet', { name: 'ann' }))['roles'],
  }
}

function connect({ endpoint }: RunningServer): GrpcClient {
  const client = new GrpcClient(endpoint)
  onTestFinished(() => client.close())
  return client
}

async function logIn(client: GrpcClient, name: string): Promise<CallOptions> {
  const { token } = await client.ok('Auth.Authenticate', { name, password: name })
  return { metadata: { token } }
}

function jwtFlag(bed: TestBed): string {
  const file = join(bed.temporaryDirectory(), 'jwt.key')
  writeFileSync(file, 'k'.repeat(32))
  return `--auth-token=jwt,sign-method=HS256,priv-key=${file}`
}
