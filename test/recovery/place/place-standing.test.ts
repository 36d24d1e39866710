/** Whether a running member may write to a place, from what it remembers and finds. */

import { expect, test } from 'vitest'
import { readCatalog } from '../../../src/backup/chain/catalog.ts'
import { noteName } from '../../../src/backup/chain/history-names.ts'
import type { MemberNote } from '../../../src/backup/member-notes.ts'
import type { PlaceRecord } from '../../../src/backup/place-record.ts'
import { decodeBackupReport, type BackupReport } from '../../../src/codec/quoratepb.ts'
import { standingIn, type Evidence } from '../../../src/recovery/place/place-standing.ts'
import type { OwnFacts, OtherMember } from '../../../src/recovery/ports.ts'
import { MemoryStore } from '../../backup/memory-store.ts'

const OWN = '00000000000000c1'
const OTHER = '00000000000000c2'
const SIGNATURE = { token: 'production', peerUrls: ['http://a:2380'] }
const FACTS = {
  clusterId: OWN,
  memberId: 'a',
  name: 'a',
  signature: SIGNATURE,
} as unknown as OwnFacts
const FRESH = { location: 'place', formerIds: [] }
const KNOWING = { ...FRESH, placeId: 'known', formerIds: ['former'] }

function record(id: string, more: Partial<PlaceRecord> = {}): PlaceRecord {
  return { id, owner: OWN, formerOwners: [], isClaimed: false, ...more }
}

function note(clusterId: string, more: Partial<MemberNote> = {}): MemberNote {
  return { clusterId, memberId: 'a', name: 'a', members: ['a'], appliedIndex: 1, ...more }
}

function peer(report: Partial<BackupReport>): OtherMember {
  const backup = { ...decodeBackupReport(new Uint8Array()), location: 'place', ...report }
  return { name: 'b', isLeader: true, responds: true, backup }
}

async function kindOf(evidence: Partial<Evidence>, isRestoredHere = false): Promise<string> {
  const store = new MemoryStore()
  const parent = { clusterId: OTHER, chainId: '000000aa', revision: 1, bump: 1 }
  if (isRestoredHere)
    await store.write(noteName({ clusterId: OWN, timeMs: 0, parent }), Buffer.alloc(0))
  const usual = { facts: FACTS, memory: FRESH, peers: [], record: undefined, notes: [] }
  return standingIn({ ...usual, catalog: await readCatalog(store), ...evidence }).kind
}

test('a member accepts the place that it remembers, and no empty or other one', async () => {
  expect(await kindOf({})).toBe('vacant')
  expect(await kindOf({ memory: KNOWING, record: record('known') })).toBe('own')
  expect(await kindOf({ memory: KNOWING })).toBe('emptied')
  expect(await kindOf({ memory: KNOWING, record: record('new') })).toBe('different')
})

test("a member's own note stands in for an expired record, unless it is of another place", async () => {
  const kindWith = (more: Partial<MemberNote>) =>
    kindOf({ memory: KNOWING, notes: [note(OWN, more)] })
  expect(await kindWith({ placeId: 'known' })).toBe('vacant')
  expect(await kindWith({ placeId: 'former' })).toBe('emptied')
  expect(await kindWith({})).toBe('emptied')
})

test('a claim moves the backup once, and the place that it replaced does not come back', async () => {
  const kindWith = (id: string) =>
    kindOf({ memory: KNOWING, record: record(id, { isClaimed: true }) })
  expect(await kindWith('new')).toBe('own')
  expect(await kindWith('former')).toBe('different')
})

test("a claim for another cluster does not move this cluster's backup there", async () => {
  const claimed = {
    record: record('new', { owner: OTHER, isClaimed: true }),
    notes: [note(OTHER, { signature: SIGNATURE })],
  }
  const peers = [peer({ placeId: 'known', sharers: ['b', 'c'] })]
  expect(await kindOf({ ...claimed, memory: KNOWING })).toBe('different')
  expect(await kindOf({ ...claimed, peers })).toBe('apart')
  expect(await kindOf(claimed)).toBe('inherited')
})

test('a member without a memory follows the place that others share, but not their own disks', async () => {
  const shared = peer({ placeId: 'known', sharers: ['b', 'c'] })
  expect(await kindOf({ peers: [shared] })).toBe('apart')
  expect(await kindOf({ peers: [shared], record: record('known') })).toBe('own')
  expect(await kindOf({ peers: [peer({ placeId: 'known', sharers: ['b'] })] })).toBe('vacant')
  expect(await kindOf({ peers: [peer({ ...shared.backup, location: 'old' })] })).toBe('vacant')
})

test('a place in which any member has seen another writer stays closed until it is claimed', async () => {
  const peers = [peer({ contestedId: 'known' })]
  expect(await kindOf({ peers, record: record('known') })).toBe('contested')
  expect(await kindOf({ peers, record: record('new', { isClaimed: true }) })).toBe('own')
})

test('only a cluster that was restored there, or has the same settings, inherits a place', async () => {
  const others = record('known', { owner: OTHER })
  const staging = [note(OTHER, { signature: { ...SIGNATURE, token: 'staging' } })]
  expect(await kindOf({ record: others, notes: staging })).toBe('foreign')
  expect(await kindOf({ record: others, notes: staging }, true)).toBe('inherited')
  expect(await kindOf({ record: others, notes: [note(OTHER, { signature: SIGNATURE })] })).toBe(
    'inherited',
  )
  expect(await kindOf({ record: { ...others, formerOwners: [OWN] } }, true)).toBe('replaced')
})

test('a place of release 0.4.0 goes to a cluster that has written there, and to no stranger', async () => {
  expect(await kindOf({ notes: [note(OTHER), note(OWN)] })).toBe('vacant')
  expect(await kindOf({ notes: [note(OTHER)] })).toBe('foreign')
  expect(await kindOf({ notes: [note(OTHER)] }, true)).toBe('inherited')
})

test('a copy of a volume with another token and other addresses needs a claim', async () => {
  const kindAfter = (signature: typeof SIGNATURE, more: Partial<Evidence> = {}) => {
    const notes = [note(OWN, { placeId: 'known', signature })]
    return kindOf({ memory: KNOWING, record: record('known'), notes, ...more })
  }
  const other = { token: 'original', peerUrls: ['http://b:2380'] }
  expect(await kindAfter(other)).toBe('copied')
  expect(await kindAfter(other, { record: record('known', { isClaimed: true }) })).toBe('copied')
  expect(await kindAfter(other, { record: record('new', { isClaimed: true }) })).toBe('own')
  expect(await kindAfter(other, { peers: [peer({ isSoleWriter: true })] })).toBe('own')
  expect(await kindAfter({ ...other, token: SIGNATURE.token })).toBe('own')
  expect(await kindAfter({ ...other, peerUrls: SIGNATURE.peerUrls })).toBe('own')
})
