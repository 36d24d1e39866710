/** The bump of a restore, after earlier restores of the same state. */

import { expect, test } from 'vitest'
import { readCatalog } from '../../../src/backup/chain/catalog.ts'
import { noteName } from '../../../src/backup/chain/timeline-names.ts'
import {
  chooseBump,
  type Bump,
  type BumpEvidence,
} from '../../../src/backup/restore/restore-bump.ts'
import { CHAIN, ChainFiles, NINE } from '../chain-files.ts'
import { MemoryStore } from '../memory-store.ts'

const BILLION = 1_000_000_000
const idWith = (by: number): string => String(by).padStart(16, '0')
const FIRST = idWith(BILLION)

/**
 * The repository has revision 1, and the note of one restore, of which `started` members have run.
 */
async function bumpOf(
  size: number,
  started: number,
  more: Partial<BumpEvidence> = {},
): Promise<Bump> {
  const store = new MemoryStore()
  await new ChainFiles(store).snapshot()
  const parent = { ...CHAIN, revision: 1, bump: BILLION }
  await store.write(noteName({ clusterId: FIRST, timeMs: NINE, parent }), Buffer.alloc(0))
  const members = Array.from({ length: size }, (_, i) => ({
    id: `${i}`,
    name: `${i}`,
    peerUrls: [],
  }))
  const memberNotes = members
    .slice(0, started)
    .map(({ id, name }) => ({ clusterId: FIRST, memberId: id, name, members: [], appliedIndex: 1 }))
  const catalog = await readCatalog(store)
  const evidence = { catalog, memberNotes, owners: [], highestElsewhere: undefined, ...more }
  return chooseBump(evidence, 1, (by) => ({ clusterId: idWith(by), memberId: '0', members }))
}

test('a restore that has left no trace keeps the bump, and is warned of', async () => {
  expect(await bumpOf(1, 0)).toEqual({ by: BILLION, safer: 2 * BILLION })
})

test('a restore that has run, or has taken the repository, raises the next one further', async () => {
  const further = { by: 2 * BILLION, safer: undefined }
  expect(await bumpOf(1, 1)).toEqual(further)
  expect(await bumpOf(1, 0, { owners: [FIRST] })).toEqual(further)
})

test('members that restore by themselves count every note, and the repositories of the others', async () => {
  expect((await bumpOf(1, 0, { highestElsewhere: 0 })).by).toBe(2 * BILLION)
  expect((await bumpOf(1, 0, { highestElsewhere: 2 * BILLION })).by).toBe(3 * BILLION)
})

test('a late member takes the bump of the others, unless all members have already run', async () => {
  expect(await bumpOf(3, 2)).toEqual({ by: BILLION, safer: undefined })
  expect(await bumpOf(3, 3)).toEqual({ by: 2 * BILLION, safer: undefined })
})

test('the bump of an automatic restore grows with the clock, and a slow clock does not lower it', async () => {
  const after = async (ageMs: number) => (await bumpOf(1, 0, { highestElsewhere: 0, ageMs })).by
  expect((await after(15_000)) - (await after(14_000))).toBe(100_000)
  expect(await after(-5000)).toBe(2 * BILLION)
})
