/** A release of the chart with TLS and users, with local processes in place of pods. */

import { readdirSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Child } from '../support/processes/child-process.ts'
import { EVERYTHING, ODD_PREFIX, PASSWORDS } from './chart-values.ts'
import { LocalKubernetes, succeeds } from './local-kubernetes.ts'
import { issueCertificates, NAMESPACE, only, render, type Manifest } from './manifests.ts'
import { missingTool } from './tools.ts'

const missing = missingTool('helm', 'version')

describe.skipIf(missing !== undefined)(`a release with TLS and users${missing ?? ''}`, () => {
  let manifests: Manifest[]
  let cluster: LocalKubernetes

  /** Runs a command with the client certificate that the users job has mounted. */
  function client(endpoint: string, ...args: string[]): Child {
    return cluster.run(['quorate', ...args], {
      ETCDCTL_ENDPOINTS: cluster.urlOf('', `https://${endpoint}`),
      ETCDCTL_CACERT: cluster.pathOf('users', '/tls/ca.crt'),
      ETCDCTL_CERT: cluster.pathOf('users', '/tls/tls.crt'),
      ETCDCTL_KEY: cluster.pathOf('users', '/tls/tls.key'),
    })
  }

  beforeAll(async () => {
    manifests = render(EVERYTHING)
    cluster = new LocalKubernetes({
      secrets: { passwords: PASSWORDS, ...issueCertificates(manifests) },
    })
    await cluster.apply(manifests)
    await succeeds(cluster.start(only(manifests, 'Job'), 'users'))
  })
  afterAll(() => cluster.remove())

  test('gives a user the listed permissions and no others', async () => {
    const advertised = `quorate-1.quorate-members.${NAMESPACE}.svc:2379`
    const put = (key: string) =>
      client(advertised, `--user=app:${PASSWORDS.app}`, 'put', '--', key, 'blue')
    expect(await succeeds(put(`${ODD_PREFIX}color`))).toBe('OK\n')
    await put('/version').waitForOutput(/permission denied/)
  })

  test('runs the users job again after an upgrade', async () => {
    const output = await succeeds(cluster.start(only(manifests, 'Job'), 'users'))
    expect(output).not.toContain('created')
  })

  test("refuses a client's certificate on the peer port", async () => {
    client('quorate-0.quorate-members:2380', 'health')
    await cluster
      .member('quorate-0')
      .waitForOutput(/on peer endpoint.*certificate authentication failed/)
  })

  test('saves a backup and reports its time', async () => {
    const backup = cluster.start(only(manifests, 'Deployment'), 'backup')
    await backup.waitForOutput(/quorate-\w+-[\w-]+\.db/)
    expect(readdirSync(cluster.pathOf('quorate-backup', '/backups'))).toContainEqual(
      expect.stringMatching(/\.db$/),
    )
    const metrics = async () =>
      (await fetch(cluster.urlOf('', 'http://0.0.0.0:2381/metrics'))).text()
    await expect.poll(metrics).toMatch(/^quorate_backup_last_success_timestamp_seconds [1-9]/m)
  })
})
