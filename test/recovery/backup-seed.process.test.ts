/** The choices of empty members, from what their places hold. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { FolderStore } from '../../src/backup/folder-store.ts'
import { writeNote } from '../../src/backup/member-notes.ts'
import { EtcdClient } from '../../src/client/etcd-client.ts'
import { localClientOptions } from '../../src/client/local-client.ts'
import { parseCommandLine } from '../../src/config/config.ts'
import { backupSeed, refusalToFound } from '../../src/recovery/backup-seed.ts'
import { localPort } from '../../src/recovery/local-port.ts'
import { founding, type QueryCluster } from '../../src/server/bootstrap/origin.ts'
import { recordingLogger } from '../server/support/doubles.ts'
import { DEFAULT_CLUSTER_ID as clusterId } from '../support/default-ids.ts'
import { newMemoryServer } from '../support/memory-server.ts'
import { temporaryDirectory } from '../support/storage.ts'

const MEMBERS = ['a', 'b'].map((name) => ({ name, peerUrls: [`http://${name}:2380`] }))
const FOUNDED = founding('a', MEMBERS, 'token')

/** Returns a place with the notes of `writers`, and a snapshot unless `hasBackup` is false. */
async function placeOf(writers: string[], members: string[], hasBackup = true): Promise<string> {
  const store = new FolderStore(await temporaryDirectory())
  for (const name of writers) {
    const { memberId } = founding(name, [{ name, peerUrls: [`http://${name}:2380`] }], 'token')
    await writeNote(store, { clusterId, memberId, name, members, appliedIndex: 1 })
  }
  if (!hasBackup) return store.location
  const server = await newMemoryServer()
  await server.start()
  const client = new EtcdClient(localClientOptions(localPort(server, recordingLogger())))
  const blobs = []
  for await (const { blob } of client.maintenance.snapshot({})) blobs.push(Buffer.from(blob))
  await store.write(`quorate-${clusterId}-20260101T000000Z.db`, Buffer.concat(blobs))
  await client.close()
  await server.stop()
  return store.location
}

async function settingsOf(name: string, place: string) {
  const words = ['--name', name, '--data-dir', await temporaryDirectory(), '--backup-to', place]
  const parsed = parseCommandLine(words, {}, () => '')
  if (parsed.type !== 'run' || !parsed.config.backup) throw new Error(JSON.stringify(parsed))
  return [parsed.config, parsed.config.backup] as const
}

/** Returns the name of the member that acts, and its refusal. */
async function outcome(places: Record<string, string>): Promise<unknown[]> {
  const seeds = new Map<string, Awaited<ReturnType<typeof backupSeed>>>()
  for (const [name, place] of Object.entries(places)) {
    seeds.set(name, await backupSeed(...(await settingsOf(name, place)), recordingLogger()))
  }
  const offers = new Map([...seeds].map(([name, { offer }]) => [name, offer]))
  const name = seeds.get('a')?.choose(offers)
  if (name === undefined) return [...seeds.values()].map(({ mayFoundEmpty }) => mayFoundEmpty)
  return [name, await seeds.get(name)?.fill(() => FOUNDED, offers)]
}

const refusal = (text: string): unknown => expect.stringContaining(text)

test('members with empty places found an empty cluster', async () => {
  const place = join(await temporaryDirectory(), 'not yet there')
  expect(await outcome({ a: place, b: place })).toEqual([true, true])
})

test("the member with a backup restores it, also a command's that has no notes", async () => {
  const [empty, full] = [await placeOf([], [], false), await placeOf([], [])]
  expect(await outcome({ a: empty, b: full })).toEqual(['b', undefined])
})

test('a member does not restore a cluster that has members beyond --initial-cluster', async () => {
  const place = await placeOf(['a', 'b', 'c'], ['a', 'b', 'c'])
  expect(await outcome({ a: place })).toEqual(['a', refusal('may still run on b, c, which')])
  expect(await outcome({ a: place, b: place, c: place })).toEqual(['a', undefined])
})

test('members refuse if a place was used and has no backup, or cannot be read', async () => {
  const used = await placeOf(['a'], ['a'], false)
  expect(await outcome({ a: used })).toEqual(['a', refusal('no member has its backup')])
  const file = join(await temporaryDirectory(), 'file')
  writeFileSync(file, '')
  expect(await outcome({ a: await placeOf([], []), b: file })).toEqual(['b', refusal('ENOTDIR')])
})

test('a founder may start over a backup only as a newcomer to a running cluster', async () => {
  const silent: QueryCluster = async () => ({ ok: false, reason: 'refused' })
  const running: QueryCluster = async () => ({ ok: true, cluster: { ...FOUNDED, members: [] } })
  const refusalAt = async (place: string, query: QueryCluster) =>
    refusalToFound((await settingsOf('a', place))[1], FOUNDED, query)
  const [ofOther, ofBoth] = [await placeOf(['b'], ['b']), await placeOf(['a', 'b'], ['a', 'b'])]
  expect(await refusalAt(await placeOf([], [], false), silent)).toBeUndefined()
  expect(await refusalAt(ofOther, running)).toBeUndefined()
  expect(await refusalAt(ofOther, silent)).toContain('add --restore-if-empty')
  expect(await refusalAt(ofBoth, running)).toContain('add --restore-if-empty')
})
