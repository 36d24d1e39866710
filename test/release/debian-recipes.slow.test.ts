/** Runs the Debian recipes of the docs as printed, with real packages in a scratch root. */

import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { ROOT } from '../deploy/files.ts'
import { blockIn, sectionOf } from '../docs/pages.ts'
import { CertificateFolder } from '../support/certificates.ts'
import { SELDOM } from '../support/patience.ts'
import { isMissing, suiteName } from '../support/programs/programs.ts'
import {
  builtRelease,
  findRelease,
  LAST_RELEASE,
  type ReleaseName,
} from '../support/programs/releases.ts'
import { PACKED_NODE } from './packed-node.ts'
import { missingScratchRoot, scratchMachines, scratchRoot, type Shell } from './scratch-root.ts'

const BUILD_TIMEOUT_MS = 900_000
const COLOR = 'quorate get color --print-value-only'

const missing = PACKED_NODE.unfit ?? missingScratchRoot()
/** Holds the certificates, and the packages in `new` and in a folder for each release. */
const inputs = new CertificateFolder()
afterAll(() => inputs.remove())

/** Returns the first shell block under a heading. */
function recipe(heading: string): string {
  return blockIn('docs/deployment.md', heading, 'sh')
}

function productionStep(heading: string): string {
  return `cd /mnt/shared\n${blockIn('docs/production.md', heading, 'sh')}`
}

async function buildPackages(checkout: string, name: string): Promise<void> {
  const args = [join(checkout, 'scripts/release.mjs'), '--quick', '--out', join(inputs.path, name)]
  await promisify(execFile)(PACKED_NODE.path, args)
}

async function installed(name: 'new' | ReleaseName, before = ''): Promise<Shell> {
  const shell = await scratchRoot(inputs.path)
  await shell(`${before}\ncd ${name}\n${recipe('Debian package')}`)
  await shell('quorate put color blue')
  return shell
}

async function expectServiceUser(shell: Shell): Promise<void> {
  expect(await shell('stat -c %U /proc/$(cat /run/quorate.pid)')).toBe('quorate\n')
  expect(await shell('find /var/lib/quorate/ ! -user quorate')).toBe('')
}

/** The settings are edited, so dpkg would ask, and fail, if the package had changed them too. */
async function upgrade(shell: Shell): Promise<void> {
  const members = await shell('quorate member list')
  await shell(`cd new\n${recipe('Upgrade')}`)
  expect(await shell('quorate member list')).toBe(members)
  expect(await shell(`quorate put size 1; ${COLOR}`)).toBe('OK\nblue\n')
  await expectServiceUser(shell)
}

describe.skipIf(missing !== undefined)(`the Debian package${missing ?? ''}`, () => {
  beforeAll(() => buildPackages(ROOT, 'new'), BUILD_TIMEOUT_MS)

  test('moves to a separate disk, restores a backup there, and reads a private key', async () => {
    const shell = await installed('new')
    await expectServiceUser(shell)
    expect(await shell('stat -c "%U %a" /etc/quorate/recovery.env')).toBe('root 600\n')

    await shell(recipe('A separate disk'))
    expect(await shell(`ls /mnt/ssd/quorate; ${COLOR}`)).toBe('member\nblue\n')

    await shell(recipe('Back up'))
    await shell('until ls /var/backups/quorate/*.db; do sleep 0.1; done')
    // Only the backup has this key afterwards.
    await shell('quorate put size 1; systemctl stop quorate; rm -r /var/lib/quorate/member/*')
    await shell(recipe('Restore'))
    expect(await shell(`${COLOR}; quorate get size`)).toBe('blue\nsize\n1\n')
    await expectServiceUser(shell)

    await shell(recipe('TLS keys'))
    expect(await shell(`${COLOR} --cacert ca.pem`)).toBe('blue\n')
  })

  test('takes three machines through docs/production.md', async () => {
    const machines = await scratchMachines(inputs.path, 3)
    const first = machines[0]!
    await first('ln -s $PWD/new/*.deb /mnt/shared; install -d -o 379 -m 700 /mnt/shared/backups')
    for (const [at, shell] of machines.entries()) {
      await shell(`ip address add 10.0.0.${at + 1} dev lo`)
      await shell('mount --mkdir --bind /mnt/shared/backups /var/backups/quorate')
    }
    await first(productionStep('2. Create certificates'))
    const start = productionStep('3. Start the members')
    await Promise.all(machines.map((shell, at) => shell(start.replace('N=1', `N=${at + 1}`))))

    // A reader stays in one shell, and is slower than the cluster and its backup.
    const resume = (script: string) => first(`. /run/variables; cd /mnt/shared\n${script}`)
    await first('echo export ETCDCTL_{DIAL,COMMAND}_TIMEOUT=30s > /run/variables')
    const health = 'quorate health --cluster --endpoints https://10.0.0.1:2379 --cacert ca.pem'
    await expect.poll(() => resume(health), SELDOM).toBeDefined()
    await resume(`${productionStep('4. Require logins')} export -p > /run/variables`)
    // This step follows at once, in a new shell.
    expect(await first(productionStep('6. Rehearse a restore'))).toMatch(/\nblue\n$/)
    expect(await resume('cat app.password')).toMatch(/^\w{32}$/)
    const locked = 'quorate lock /locks/report -- quorate get /config/color'
    expect(await resume(`ETCDCTL_USER=app:$(cat app.password) ${locked}`)).toContain('blue')
    const [alerts] = /\/usr\S+\.yaml/.exec(sectionOf('docs/production.md', '5. Add alerts')) ?? []
    expect(await first(`cat ${alerts}`)).toContain('QuorateMemberDown')

    // A busy disk may cause a warning, and so another exit code.
    const doctor = `exec 2>&1; set +e; ${productionStep('7. Check the result')} true`
    await expect
      .poll(() => resume(doctor), SELDOM)
      .toContain('done: members, tls, compaction, backup, logins\n')
    const targets = blockIn('docs/production.md', '5. Add alerts', 'yaml').match(/[\d.]+:\d+/g)!
    await resume(`unset ETCDCTL_CACERT; quorate health --endpoints ${targets.join()}`)

    const [stop, moveAside] = recipe('Restore').split('\n')
    await Promise.all(machines.map((shell) => shell(`${stop}\n${moveAside}`)))
    await first(recipe('Restore a cluster'))
    await Promise.all(machines.map((shell) => shell('systemctl start quorate')))
    const get = 'ETCDCTL_ENDPOINTS=https://10.0.0.3:2379 quorate get /config/color'
    await expect.poll(() => resume(get), SELDOM).toContain('blue')
  })

  test('starts on a new disk that is mounted at its folder', async () => {
    const mount =
      'mkdir /mnt/ssd/lost+found /var/lib/quorate; mount --bind /mnt/ssd /var/lib/quorate'
    const shell = await installed('new', mount)
    expect(await shell('ls /mnt/ssd')).toBe('lost+found\nmember\n')
  })

  const last = findRelease()
  describe.skipIf(isMissing(last))(suiteName('over the last release', last), () => {
    beforeAll(() => buildPackages(builtRelease(), LAST_RELEASE), BUILD_TIMEOUT_MS)

    test('keeps the data and the settings', async () => {
      await upgrade(await installed(LAST_RELEASE))
    })
  })

  const dynamic = findRelease('0.3.0')
  describe.skipIf(isMissing(dynamic))(suiteName('over a unit with a dynamic user', dynamic), () => {
    beforeAll(() => buildPackages(builtRelease('0.3.0'), '0.3.0'), BUILD_TIMEOUT_MS)

    test('keeps the data and the settings, and leaves the private folder', async () => {
      const shell = await installed('0.3.0')
      await upgrade(shell)
      expect(await shell('realpath /var/{lib,log}/quorate')).toBe(
        '/var/lib/quorate\n/var/log/quorate\n',
      )
    })

    test('keeps using a disk that is mounted in the private folder', async () => {
      const folder = '/var/lib/private/quorate'
      const shell = await installed('0.3.0', `mkdir -p ${folder}; mount --bind /mnt/ssd ${folder}`)
      await upgrade(shell)
      expect(await shell('realpath /var/lib/quorate; ls /mnt/ssd')).toBe(`${folder}\nmember\n`)
    })
  })
})
