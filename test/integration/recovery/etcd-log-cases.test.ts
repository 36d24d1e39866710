/**
 * Covers the behavior of etcd's end-to-end tests that wait for etcd's own log lines, which
 * cannot pass here (see test/prove/etcd/excuses.ts). The certificate cases are in guards/.
 */

import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CertificateFolder } from '../../support/certificates.ts'
import { Etcdctl } from '../../support/programs/etcdctl.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { findEtcdctl, isMissing, programOf, suiteName } from '../../support/programs/programs.ts'
import { TestBed, type RunningServer } from '../../support/processes/test-bed.ts'

const etcdctl = findEtcdctl()
const bed = new TestBed()
afterAll(() => bed.cleanUp())

test('an https metrics URL without a client certificate prevents the start', async () => {
  const { result, child } = await bed.runQuorate(['--listen-metrics-urls=https://127.0.0.1:1'])
  expect(result.code).toBe(2)
  expect(child.stderr).toContain(
    'client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url',
  )
})

describe.skipIf(isMissing(etcdctl))(suiteName("a server with etcd's older flags", etcdctl), () => {
  const certificates = new CertificateFolder()
  const socket = join(certificates.path, 'plain')
  const port = { http: 0, https: 0 }
  let server: RunningServer

  beforeAll(async () => {
    port.http = await freePort()
    port.https = await freePort()
    const urls = [
      `http://127.0.0.1:${port.http}`,
      `https://127.0.0.1:${port.https}`,
      `unix://${socket}`,
    ]
    server = await bed.startQuorate({
      args: [
        `--listen-client-urls=${urls.join(',')}`,
        ...[`--cert-file=${certificates.certFile}`, `--key-file=${certificates.keyFile}`],
        '--experimental-bootstrap-defrag-threshold-megabytes=1000',
        '--experimental-snapshot-catchup-entries=1000',
        '--experimental-warning-unary-request-duration=1us',
        ...['--max-snapshots=10', '--v2-deprecation=write-only-drop-data'],
      ],
    })
  })
  afterAll(() => certificates.remove())

  async function put(endpoint: string): Promise<string> {
    const trust = endpoint.startsWith('https') ? ['--cacert', certificates.caFile] : []
    const { stdout, stderr } = await new Etcdctl(programOf(etcdctl), endpoint).run([
      ...trust,
      'put',
      'k',
      'v',
    ])
    return stdout.toString() + stderr
  }

  test.each(['bootstrap-defrag-threshold-megabytes', 'max-snapshots', 'v2-deprecation'])(
    'starts, and logs that --%s has no effect',
    (flag) => expect(server.child.output).toMatch(new RegExp(`${flag} .*no effect`)),
  )

  test.each([
    ['http', 'localhost'],
    ['http', '127.0.0.1'],
    ['https', 'localhost'],
    ['https', '127.0.0.1'],
  ] as const)('serves a client that calls it as %s://%s', async (scheme, host) => {
    expect(await put(`${scheme}://${host}:${port[scheme]}`)).toBe('OK\n')
  })

  test('serves a client at a Unix socket', async () => {
    expect(await put(`unix://${socket}`)).toBe('OK\n')
  })

  test('logs a request that takes longer than the warning duration', async () => {
    await put(`http://127.0.0.1:${port.http}`)
    await server.child.waitForOutput(/apply request took too long/)
  })
})
