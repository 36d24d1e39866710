/** Sends random requests to the JSON APIs of a real etcd and this server, and compares the JSON. */

import fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { peculiaritiesOf } from '../../support/comparison/etcd-versions.ts'
import { GatewayClient } from '../../support/clients/gateway-client.ts'
import { DELETE_EVERYTHING, operation } from '../../support/comparison/kv-operations.ts'
import { findEtcd, isMissing, programOf, suiteName } from '../../support/programs/programs.ts'
import { ServerPair } from '../../support/comparison/server-pair.ts'
import { TestBed } from '../../support/processes/test-bed.ts'
import { TEST_FACTOR } from '../../support/test-factor.ts'

const key = btoa('key')
const name = btoa('name')
const campaign = { name, key: btoa('name/8'), rev: '5', lease: '8' }

/** One call for each path that responds at once, ordered so that each response has content. */
const CALLS: readonly (readonly [path: string, body: object])[] = [
  ['lease/grant', { ID: 7, TTL: 600 }],
  ['lease/grant', { ID: '7', TTL: '600' }],
  ['lease/grant', { ID: 8, TTL: 600 }],
  ['kv/put', { key, lease: 7 }],
  ['kv/put', { key, lease: 9 }],
  ['lease/timetolive', { ID: 7, keys: true }],
  ['kv/lease/timetolive', { ID: 9 }],
  ['lease/keepalive', { ID: 7 }],
  ['lease/keepalive', { ID: 9 }],
  ['lease/leases', {}],
  ['kv/lease/leases', {}],
  ['lock/lock', { name: btoa('lock'), lease: 7 }],
  ['lock/unlock', { key: btoa('lock/7') }],
  ['lock/lock', { lease: 7 }],
  ['election/leader', { name }],
  ['election/campaign', { name, value: btoa('me'), lease: 8 }],
  ['election/leader', { name }],
  ['election/proclaim', { leader: campaign, value: btoa('still me') }],
  ['election/proclaim', { leader: { ...campaign, rev: 4 }, value: '' }],
  ['election/resign', { leader: campaign }],
  ['kv/lease/revoke', { ID: 7 }],
  ['lease/revoke', { ID: 7 }],
  ['kv/range', { key: 'AA==', range_end: 'AA==' }],
  ['kv/compaction', { revision: 2 }],
  ['kv/compaction', { revision: 2 }],
  ['maintenance/alarm', {}],
  ['maintenance/defragment', {}],
  ['maintenance/transfer-leadership', { targetID: 9 }],
  ['cluster/member/list', {}],
  ['cluster/member/add', { peerURLs: ['nonsense'] }],
  ['cluster/member/remove', { ID: 9 }],
  ['cluster/member/update', { ID: 9, peerURLs: ['http://localhost:1'] }],
  ['cluster/member/promote', { ID: 9 }],
  ['auth/enable', {}],
  ['auth/authenticate', { name: 'root', password: 'a' }],
  ['auth/user/add', { name: 'u', password: 'a' }],
  ['auth/user/add', { name: 'u', password: 'a' }],
  ['auth/user/changepw', { name: 'u', password: 'b' }],
  ['auth/role/add', { role: 'r' }],
  ['auth/role/grant', { name: 'r', perm: { permType: 'READWRITE', key, range_end: 'AA==' } }],
  ['auth/role/grant', { name: 'r', perm: { key: btoa('a') } }],
  ['auth/role/get', { role: 'r' }],
  ['auth/role/revoke', { role: 'r', key: btoa('a') }],
  ['auth/role/list', {}],
  ['auth/user/grant', { user: 'u', role: 'r' }],
  ['auth/user/get', { name: 'u' }],
  ['auth/user/revoke', { name: 'u', role: 'r' }],
  ['auth/user/list', {}],
  ['auth/role/delete', { role: 'r' }],
  ['auth/user/delete', { name: 'u' }],
  ['auth/disable', {}],
]

const RUNS = 15 * TEST_FACTOR

const etcd = findEtcd()
const hasAlarmHeader = etcd.ok && peculiaritiesOf(etcd.program).alarmHasHeader

describe.skipIf(isMissing(etcd))(suiteName('JSON side by side with etcd', etcd), () => {
  const bed = new TestBed()
  let pair: ServerPair
  beforeAll(async () => {
    const connect = (endpoint: string) => new GatewayClient(`http://${endpoint}`)
    pair = new ServerPair(bed, programOf(etcd), connect)
    await pair.ensureAligned()
  })
  afterAll(() => bed.cleanUp())

  it('every response to random KV requests equals etcd’s', async () => {
    // HashKV has no path before 3.5.
    const calls = operation.filter(({ method }) => method.startsWith('KV.'))
    const sequence = fc.array(calls, { minLength: 20, maxLength: 60, size: 'max' })
    await fc.assert(
      fc.asyncProperty(sequence, async (operations) => {
        await pair.ensureAligned()
        await pair.send(DELETE_EVERYTHING)
        for (const next of operations) await pair.send(next)
      }),
      { numRuns: RUNS },
    )
  })

  it('every path responds as etcd’s does', async () => {
    const servers = await Promise.all([bed.startEtcd(programOf(etcd)), bed.startQuorate()])
    const [theirs, ours] = await Promise.all(servers.map(({ clientUrl }) => answersOf(clientUrl)))
    expect(ours).toEqual(theirs)
  })
})

async function answersOf(url: string): Promise<unknown[]> {
  const answers: unknown[] = []
  for (const [path, request] of CALLS) {
    if (path === 'maintenance/alarm' && !hasAlarmHeader) continue
    const body = JSON.stringify(request)
    const response = await fetch(`${url}/v3/${path}`, { method: 'POST', body })
    answers.push([path, request, comparable(await response.text())])
  }
  return answers
}

/** Removes the fields that differ between any two servers or releases. */
function comparable(text: string): unknown {
  if (!text.startsWith('{')) return text.trim()
  return JSON.parse(text, (name, value: unknown) =>
    /^(raft_term|clientURLs|TTL|error)$/.test(name) ? undefined : value,
  )
}
