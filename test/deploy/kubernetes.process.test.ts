/** The plain Kubernetes manifest: its objects fit each other. */

import { expect, test } from 'vitest'
import { configOf, membersOf, yamlOf } from './files.ts'
import { only, variablesOf, type Manifest } from './manifests.ts'

const manifests = yamlOf<Manifest>('kubernetes/quorate.yaml')
const members = only(manifests, 'StatefulSet')
const { replicas, template } = members.spec
const [container] = template.spec.containers
const pods = Array.from({ length: replicas }, (_, i) => `quorate-${i}`)

test('every pod is a member whose peer URL is its DNS name', () => {
  for (const pod of pods) {
    const config = configOf(variablesOf(container, pod))
    const known = membersOf(config)
    expect(Object.keys(known).toSorted()).toEqual(pods)
    expect(known[pod]).toBe(config.initialAdvertisePeerUrls.map(({ href }) => href).join())
    expect(known[pod]).toBe(`http://${pod}.${members.spec.serviceName}:2380`)
    expect(config.rejoinAfterLoss).toBe(true)
    expect(config.dataDirectory).toMatch(new RegExp(`^${container.volumeMounts?.[0]?.mountPath}/`))
  }
})

test('members start together and find each other before they are ready', () => {
  const service = manifests.find(({ metadata }) => metadata.name === members.spec.serviceName)
  expect(service).toMatchObject({ kind: 'Service', spec: { publishNotReadyAddresses: true } })
  expect(members.spec.podManagementPolicy).toBe('Parallel')
})

test('a standby stays in its service without its source, however it was set up', () => {
  expect(container.readinessProbe.httpGet.path).toContain(
    '/readyz?exclude=standby&exclude=state_disk',
  )
})

test('the liveness probe tolerates a stall of about a minute', () => {
  expect(container.livenessProbe).toMatchObject({ periodSeconds: 10, failureThreshold: 6 })
})

test('a node drain leaves a majority running', () => {
  const { maxUnavailable } = only(manifests, 'PodDisruptionBudget').spec
  expect(replicas - maxUnavailable).toBeGreaterThan(replicas / 2)
})

test("every selector matches the members' labels", () => {
  for (const { spec } of manifests) {
    const selector = spec.podSelector ?? spec.selector
    expect(selector.matchLabels ?? selector).toEqual(template.metadata.labels)
  }
})

test('the container and the services name the ports that the server listens on', () => {
  const config = configOf(variablesOf(container, 'quorate-0'))
  const listened = {
    client: config.listenClientUrls[0]?.port,
    peer: config.listenPeerUrls[0]?.port,
    metrics: config.listenMetricsUrls[0]?.port,
  }
  const named = container.ports.map(({ name, containerPort }) => [name, containerPort])
  expect(Object.fromEntries(named)).toEqual(listened)
  for (const { kind, spec } of manifests) {
    if (kind !== 'Service') continue
    for (const { name, port } of spec.ports) expect(listened).toMatchObject({ [name]: port })
  }
})
