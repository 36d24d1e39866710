/** A logout at one of three members, for each kind of token. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { USER_LOGOUTS_MAX } from '../../../src/auth/logouts.ts'
import { base64, JsonClient } from '../../console/json-client.ts'
import { ScriptedIssuer } from '../../support/issuers/scripted-issuer.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { isMissing, suiteName } from '../../support/programs/programs.ts'
import { builtRelease, findRelease } from '../../support/programs/releases.ts'
import { until, untilEventually } from '../../support/until.ts'
import { startRelease } from './rolling-upgrade.ts'

const SHORT_LOG = ['--snapshot-count=10', '--snapshot-catchup-entries=5', '--bcrypt-cost=4']
const KEY = { key: base64('/shop/1') }
const [ACCEPTED, REFUSED] = [200, 401]

const bed = new TestBed()
const release = findRelease()
const secret = join(bed.temporaryDirectory(), 'secret')
const JWT = `--auth-token=jwt,sign-method=HS256,priv-key=${secret},ttl=1h`
let issuer: ScriptedIssuer

beforeAll(async () => {
  writeFileSync(secret, 'the secret of all members')
  issuer = await ScriptedIssuer.start()
})
afterAll(async () => {
  issuer.stop()
  await bed.cleanUp()
})

type Server = Pick<ClusterMember, 'clientUrl'>

const call = ({ clientUrl }: Server, path: string, request: object) =>
  new JsonClient(clientUrl).call(`v3/${path}`, request)

const logOut = (server: Server, token: string) => call(server, 'login/logout', { token })

async function logIn(server: Server, name = 'ann'): Promise<string> {
  return (await call(server, 'auth/authenticate', { name, password: name }))['token'] as string
}

function post({ clientUrl }: Server, path: string, request: object, token: string) {
  const options = { method: 'POST', headers: { authorization: token } }
  return fetch(`${clientUrl}/v3/${path}`, { ...options, body: JSON.stringify(request) })
}

/** Returns the status of a read with each token, once the member has caught up. */
async function statuses(server: Server, ...tokens: string[]): Promise<number[]> {
  await untilEventually('the member is up to date', () => call(server, 'auth/status', {}))
  return Promise.all(tokens.map(async (one) => (await post(server, 'kv/range', KEY, one)).status))
}

/** Pushes the earlier entries out of the log. */
async function fillLog(server: Server): Promise<void> {
  const token = await logIn(server, 'root')
  for (let i = 0; i < 30; i++) await post(server, 'kv/put', { key: base64('filler') }, token)
}

test.for(['simple', 'jwt', 'company'])(
  'a logout ends one %s token and its watch on every member',
  async (kind, context) => {
    const issuers = `--oidc-issuers=${issuer.url},audience=quorate,prefix=sso/`
    const args = [...SHORT_LOG, issuers, ...(kind === 'jwt' ? [JWT] : [])]
    const cluster = await bed.startCluster({ test: context, args })
    const leader = await cluster.leader()
    const follower = cluster.other(leader)
    const late = cluster.other(leader, follower)
    await call(leader, 'auth/user/add', { name: 'sso/ann', options: { no_password: true } })
    await call(leader, 'auth/user/grant', { user: 'sso/ann', role: 'root' })
    await new JsonClient(leader.clientUrl).enableAuth('/shop/', '/shop0')
    const newToken = (jti: string) => (kind === 'company' ? issuer.sign({ jti }) : logIn(leader))
    const [ended, kept] = await Promise.all([newToken('a'), newToken('b')])
    for (const member of cluster.members)
      expect(await statuses(member, ended, kept)).toEqual([ACCEPTED, ACCEPTED])
    const watch = await post(follower, 'watch', { create_request: KEY }, ended)

    // The member that is asked has forgotten the token, and the others have it in their caches.
    await late.terminate()
    late.relaunch()
    await statuses(late)
    await logOut(late, ended)
    expect(await watch.text()).toMatch(/"created":true.*invalid auth token/s)
    // Base64 leaves the last letter of a signature some unused bits.
    const respelled =
      ended.slice(0, -1) + String.fromCharCode(ended.charCodeAt(ended.length - 1) + 1)
    for (const member of [leader, follower])
      expect(await statuses(member, ended, respelled, kept)).toEqual([REFUSED, REFUSED, ACCEPTED])
    await logOut(leader, ended)
    // A member forgets all simple tokens at a restart.
    if (kind === 'simple') return

    const missed = await newToken('c')
    await late.terminate()
    await logOut(follower, missed)
    await fillLog(leader)
    late.relaunch()
    await late.waitForOutput(/applied snapshot/)
    await follower.terminate()
    follower.relaunch()
    for (const member of [late, follower])
      expect(await statuses(member, ended, missed, kept)).toEqual([REFUSED, REFUSED, ACCEPTED])
  },
)

test('made-up tokens fill only their own room, and malformed ones take none', async () => {
  const server = await bed.startQuorate({ args: ['--bcrypt-cost=4'] })
  await new JsonClient(server.clientUrl).enableAuth('/shop/', '/shop0')
  const token = await logIn(server)
  for (let sent = 0; sent < USER_LOGOUTS_MAX; sent += 20)
    await Promise.all(Array.from({ length: 20 }, (_, i) => logOut(server, `t${sent + i}.1`)))
  await expect(logOut(server, 'beyond.1')).rejects.toThrow('too many recent logouts')
  await expect(logOut(server, '')).rejects.toThrow('the token is empty')
  await logOut(server, 'nonsense')
  await logOut(server, token)
  expect(await statuses(server, token)).toEqual([REFUSED])
})

describe.skipIf(isMissing(release))(suiteName('the last release', release), () => {
  beforeAll(() => void builtRelease())

  test('reads a logout from the log and from a checkpoint', async (context) => {
    const { cluster, steps } = await startRelease(bed, context, release, [...SHORT_LOG, JWT])
    const [upgraded, old] = [cluster.member(0), cluster.member(1)]
    const replace = async (step: number): Promise<void> => {
      await upgraded.terminate()
      steps[step]?.replace()
      upgraded.relaunch()
    }
    await replace(0)
    await cluster.ready()
    await new JsonClient(upgraded.clientUrl).enableAuth('/shop/', '/shop0')
    const [ended, root] = [await logIn(upgraded), await logIn(old, 'root')]
    await logOut(upgraded, ended)
    expect(await statuses(upgraded, ended)).toEqual([REFUSED])
    expect(await statuses(old, ended)).toEqual([REFUSED])
    await fillLog(upgraded)

    await replace(3)
    expect(await statuses(upgraded, root, ended)).toEqual([ACCEPTED, REFUSED])
    await until('logins are off', async () => (await post(old, 'auth/disable', {}, root)).ok)
    await cluster.expectEqualHashes()
    expect(cluster.log).not.toMatch(/CORRUPT|mismatch/)
  })
})
