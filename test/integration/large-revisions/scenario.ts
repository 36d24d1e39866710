/** Fills a cluster, deletes its keys in one revision, and checks all readers and a bystander. */

import assert from 'node:assert'
import { expect, test, type TestContext } from 'vitest'
import type { Message } from '../../support/clients/grpc-client.ts'
import type { ClusterMember } from '../../support/processes/cluster-member.ts'
import { findEtcdctl, isMissing, suiteName } from '../../support/programs/programs.ts'
import { untilEventually } from '../../support/until.ts'
import { FOLDER, keyAt, LAST_KEY, SHAPES, titleOf, valueOf, type Case } from './cases.ts'
import { keptLease } from './kept-lease.ts'
import { keysIn, READERS } from './readers.ts'
import { findCgroups, Site, WAIT_MS } from './site.ts'
import { overEtcdctl, overGrpc, overJson, overWebSocket, type WatchPlan } from './watchers.ts'

/** The keys take this share of their limit, unless their values first outgrow the container. */
const KEY_SHARE = 0.85
const WRITERS = 4

/** CI's machine is busy, so its members and leases get more time. */
export interface Pace {
  readonly ttlSeconds: number
  readonly electionMs: number
}

export function testCases(cases: readonly Case[], pace: Pace): void {
  const needs = [findCgroups(), findEtcdctl()]
  for (const one of cases) {
    const options = { skip: isMissing(...needs), timeout: 3 * WAIT_MS }
    test(suiteName(titleOf(one), ...needs), options, (context) => run(one, pace, context))
  }
}

async function run(one: Case, pace: Pace, context: TestContext): Promise<void> {
  const site = await Site.start({ mib: one.mib }, pace.electionMs, context)
  const member = site.source.member(0)
  const bystander = await keptLease(site, pace.ttlSeconds)
  const lease = ['a revocation', 'an expiry'].includes(one.way)
    ? await keptLease(site, pace.ttlSeconds)
    : undefined
  const keys = await fill(site, one, lease?.id)
  const { revision } = await member.status()
  const checks = []
  for (const start of Object.values(READERS)) checks.push(await start(site, { revision, keys }))

  const live = watchAll(site, one, revision + 1, true)
  await untilEventually('the watches exist', async () => (await watcherCount(site)) >= live.length)
  if (lease === undefined) await deleteKeys(member, one, keys)
  else if (one.way === 'a revocation') await member.ok('Lease.LeaseRevoke', { ID: lease.id })
  else await lease.keeper.kill9()
  await untilEventually('the large revision', async () => (await keysIn(member)) < keys)
  const deleted = keys - (await keysIn(member))
  await putLastKey(member)

  const counts = await Promise.all([...live, ...watchAll(site, one, revision + 1, false)])
  expect(counts).toEqual(counts.map(() => deleted))
  const [hash] = await site.source.hashes(WAIT_MS)
  expect(hash!.revision).toBe(revision + 2)
  for (const check of checks) await check({ hash: hash!, deleted, left: keys - deleted + 1 })
  await site.source.expectEqualHashes(WAIT_MS)
  expect(site.killed).toEqual([])
  expect(
    Number((await member.ok('Lease.LeaseTimeToLive', { ID: bystander.id }))['TTL']),
    bystander.keeper.tail(),
  ).toBeGreaterThan(0)
  expect((await member.ok('Maintenance.Alarm', { action: 'GET' }))['alarms']).toEqual([])
}

/** Returns the number of keys. */
async function fill(site: Site, one: Case, lease = '0'): Promise<number> {
  const { keyBytes, valueBytes } = SHAPES[one.shape]
  const batch = Math.min(128, Math.floor(200_000 / (keyBytes + valueBytes)))
  const value = Buffer.from(valueOf(one))
  const limitBytes = await site.metric(0, 'quorate_key_memory_limit_bytes')
  let count = 0
  const write = async (end: number): Promise<void> => {
    while (count < end) {
      const success = Array.from({ length: batch }, () => ({
        request_put: { key: Buffer.from(keyAt(one, count++)), value, lease },
      }))
      await site.source.member(0).ok('KV.Txn', { success })
    }
  }
  while (count * valueBytes < one.mib * 2 ** 20) {
    if ((await site.metric(0, 'quorate_key_memory_bytes')) >= KEY_SHARE * limitBytes) break
    const end = count + limitBytes / 50 / (300 + keyBytes + valueBytes / 4)
    await Promise.all(Array.from({ length: WRITERS }, () => write(end)))
  }
  return count
}

/** Deletes as many keys as the guard on tombstones admits. It asks for their values first. */
async function deleteKeys(member: ClusterMember, one: Case, keys: number): Promise<void> {
  let count = keys
  let prevKv = true
  for (;;) {
    const result = await member.call(...deletionOf(one, count, prevKv), WAIT_MS)
    if (result.ok) return
    assert.equal(await keysIn(member), keys, `a refusal changes nothing: ${result.message}`)
    const room = /there is room for (\d+) more/.exec(result.message)?.[1]
    if (room !== undefined) count = Math.floor(0.95 * Number(room))
    else assert(prevKv && result.message.includes('nothing was written'), result.message)
    prevKv &&= room !== undefined
  }
}

/** A transaction has 127 deletions that are too small for a sweep, and one for the rest. */
function deletionOf(one: Case, count: number, prevKv: boolean): [method: string, Message] {
  const range = (start: number, end: number): Message => ({
    key: Buffer.from(start === 0 ? FOLDER : keyAt(one, start)),
    range_end: Buffer.from(keyAt(one, end)),
    prev_kv: prevKv,
  })
  if (one.way === 'a range deletion') return ['KV.DeleteRange', range(0, count)]
  const step = Math.min(999, Math.floor(count / 128))
  const success = Array.from({ length: 128 }, (_, i) => ({
    request_delete_range: range(i * step, i === 127 ? count : (i + 1) * step),
  }))
  return ['KV.Txn', { success }]
}

async function putLastKey(member: ClusterMember): Promise<void> {
  await member.ok('KV.Put', { key: btoa(LAST_KEY), value: btoa('{"host":"10.0.0.2"}') })
}

/** The live and the resumed watchers differ in each option, so each transport gets both values. */
function watchAll(
  site: Site,
  one: Case,
  startRevision: number,
  isLive: boolean,
): Promise<number>[] {
  const plan = (member: number, prevKv: boolean, fragment: boolean): WatchPlan => ({
    member: (member + (isLive ? 0 : 1)) % 3,
    startRevision,
    prevKv: prevKv === isLive,
    fragment: fragment === isLive,
  })
  const watches = [
    overEtcdctl(site, one, plan(0, true, false)),
    overGrpc(site, one, plan(1, true, true)),
    overJson(site, one, plan(2, true, false)),
    overWebSocket(site, one, plan(0, false, true)),
  ]
  // The caller awaits them later.
  for (const watch of watches) watch.catch(() => undefined)
  return watches
}

/**
 * Counts the clients' watchers, but not those of the standby, the import and the backup outside.
 */
async function watcherCount(site: Site): Promise<number> {
  const counts = await Promise.all(
    [0, 1, 2].map((at) => site.metric(at, 'etcd_debugging_mvcc_watcher_total')),
  )
  return counts.reduce((sum, count) => sum + count, -3)
}
