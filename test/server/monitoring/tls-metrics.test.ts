import { Registry } from 'prom-client'
import { expect, test } from 'vitest'
import { registerTlsMetrics } from '../../../src/server/monitoring/tls-metrics.ts'
import type { TlsStatus } from '../../../src/tls/renewed-files.ts'

/** All these CAs have one name and one serial number. */
function trusting(fingerprints: readonly string[]): TlsStatus {
  const ca = { role: 'trusted', name: 'ca', serial: '01', validFromMs: 0, validToMs: 1000 } as const
  const certificates = fingerprints.map((fingerprint) => ({ ...ca, fingerprint, hasHost: false }))
  return { certificates, hasFailed: false, sharedCaNames: [], restrictsNames: false }
}

function scrape(client: readonly string[], peer: readonly string[]): Promise<string> {
  const registry = new Registry()
  const statuses = new Map(Object.entries({ client: trusting(client), peer: trusting(peer) }))
  registerTlsMetrics(registry, () => statuses)
  return registry.metrics()
}

test('gives each distinct certificate exactly one series', async () => {
  const series = (await scrape(['A', 'B', 'A'], [])).match(/^\w+_expiry_\w+\{.*\}/gm)
  expect([series?.length, new Set(series).size]).toEqual([2, 2])
})

test.each([
  ['A', 1],
  ['B', 0],
])("tells by the fingerprint whether the peer CA %s is the clients' CA", async (peer, value) => {
  expect(await scrape(['A'], [peer])).toContain(`\nquorate_tls_peer_port_trusts_clients ${value}`)
})
