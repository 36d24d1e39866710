/** Authentication with real clients: npm's etcd3, Python's aetcd, JSON, and certificates. */

import { request } from 'node:https'
import { fileURLToPath } from 'node:url'
import { Etcd3 } from 'etcd3'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { CertificateFolder } from '../../support/certificates.ts'
import { Child } from '../../support/processes/child-process.ts'
import { Etcdctl } from '../../support/programs/etcdctl.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import { findEtcdctl, isMissing, programOf, suiteName } from '../../support/programs/programs.ts'
import { findPython, pythonWith } from '../../support/programs/python.ts'
import { PATIENCE_MS } from '../../support/patience.ts'
import { TestBed, type RunningServer } from '../../support/processes/test-bed.ts'

const etcdctl = findEtcdctl()
const python = findPython()
const bed = new TestBed()
const certificates = new CertificateFolder()
afterAll(async () => {
  await bed.cleanUp()
  certificates.remove()
})

const ROOT = { name: 'root', password: "root's" }
const ANN = { name: 'ann', password: "ann's" }
/** The hash of "slow" with 2^13 rounds, in base64 as etcd's API takes it. */
const SLOW_HASH = Buffer.from(
  '$2b$13$uW4bK786GDZy3rsP0Jj31.vIjhq41laIdZ/XNPL5475AYT2cbn9JO',
).toString('base64')
const COLOR = Buffer.from('config/color')

/** ann may read and write under "config/". */
async function enableAuth(client: GrpcClient): Promise<void> {
  const perm = {
    permType: 'READWRITE',
    key: Buffer.from('config/'),
    range_end: Buffer.from('config0'),
  }
  await client.ok('Auth.RoleAdd', { name: 'config' })
  await client.ok('Auth.RoleGrantPermission', { name: 'config', perm })
  for (const user of [ROOT, ANN]) await client.ok('Auth.UserAdd', user)
  await client.ok('Auth.UserGrantRole', { user: 'root', role: 'root' })
  await client.ok('Auth.UserGrantRole', { user: 'ann', role: 'config' })
  await client.ok('Auth.AuthEnable', {})
}

describe('a server with users', () => {
  let server: RunningServer
  let client: GrpcClient
  beforeAll(async () => {
    server = await bed.startQuorate({ args: ['--bcrypt-cost', '4'] })
    client = new GrpcClient(server.endpoint)
    await enableAuth(client)
  })
  afterAll(() => client.close())

  /** Changing a password invalidates the user's tokens, even if it is the same password. */
  async function invalidateAnnsTokens(): Promise<void> {
    const { token } = await client.ok('Auth.Authenticate', ROOT)
    await client.ok('Auth.UserChangePassword', ANN, { metadata: { token: String(token) } })
  }

  it('etcd3 logs in, is limited to its permissions, and logs in again when its token is invalid', async () => {
    const auth = { username: ANN.name, password: ANN.password }
    const ann = new Etcd3({ hosts: server.clientUrl, auth })
    await ann.put('config/color').value('red')
    await expect(ann.put('other').value('red')).rejects.toThrow(/permission denied/)
    await invalidateAnnsTokens()
    expect(await ann.get('config/color').string()).toBe('red')
    ann.close()
    const eve = new Etcd3({ hosts: server.clientUrl, auth: { ...auth, password: 'a guess' } })
    await expect(eve.get('config/color').string()).rejects.toThrow(/authentication failed/)
    eve.close()
  })

  it('a slow login does not block other requests', async () => {
    const root = {
      metadata: { token: String((await client.ok('Auth.Authenticate', ROOT))['token']) },
    }
    // A user can be added with a password hash. This one takes a second to verify.
    await client.ok('Auth.UserAdd', { name: 'slow', hashedPassword: SLOW_HASH }, root)
    let isOver = false
    const login = client.ok('Auth.Authenticate', { name: 'slow', password: 'slow' })
    void login.then(() => (isOver = true))
    for (let i = 0; i < 5; i++) await client.ok('KV.Put', { key: COLOR, value: COLOR }, root)
    expect(isOver).toBe(false)
    expect(await login).toMatchObject({ token: expect.stringMatching(/\.\d+$/) })
  })

  it('the JSON API accepts a token that it issued', async () => {
    const post = async (
      path: string,
      body: object,
      headers = {},
    ): Promise<Record<string, string>> => {
      const text = JSON.stringify(body)
      const response = await fetch(server.clientUrl + path, { method: 'POST', body: text, headers })
      return (await response.json()) as Record<string, string>
    }
    const { token = '' } = await post('/v3/auth/authenticate', ANN)
    const key = COLOR.toString('base64')
    expect(await post('/v3/kv/range', { key })).toMatchObject({
      message: 'etcdserver: user name is empty',
    })
    for (const authorization of [token, `Bearer ${token}`]) {
      expect(await post('/v3/kv/range', { key }, { authorization })).toMatchObject({ count: '1' })
    }
  })

  it.skipIf(!python.ok)(
    suiteName('aetcd logs in, is limited to its permissions, and logs in again', python),
    async () => {
      const [host = '', port = ''] = server.endpoint.split(':')
      const script = fileURLToPath(new URL('../../interop/python/auth.py', import.meta.url))
      const own = pythonWith(bed.temporaryDirectory(), ['aetcd'], 2 * PATIENCE_MS)
      const streams = { stdin: '', holdsStdin: true }
      const child = bed.track(new Child(own, [script, host, port], streams))
      await child.waitForOutput(/^ann: red$/m)
      await invalidateAnnsTokens()
      child.write('\n')
      expect((await child.waitForExit()).code, child.stderr).toBe(0)
      expect(child.stdout.toString().trim().split('\n')).toEqual([
        expect.stringMatching(/^ann elsewhere: \w+$/),
        'ann: red',
        "ann's token has ended",
        'ann again: red',
        expect.stringMatching(/^a guess: \w+$/),
      ])
    },
  )
})

describe.skipIf(isMissing(etcdctl))(suiteName('the name in a certificate', etcdctl), () => {
  const { caFile, certFile, keyFile, authority, client } = certificates
  const own = ['--cert', certificates.write('ann.pem', client.cert)]
  const CLIENT = [
    '--cacert',
    caFile,
    ...own,
    '--key',
    certificates.write('ann-key.pem', client.key),
  ]
  const SERVER = ['--cert-file', certFile, '--key-file', keyFile, '--trusted-ca-file', caFile]

  it.each([
    ['the native engine', []],
    ['grpc-js', ['--grpc-engine=grpc-js']],
  ])('identifies a user over gRPC but not over HTTP, with %s', async (_name, more) => {
    const url = `https://127.0.0.1:${await freePort()}`
    const urls = ['--listen-client-urls', url, '--advertise-client-urls', url]
    await bed.startQuorate({
      args: [...urls, ...SERVER, '--client-cert-auth', '--bcrypt-cost=4', ...more],
    })
    const run = async (line: string): Promise<string> => {
      const { stdout, stderr } = await new Etcdctl(programOf(etcdctl), url).run([
        ...CLIENT,
        ...line.split(' '),
      ])
      return `${stdout.toString()}${stderr}`
    }
    for (const line of [
      'user add root:secret',
      'user grant-role root root',
      // The certificate's name.
      'user add client --no-password',
      'role add config',
      'role grant-permission config readwrite config/ --prefix',
      'user grant-role client config',
      'auth enable',
    ]) {
      expect(await run(line)).not.toContain('Error')
    }
    expect(await run('put config/color red')).toBe('OK\n')
    expect(await run('put other red')).toMatch(/permission denied/)
    expect(await run('--user root:secret put other red')).toBe('OK\n')
    expect(await postAs(client, `${url}/v3/kv/range`)).toMatch(/user name is empty/)
  })

  function postAs({ cert, key }: typeof client, url: string): Promise<string> {
    const body = JSON.stringify({ key: COLOR.toString('base64') })
    return new Promise((resolve, reject) => {
      const options = { method: 'POST', ca: authority.cert, cert, key, agent: false }
      const call = request(url, options, (response) => {
        void response
          .toArray()
          .then((chunks) => resolve(Buffer.concat(chunks as Buffer[]).toString()))
      })
      call.on('error', reject)
      call.end(body)
    })
  }
})
