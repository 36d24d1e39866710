/** Running clusters switch their peer traffic to TLS, and rotate their certificates. */

import { afterAll, expect, it } from 'vitest'
import { CheckedLoad } from '../../chaos/checked-load.ts'
import {
  CertificateFolder,
  newAuthority,
  revocationList,
  signedBy,
  type ClientCertificates,
} from '../../support/certificates.ts'
import { readyToServe } from '../../support/processes/cluster.ts'
import { decimalId, type ClusterMember } from '../../support/processes/cluster-member.ts'
import { GrpcClient } from '../../support/clients/grpc-client.ts'
import { PATIENCE_MS } from '../../support/patience.ts'
import { TestBed } from '../../support/processes/test-bed.ts'

const UNAVAILABLE = 14
/** The number of writes between two operator steps. */
const WRITES_PER_STEP = 20

const files = new CertificateFolder()
const TLS = [
  ...['--peer-cert-file', files.certFile, '--peer-key-file', files.keyFile],
  ...['--peer-trusted-ca-file', files.caFile, '--peer-client-cert-auth'],
]

const bed = new TestBed()
afterAll(async () => {
  await bed.cleanUp()
  files.remove()
})

function secured({ peerUrl }: ClusterMember): string {
  return peerUrl.replace('http:', 'https:')
}

/** Restarts a member with new peer URLs. */
async function restart(member: ClusterMember, urls: readonly string[]): Promise<void> {
  await member.terminate()
  member.launch([...TLS, '--listen-peer-urls', urls.join(',')])
  await readyToServe(member)
}

it('switching from http to https loses no write', async (test) => {
  const cluster = await bed.startCluster({ test })
  const load = await CheckedLoad.start(cluster)
  for (const member of cluster.members) await restart(member, [member.peerUrl, secured(member)])
  for (const member of cluster.members) {
    const { id } = await member.status()
    const request = { ID: decimalId(id), peerURLs: [secured(member)] }
    await cluster.reconfigure('Cluster.MemberUpdate', member, request)
  }
  // After a restart, it connects to the two others only by TLS, in both directions.
  const [last] = await cluster.followers()
  await restart(last!, [secured(last!)])
  await load.more(WRITES_PER_STEP)
  await load.check()
  expect(last!.output).not.toMatch(/rejected connection|one direction|cannot reach/)
  expect((await cluster.list()).flatMap(({ peerURLs }) => peerURLs as string[])).toEqual(
    expect.arrayContaining(cluster.members.map(secured)),
  )
})

/** Returns the status code that a newly connecting client gets. */
async function codeFor(member: ClusterMember, certificates: ClientCertificates): Promise<number> {
  const client = new GrpcClient(member.endpoint, certificates)
  const result = await client.call('KV.Range', { key: Buffer.from('any') })
  client.close()
  return result.ok ? 0 : result.code
}

it('rotating certificates, CAs and revocation lists breaks no connection', async (test) => {
  const certificates = new CertificateFolder()
  test.onTestFinished(() => certificates.remove())
  const crlFile = certificates.write('revoked.crl', revocationList())
  const args = ['--client-crl-file', crlFile, '--peer-crl-file', crlFile]
  const cluster = await bed.startCluster({ test, certificates, args })
  // However slow the machine is, no call may fail.
  const load = await CheckedLoad.start(cluster, PATIENCE_MS)
  const { term } = await cluster.member(0).status()

  const authority = newAuthority()
  const server = signedBy(authority, 'server')
  const [client, stolen] = [signedBy(authority, 'client'), signedBy(authority, 'stolen')]
  const steps: [string, string | Buffer][] = [
    ['ca.pem', certificates.authority.cert + authority.cert],
    ['server.pem', server.cert], // for a while it is paired with the old key
    ['server-key.pem', server.key],
    ['revoked.crl', revocationList(stolen)],
    ['ca.pem', authority.cert],
  ]
  for (const [name, content] of steps) {
    certificates.write(name, content)
    // A new connection makes each member check its files.
    for (const member of cluster.members) await codeFor(member, certificates)
    await load.more(WRITES_PER_STEP)
  }
  for (const member of cluster.members) {
    expect(await codeFor(member, { authority, client })).toBe(0)
    expect(await codeFor(member, { authority, client: stolen })).toBe(UNAVAILABLE)
    expect(await codeFor(member, { authority, client: certificates.client })).toBe(UNAVAILABLE)
    expect(await codeFor(member, certificates)).toBe(UNAVAILABLE)
  }
  expect(load.recorder.operations.filter(({ outcome }) => outcome.type !== 'ok')).toEqual([])
  expect(load.watches.watches.map(({ end }) => end)).toEqual([undefined, undefined, undefined])
  expect(cluster.log).not.toMatch(/became inactive|lost leader/)
  expect((await cluster.member(0).status()).term).toBe(term)

  // After a restart, it connects to the two others with only the new files, in both directions.
  for (const member of cluster.members) member.useCertificates({ authority, client })
  const [last] = await cluster.followers()
  await last!.terminate()
  last!.relaunch()
  await readyToServe(last!)
  await load.check()
  expect(last!.output).not.toMatch(/rejected connection on peer|cannot reach/)
})
