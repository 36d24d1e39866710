/** The Helm chart: what it renders, and real processes that run as it describes them. */

import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { newAuthority, signedBy } from '../support/certificates.ts'
import type { Child } from '../support/child-process.ts'
import { configOf, membersOf, ROOT, yamlOf } from './files.ts'
import { LocalKubernetes, succeeds } from './local-kubernetes.ts'
import { CHART, NAMESPACE, only, render, variablesOf, type Manifest } from './manifests.ts'
import { missingTool } from './tools.ts'

const REGENERATE = 'run "npm run generate:deploy"'
/** The shell, the kubelet and YAML would each change some of these characters. */
const ODD_PREFIX = `-/it's $$ $(ETCDCTL_USER) "a": #b/`
const PASSWORDS = { root: '-r00t: $HOME', app: `two words'"` }
const EVERYTHING = {
  settings: { ETCD_BCRYPT_COST: 4 },
  tls: { enabled: true, issuerRef: { name: 'our-ca', kind: 'ClusterIssuer' } },
  auth: {
    enabled: true,
    passwordSecret: 'passwords',
    roles: {
      config: [
        { access: 'readwrite', prefix: ODD_PREFIX },
        { access: 'read', key: '/version' },
      ],
    },
    users: { app: { roles: ['config'] }, agent: { noPassword: true } },
  },
  backup: { enabled: true },
  monitoring: { podMonitor: true, alerts: true, labels: { release: 'prometheus' } },
}

test("the chart has the package's version and the current alerts", () => {
  const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  expect(yamlOf('helm/quorate/Chart.yaml'), REGENERATE).toMatchObject([
    { version, appVersion: version },
  ])
  const alerts = yamlOf('prometheus/alerts.yaml')
  expect(yamlOf('helm/quorate/files/alerts.yaml'), REGENERATE).toEqual(alerts)
})

const missing = missingTool('helm', 'version')

describe.skipIf(missing !== undefined)(`the chart${missing ?? ''}`, () => {
  const configOfMember = (manifests: readonly Manifest[], pod: string) =>
    configOf(variablesOf(only(manifests, 'StatefulSet').spec.template.spec.containers[0], pod))

  test('passes helm lint with every feature enabled', () => {
    const input = JSON.stringify(EVERYTHING)
    const report = execFileSync('helm', ['lint', '--strict', CHART, '--values', '-'], { input })
    expect(report.toString()).toContain('0 chart(s) failed')
  })

  test('renders the plain manifest by default', () => {
    expect(yamlOf('kubernetes/quorate.yaml'), REGENERATE).toEqual(render({}))
  })

  test("names members after the release, and passes large numbers on to the server's settings", () => {
    const settings = { ETCD_QUOTA_BACKEND_BYTES: 8 * 2 ** 30 }
    const config = configOfMember(
      render({ members: 5, settings }, { release: 'db' }),
      'db-quorate-4',
    )
    expect(Object.keys(membersOf(config))).toEqual([0, 1, 2, 3, 4].map((i) => `db-quorate-${i}`))
    expect(config.quotaBackendBytes).toBe(8 * 2 ** 30)
  })

  test('gives every pod the service account, the priority, the labels and the annotations', () => {
    const spec = { serviceAccountName: 'store', priorityClassName: 'high' }
    const extras = { podLabels: { 'cost.centre': 4711 }, podAnnotations: { 'mesh/inject': false } }
    const manifests = render({ ...EVERYTHING, ...spec, ...extras }, { isUpgrade: true })
    const workloads = manifests.filter((one) => one.spec.template !== undefined)
    expect(workloads).toHaveLength(4)
    for (const workload of workloads) {
      const labels = { app: workload.metadata.name, 'cost.centre': '4711' }
      const metadata = { labels, annotations: { 'mesh/inject': 'false' } }
      expect(workload.spec.template).toMatchObject({ metadata, spec })
    }
  })

  test.each([20250301, 1.5, 0, '1.10'])('takes the image tag %j', (tag) => {
    const [{ image }] = only(render({ image: { tag } }), 'StatefulSet').spec.template.spec
      .containers
    expect(image).toBe(`quorate:${tag}`)
  })

  test("keeps a token of the user's own, and sets it only once", () => {
    const manifests = render({ settings: { ETCD_INITIAL_CLUSTER_TOKEN: 'mine' } })
    const [{ env = [] }] = only(manifests, 'StatefulSet').spec.template.spec.containers
    expect(env.filter(({ name }) => name.endsWith('_TOKEN'))).toMatchObject([{ value: 'mine' }])
  })

  test('omits the check before an upgrade when asked to', () => {
    const manifests = render({ upgradeCheck: { enabled: false } }, { isUpgrade: true })
    expect(manifests.map(({ kind }) => kind)).not.toContain('Job')
  })

  test('omits the disruption budget for a single member', () => {
    expect(render({ members: 1 }).map(({ kind }) => kind)).not.toContain('PodDisruptionBudget')
  })

  test("mounts the user's own secret when there is no issuer", () => {
    const manifests = render({ tls: { enabled: true, memberSecret: 'mine' } })
    expect(manifests.map(({ kind }) => kind)).not.toContain('Certificate')
    expect(only(manifests, 'StatefulSet').spec.template.spec.volumes).toEqual([
      { name: 'tls', secret: { secretName: 'mine' } },
    ])
  })

  test.each([
    [{ replicas: 5 }, /replicas/],
    [{ podLabels: { app: 'mine' } }, /podLabels cannot set "app"/],
    [{ backup: { to: '/backups' } }, /together with backup.existingClaim/],
    [{ backup: { restoreIfEmpty: true } }, /needs backup.to/],
    [{ backup: { to: 's3://a', restoreIfEmpty: true }, standby: { of: 'b:2379' } }, /choose one/],
    [{ members: 0 }, /members/],
    [{ auth: { enabled: true } }, /auth.enabled needs auth.passwordSecret/],
    [{ auth: { roles: { config: [{ access: 'read' }] } } }, /roles/],
    [{ monitoring: { alerts: true } }, /needs monitoring.podMonitor/],
  ])('rejects the values %j', (values, message) => {
    expect(() => render(values)).toThrow(message)
  })
})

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
    // Issues the certificates as cert-manager would.
    const authority = newAuthority()
    const issued = manifests
      .filter(({ kind }) => kind === 'Certificate')
      .map(({ spec: { secretName, commonName, dnsNames = [] } }) => {
        const { cert, key } = signedBy(authority, commonName, dnsNames)
        return [secretName, { 'tls.crt': cert, 'tls.key': key, 'ca.crt': authority.cert }]
      })
    cluster = new LocalKubernetes({
      secrets: { passwords: PASSWORDS, ...Object.fromEntries(issued) },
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
