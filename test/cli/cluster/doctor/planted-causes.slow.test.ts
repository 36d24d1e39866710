/**
 * Plants one cause at a time in a real cluster. Doctor, the console and the alerts must report it
 * and nothing else, until doctor's advice is followed. The slower cases are in the long tier.
 */

import { once } from 'node:events'
import { renameSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { signedBy } from '../../../support/certificates.ts'
import { TestBed } from '../../../support/processes/test-bed.ts'
import { isMissing, suiteName } from '../../../support/programs/programs.ts'
import { mountTmpfs } from '../../../support/storage/tmpfs.ts'
import { untilEventually } from '../../../support/until.ts'
import { ObservedCluster, PATIENT } from './observed-cluster.ts'
import { PROMETHEUS } from './quick-prometheus.ts'

const bed = new TestBed()
afterAll(() => bed.cleanUp())

describe.skipIf(isMissing(PROMETHEUS))(suiteName('the diagnosis', PROMETHEUS), () => {
  test('finds a disk that fills up before the member fails', async (test) => {
    const disk = await mountTmpfs('64m')
    if (typeof disk === 'string') return test.skip(disk)
    const site = await ObservedCluster.start(bed, test, {
      dataDirectoryOf: (name) =>
        join(name === PATIENT ? disk.path : bed.temporaryDirectory(), name),
    })
    const { bavail, bsize } = statfsSync(disk.path)
    writeFileSync(join(disk.path, 'other'), Buffer.alloc(bavail * bsize - 4e6))
    await site.untilFound('space', /^The disk of m3 has only/, 'QuorateDiskLow')
    rmSync(join(disk.path, 'other'))
    await site.untilHealthy()
  })

  test('finds a certificate that expires soon, and then a renewal that lacks its key', async (test) => {
    const site = await ObservedCluster.start(bed, test)
    const { authority } = site.files
    site.install(signedBy(authority, 'old', undefined, { days: [-360, 5] }))
    await site.untilFound(
      'certificates',
      /certificate "old" of .* expires on/,
      'QuorateCertificateExpiring',
    )
    site.install(signedBy(authority, 'renewed'))
    await site.untilHealthy()

    const { cert, key } = signedBy(authority, 'next')
    site.install({ cert })
    await site.untilFound(
      'certificates',
      /^m3 cannot load its TLS files/,
      'QuorateCertificateReloadFailed',
    )
    site.install({ key })
    await site.untilHealthy()
    const own = 'quorate_tls_certificate_expiry_timestamp_seconds{role="own"}'
    expect(await site.prometheus.labels(own, 'subject')).toEqual(['m1', 'm2', 'next'])
  })

  test('finds a full folder, then a leak of connections, and then a failing backup', async (test) => {
    const repository = join(bed.temporaryDirectory(), 'backup')
    const args = ['--max-connections=100', `--backup-to=${repository}`]
    const site = await ObservedCluster.start(bed, test, { args })
    await site.quorate('quota', 'set', '/jobs/', '--keys=2')
    for (const key of ['/jobs/1', '/jobs/2']) await site.quorate('put', key, 'x')
    await site.untilFound('folders', /^The folder "\/jobs\/" uses 100%/, 'QuorateFolderQuotaLow')
    await site.quorate('del', '/jobs/1')
    await site.untilHealthy()

    const sockets = await leakConnections(site, 82)
    await site.untilFound(
      'clients',
      /^m3 is near its limit .* at 127\.0\.0\.4 has 82/,
      'QuorateClientLeak',
    )
    for (const socket of sockets) socket.destroy()
    await site.untilHealthy()

    await untilEventually(
      'a backup',
      async () => (await site.console()).backup?.state === 'restorable',
    )
    renameSync(repository, `${repository}.moved`)
    writeFileSync(repository, 'a file in the way')
    await site.quorate('put', 'unsaved', 'x')
    await site.untilFound(
      'jobs',
      /^The backup job of m\d has been failing/,
      'QuorateBackupFailing',
      'QuorateBackupNotRestorable',
      'QuorateBackupBehind',
    )
    rmSync(repository)
    renameSync(`${repository}.moved`, repository)
    await site.untilHealthy()
  })
})

async function leakConnections({ patient, files }: ObservedCluster, count: number) {
  const port = Number(new URL(patient.clientUrl).port)
  const options = {
    host: '127.0.0.1',
    port,
    localAddress: '127.0.0.4',
    ca: files.authority.cert,
    ...files.client,
  }
  const sockets: ReturnType<typeof connect>[] = []
  onTestFinished(() => sockets.forEach((socket) => socket.destroy()))
  while (sockets.length < count) {
    const socket = connect(options).on('error', () => undefined)
    sockets.push(socket)
    socket.write('GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n')
    await once(socket, 'data')
  }
  return sockets
}
