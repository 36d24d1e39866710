/** The commands that copy keys refuse to take them from a protected cluster to an open one. */

import { afterAll, beforeAll, expect, test } from 'vitest'
import { CertificateFolder } from '../../support/certificates.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { until } from '../../support/until.ts'

const REFUSAL = /anybody could read the copies at .*--allow-open-target/
const bed = new TestBed()
const files = new CertificateFolder()
const urls = { open: '', logins: '', certificates: '' }
type Kind = keyof typeof urls

afterAll(async () => {
  await bed.cleanUp()
  files.remove()
})

/** Returns the flags that reach a server, for a prefix such as `--from-`. */
function credentials(kind: Kind, prefix = '--'): string[] {
  if (kind !== 'certificates') return [`${prefix}user=root:secret`]
  const { caFile: cacert, certFile: cert, keyFile: key } = files
  return Object.entries({ cacert, cert, key }).map(([name, path]) => `${prefix}${name}=${path}`)
}

async function run(kind: Kind, ...words: string[]) {
  const flags = ['--endpoints', urls[kind], ...credentials(kind)]
  const { result, child } = await bed.runQuorate([...words, ...flags])
  return { code: result.code, output: child.output }
}

function importing(from: Kind, to: Kind, folder: string, ...flags: string[]) {
  const source = ['--from', urls[from], ...credentials(from, '--from-')]
  const prefixes = ['--prefix=key', `--dest-prefix=${folder}/key`]
  return run(to, 'import', '--cut-over', '--quiet-time=0', ...source, ...prefixes, ...flags)
}

beforeAll(async () => {
  urls.certificates = `https://127.0.0.1:${await freePort()}`
  const args = [
    ...['listen', 'advertise'].map((verb) => `--${verb}-client-urls=${urls.certificates}`),
    ...[`--cert-file=${files.certFile}`, `--key-file=${files.keyFile}`],
    `--trusted-ca-file=${files.caFile}`,
  ]
  const [open, logins] = await Promise.all([
    bed.startQuorate(),
    bed.startQuorate({ args: ['--bcrypt-cost=4'] }),
    bed.startQuorate({ args }),
  ])
  Object.assign(urls, { open: open.clientUrl, logins: logins.clientUrl })
  for (const words of ['user add root:secret', 'auth enable', 'put key value'])
    expect(await run('logins', ...words.split(' '))).toMatchObject({ code: 0 })
})

test.each(['logins', 'certificates'] as const)(
  'an import from a cluster with %s writes nothing to an open one',
  async (from) => {
    const refused = { code: 1, output: expect.stringMatching(REFUSAL) }
    expect(await importing(from, 'open', 'refused')).toEqual(refused)
    expect(await run('open', 'get', 'refused/key')).toEqual({ code: 0, output: '' })
  },
)

test.each([
  ['logins', 'certificates', []],
  ['certificates', 'logins', []],
  ['open', 'open', []],
  ['logins', 'open', ['--allow-open-target']],
] as const)('an import from "%s" to "%s" runs with the flags %j', async (from, to, flags) => {
  expect(await importing(from, to, from, ...flags)).toMatchObject({ code: 0 })
})

test('make-mirror copies from a cluster with logins to an open one only with the flag', async () => {
  const words = ['make-mirror', urls.open, '--prefix=key', '--dest-prefix=mirror/key']
  expect(await run('logins', ...words)).toEqual({ code: 1, output: expect.stringMatching(REFUSAL) })
  const source = ['--endpoints', urls.logins, ...credentials('logins')]
  bed.spawnQuorate([...words, ...source, '--allow-open-target'])
  await until('the copy', async () =>
    (await run('open', 'get', 'mirror/key')).output.includes('value'),
  )
})

test('a follower with a certificate refuses an open standby, and no other', async () => {
  const words = ['standby', '--from', urls.certificates, ...credentials('certificates', '--from-')]
  expect((await run('open', ...words)).output).toMatch(REFUSAL)
  expect((await run('logins', ...words, '--from-user=root:secret')).output).toMatch(REFUSAL)
  expect((await run('open', ...words, '--allow-open-target')).output).toContain('not a standby')
  expect((await run('certificates', ...words)).output).toContain('not a standby')
})
