/** Plants one cause at a time under a real member. Doctor must name it and nothing else, until its advice is followed. */

import { execFileSync } from 'node:child_process'
import { rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { Cgroups } from '../../../bench/storm/cgroup.ts'
import { Cleanup } from '../../../bench/storm/cleanup.ts'
import type { Diagnosis } from '../../../src/client/diagnosis/diagnose.ts'
import { CertificateFolder, signedBy } from '../../support/certificates.ts'
import { PATIENT_FLAGS } from '../../support/patience.ts'
import { freePort } from '../../support/processes/free-port.ts'
import { TestBed, type RunningServer } from '../../support/processes/test-bed.ts'
import { mountTmpfs } from '../../support/storage/tmpfs.ts'
import { untilEventually } from '../../support/until.ts'
import { runInProcess } from '../in-process.ts'

const bed = new TestBed()
afterAll(() => bed.cleanUp())

/** Waits until doctor and the console report exactly these checks. */
async function untilFound({ endpoint, clientUrl }: RunningServer, ...checks: string[]) {
  const checksOf = ({ findings }: Pick<Diagnosis, 'findings'>) => findings.map(({ check }) => check)
  await untilEventually(`the findings are [${checks.join()}]`, async () => {
    const { stdout } = await runInProcess([
      'doctor',
      '-wjson',
      `--endpoints=${endpoint}`,
      ...PATIENT_FLAGS,
    ])
    expect(checksOf(JSON.parse(String(stdout)))).toEqual(checks)
    const answer = await fetch(`${clientUrl}/ui/api/diagnosis`, { method: 'POST', body: '{}' })
    expect(checksOf((await answer.json()) as Diagnosis)).toEqual(checks)
    return true
  })
}

async function put({ clientUrl }: RunningServer): Promise<void> {
  const body = JSON.stringify({ key: btoa('k'), value: btoa('x'.repeat(1000)) })
  await (await fetch(`${clientUrl}/v3/kv/put`, { method: 'POST', body })).arrayBuffer()
}

test('a cleanup of *.log is found while a snapshot can still be saved', async () => {
  const member = await bed.startQuorate()
  await put(member)
  await untilFound(member)
  execFileSync('find', [member.dataDirectory, '-name', '*.log', '-empty', '-delete'])
  await untilFound(member, 'files')
  await member.child.waitForOutput(/will not start again.*member\/log\/\d+\.log/)
  const file = join(bed.temporaryDirectory(), 'saved.db')
  const saved = await runInProcess([
    'snapshot',
    'save',
    file,
    `--endpoints=${member.endpoint}`,
    ...PATIENT_FLAGS,
  ])
  expect(saved.code, saved.stderr).toBe(0)
})

test('a disk that fills up is found before the member fails', async ({ skip }) => {
  const disk = await mountTmpfs('64m')
  if (typeof disk === 'string') return skip(disk)
  const member = await bed.startQuorate({ dataDirectory: join(disk.path, 'data') })
  onTestFinished(async () => void (await member.kill9()))
  const { bavail, bsize } = statfsSync(disk.path)
  writeFileSync(join(disk.path, 'other'), Buffer.alloc(bavail * bsize - 4e6))
  await untilFound(member, 'space')
  rmSync(join(disk.path, 'other'))
  await untilFound(member)
})

test('a certificate whose key does not match is found without any handshake', async () => {
  const files = new CertificateFolder()
  onTestFinished(() => files.remove())
  const member = await bed.startQuorate({
    args: [
      `--listen-peer-urls=https://127.0.0.1:${await freePort()}`,
      `--peer-cert-file=${files.certFile}`,
      `--peer-key-file=${files.keyFile}`,
    ],
  })
  const renewed = signedBy(files.authority, 'renewed')
  files.write('server.pem', renewed.cert)
  await untilFound(member, 'certificates')
  const expiry =
    /^quorate_tls_certificate_expiry_timestamp_seconds\{port="peer",role="own",subject="(\w+)".*\} \d{10}$/m
  const inUse = async () =>
    expiry.exec(await (await fetch(`${member.clientUrl}/metrics`)).text())?.[1]
  expect(await inUse()).toBe('server')
  files.write('server-key.pem', renewed.key)
  await untilFound(member)
  expect(await inUse()).toBe('renewed')
})

test('a CPU limit is blamed for slow requests, and the disk is not', async ({ skip }) => {
  const cleanup = new Cleanup()
  onTestFinished(() => cleanup.run())
  const groups = new Cgroups(cleanup)
  try {
    groups.limitCpu(50)
  } catch (error) {
    return skip(`cannot create a control group: ${String(error)}`)
  }
  const member = await bed.startQuorate({ args: ['--warning-unary-request-duration=20ms'] })
  onTestFinished(async () => void (await member.kill9()))
  groups.add(member.child.pid)
  let isLoaded = true
  const writers = Array.from({ length: 8 }, async () => {
    // oxlint-disable-next-line no-unmodified-loop-condition -- The test ends the load.
    while (isLoaded) await put(member)
  })
  try {
    await untilFound(member, 'cpu')
    await member.child.waitForOutput(/took too long.*cpu-limit-ms/)
  } finally {
    isLoaded = false
    await Promise.allSettled(writers)
  }
})
