/** The choices of empty members, from what their places hold. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { FolderStore } from '../../../src/backup/folder-store.ts'
import { writeNote, type MemberNote } from '../../../src/backup/member-notes.ts'
import { EtcdClient } from '../../../src/client/etcd-client.ts'
import { localClientOptions } from '../../../src/client/local-client.ts'
import { parseCommandLine } from '../../../src/config/config.ts'
import { backupPorts } from '../../../src/main/backup-ports.ts'
import { BackupSeed, type StartParts } from '../../../src/recovery/restore/backup-seed.ts'
import { refusalToFollow, refusalToFound } from '../../../src/recovery/start/founding-check.ts'
import { localPort } from '../../../src/recovery/local-port.ts'
import { founding, type QueryCluster } from '../../../src/server/bootstrap/origin.ts'
import { recordingLogger } from '../../server/support/doubles.ts'
import { DEFAULT_CLUSTER_ID as clusterId } from '../../support/members/default-ids.ts'
import { newMemoryServer } from '../../support/members/memory-server.ts'
import { temporaryDirectory } from '../../support/storage/storage.ts'
import { until } from '../../support/until.ts'

const urlOf = (name: string): string => `http://${name}:2380`
const memberOf = (name: string) => ({ name, peerUrls: [urlOf(name)] })
const FOUNDED = founding('a', ['a', 'b'].map(memberOf), 'token')

interface Contents {
  /** Defaults to the writers. */
  readonly members?: string[]
  readonly hasBackup?: boolean
  readonly note?: Partial<MemberNote>
}

/** Returns a place with the notes of `writers`, and a snapshot. */
async function placeOf(writers: string[], contents: Contents = {}): Promise<string> {
  const { members = writers, hasBackup = true, note } = contents
  const store = new FolderStore(await temporaryDirectory())
  for (const name of writers) {
    const { memberId } = founding(name, [memberOf(name)], 'token')
    const signature = { token: 'token', peerUrls: [urlOf(name)] }
    await writeNote(store, {
      clusterId,
      memberId,
      name,
      members,
      appliedIndex: 1,
      signature,
      ...note,
    })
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

async function partsOf(name: string, place: string, names: string[], token = 'token') {
  const words = Object.entries({
    '--name': name,
    '--data-dir': await temporaryDirectory(),
    '--backup-to': place,
    '--initial-advertise-peer-urls': urlOf(name),
    '--initial-cluster': names.map((one) => `${one}=${urlOf(one)}`).join(),
    '--initial-cluster-token': token,
  })
  const parsed = parseCommandLine(words.flat(), {}, () => '')
  if (parsed.type !== 'run') throw new Error(JSON.stringify(parsed))
  const { config } = parsed
  const { signal } = new AbortController()
  return { ...backupPorts(config), config, logger: recordingLogger(), signal } satisfies StartParts
}

/** Returns the name of the member that acts, and its refusal. */
async function outcome(places: Record<string, string>, token?: string): Promise<unknown[]> {
  const seeds = new Map<string, BackupSeed>()
  const offers = new Map<string, string>()
  for (const [name, place] of Object.entries(places)) {
    const seed = new BackupSeed(await partsOf(name, place, Object.keys(places), token))
    seeds.set(name, seed)
    seed.look()
    offers.set(name, await until('an offer', () => seed.offer))
  }
  const name = [...seeds.values()][0]?.choose(offers)
  if (name === undefined) return [...seeds.values()].map(({ mayFoundEmpty }) => mayFoundEmpty)
  return [name, await seeds.get(name)?.fill(() => FOUNDED, offers)]
}

const refusal = (text: string): unknown => expect.stringContaining(text)

test('members with empty places found an empty cluster', async () => {
  const place = join(await temporaryDirectory(), 'not yet there')
  expect(await outcome({ a: place, b: place })).toEqual([true, true])
})

test("the member with a backup restores it, also a command's that has no notes", async () => {
  const places = { a: await placeOf([], { hasBackup: false }), b: await placeOf([]) }
  expect(await outcome(places)).toEqual(['b', undefined])
})

test('a member does not restore a cluster that has members beyond --initial-cluster', async () => {
  const place = await placeOf(['a', 'b', 'c'])
  expect(await outcome({ a: place })).toEqual([
    'a',
    refusal('may still run on b, c: add the others'),
  ])
  expect(await outcome({ a: place, b: place, c: place })).toEqual(['a', undefined])
})

test('members refuse if a place was used and has no backup, or cannot be read', async () => {
  const used = await placeOf(['a'], { hasBackup: false })
  expect(await outcome({ a: used })).toEqual(['a', refusal('no member has its backup')])
  const file = join(await temporaryDirectory(), 'file')
  writeFileSync(file, '')
  expect(await outcome({ a: await placeOf([]), b: file })).toEqual(['b', refusal('ENOTDIR')])
})

test('a member refuses the backup of another token, and prints the whole command', async () => {
  const place = await placeOf(['a'])
  const flags = '--name a --data-dir \\S+ --initial-advertise-peer-urls http://a:2380'
  const cluster = '--initial-cluster a=http://a:2380 --initial-cluster-token staging'
  const command = new RegExp(`"quorate restore ${place} --history 1 ${flags} ${cluster}"`)
  expect(await outcome({ a: place }, 'staging')).toEqual(['a', expect.stringMatching(command)])
})

test('with the default token, only the same address shows that a backup is its own', async () => {
  const placeAt = (url: string) =>
    placeOf(['a'], { note: { signature: { token: 'etcd-cluster', peerUrls: [url] } } })
  const token = 'etcd-cluster'
  expect(await outcome({ a: await placeAt(urlOf('a')) }, token)).toEqual(['a', undefined])
  expect(await outcome({ a: await placeAt(urlOf('z')) }, token)).toEqual([
    'a',
    refusal('belongs to'),
  ])
})

test('a member refuses an unsigned backup whose snapshot has other addresses', async () => {
  const place = await placeOf(['a'], { note: { signature: undefined as never } })
  expect(await outcome({ a: place })).toEqual(['a', refusal('belongs to')])
})

test('a founder may start over a backup only as a newcomer to a running cluster', async () => {
  const silent: QueryCluster = async () => ({ ok: false, reason: 'refused' })
  const running: QueryCluster = async () => ({ ok: true, cluster: { ...FOUNDED, members: [] } })
  const refusalAt = async (place: string, query: QueryCluster) =>
    refusalToFound(await partsOf('a', place, ['a', 'b']), FOUNDED, query)
  const ofOther = await placeOf(['b'])
  expect(await refusalAt(await placeOf([], { hasBackup: false }), silent)).toBeUndefined()
  expect(await refusalAt(ofOther, running)).toBeUndefined()
  expect(await refusalAt(ofOther, silent)).toContain('add --restore-if-empty')
  expect(await refusalAt(await placeOf(['a', 'b']), running)).toContain('add --restore-if-empty')
})

test('a new standby may follow over the backup of a standby or a fenced source, and no other', async () => {
  const refusalOver = async (note: Partial<MemberNote>) =>
    refusalToFollow(await partsOf('a', await placeOf(['a'], { note }), ['a']))
  expect(await refusalOver({ role: 'standby' })).toBeUndefined()
  expect(await refusalOver({ role: 'fenced' })).toBeUndefined()
  expect(await refusalOver({ role: 'primary' })).toContain('may have accepted writes')
  expect(await refusalOver({})).toContain('may have accepted writes')
})
