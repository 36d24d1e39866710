/**
 * The clients of a release with TLS and users: an application, the chart's own pods, and a standby.
 */

import { expect, it } from 'vitest'
import { PATIENT_FLAGS } from '../../support/patience.ts'
import { untilEventually } from '../../support/until.ts'
import { EVERYTHING, ODD_PREFIX, PASSWORDS } from '../chart-values.ts'
import type { Secrets } from '../manifests.ts'
import { BLUE, type Installation } from './installation.ts'
import { TLS } from './manual.ts'
import { describeInKubernetes } from './suite.ts'

const AS_ROOT = `--user=root:${PASSWORDS.root}`

/** Returns the release's secrets. */
async function install(shop: Installation, values: object): Promise<Secrets> {
  const certificates = await shop.issueCertificates(values)
  await shop.createSecrets({ passwords: PASSWORDS })
  shop.login = [...TLS, '--cert=/tls/tls.crt', '--key=/tls/tls.key', AS_ROOT]
  await shop.install(values)
  return { ...certificates, passwords: PASSWORDS }
}

const podsOf = (shop: Installation, part: string) =>
  shop.workers.filter(({ pod }) => pod.metadata.name.startsWith(`quorate-${part}-`))

/**
 * Runs a command in the backup's pod, which has the client certificate, but without that pod's
 * login.
 */
function client(shop: Installation, endpoint: string, ...args: string[]): Promise<string> {
  const env = [
    'env',
    '-u',
    'ETCDCTL_USER',
    '-u',
    'ETCDCTL_PASSWORD',
    `ETCDCTL_ENDPOINTS=https://${endpoint}`,
  ]
  return shop.exec(podsOf(shop, 'backup')[0]!.pod.metadata.name, ...env, 'quorate', ...args)
}

describeInKubernetes('a release with TLS and users', [], (namespaceFor) => {
  it('gives a user only the listed permissions, and keeps clients off the peer port', async (test) => {
    const shop = await namespaceFor(test)
    await install(shop, EVERYTHING)
    const advertised = `quorate-1.quorate-members.${shop.namespace}.svc:2379`
    const put = (key: string) =>
      client(
        shop,
        advertised,
        ...PATIENT_FLAGS,
        `--user=app:${PASSWORDS.app}`,
        'put',
        '--',
        key,
        'blue',
      )
    // DNS may still remember that the name did not exist.
    expect(await untilEventually('a write', () => put(`${ODD_PREFIX}color`))).toBe('OK\n')
    await expect(put('/version')).rejects.toThrow('permission denied')

    await untilEventually('a refusal on the peer port', async () => {
      await expect(client(shop, 'quorate-0.quorate-members:2380', 'health')).rejects.toThrow(
        'exit code',
      )
      return /on peer endpoint.*certificate authentication failed/.test(shop.pod('quorate-0').log)
    })
  })

  it('saves a backup, reports its time, and runs the users job again in an upgrade', async (test) => {
    const shop = await namespaceFor(test)
    await install(shop, { ...EVERYTHING, members: 1 })
    const backup = podsOf(shop, 'backup')[0]!
    const file = await untilEventually(
      'a backup',
      () => /quorate-\w+-[\w-]+\.db/.exec(backup.log)?.[0],
    )
    await shop.exec(backup.pod.metadata.name, 'stat', `/backups/${file}`)
    await untilEventually("the backup's time", async () =>
      /^quorate_backup_last_success_timestamp_seconds [1-9]/m.test(await backup.page('/metrics')),
    )

    const earlier = podsOf(shop, 'users').length
    await shop.upgrade({})
    const logs = podsOf(shop, 'users')
      .slice(earlier)
      .map(({ log }) => log)
    expect(logs).toEqual([expect.stringContaining('Nothing to change.')])
  })

  it('feeds a standby in another namespace', async (test) => {
    const [source, standby] = [await namespaceFor(test), await namespaceFor(test)]
    const common = { members: 1, auth: { enabled: true, passwordSecret: 'passwords' } }
    await standby.createSecrets(await install(source, { ...common, tls: EVERYTHING.tls }))
    const of = `https://quorate.${source.namespace}:2379`
    const secrets = {
      caSecret: 'quorate-client-tls',
      clientSecret: 'quorate-client-tls',
      passwordSecret: 'passwords',
    }
    await standby.helm('install', { ...common, standby: { of, ...secrets, allowOpen: true } })
    await standby.rolledOut()
    expect(podsOf(standby, 'users')).toHaveLength(0)
    expect(await standby.quorate('quorate-0', AS_ROOT, 'get', 'color')).toBe(BLUE)

    // This check fails a minute after the source is gone, when the pod has to stay ready.
    const member = standby.pod('quorate-0')
    const { path } = member.pod.spec.containers[0].readinessProbe.httpGet
    expect(await member.page('/readyz?verbose')).toContain(']standby')
    expect(await member.page(`${path}&verbose`)).not.toContain(']standby')
  })
})
