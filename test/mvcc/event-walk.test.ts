/** A position in a large revision means the same in its commit's outline and in its history's. */

import fc from 'fast-check'
import { expect, test } from 'vitest'
import { keyRange } from '../../src/base/key-range.ts'
import { keyFromText } from '../../src/base/key.ts'
import {
  EventWalk,
  WALK_START,
  type WalkedEvents,
  type WalkPosition,
} from '../../src/mvcc/event-walk.ts'
import { decodeKeyValue } from '../../src/mvcc/kv.ts'
import { OutlineBuilder, outlineOf, type ChangeRun } from '../../src/mvcc/revision-outline.ts'
import { Store } from '../../src/mvcc/store.ts'
import { MemoryBackend } from '../support/storage/memory-backend.ts'
import { TEST_FACTOR } from '../support/test-factor.ts'

const KEY_COUNT = 30
const keyOf = (number: number) => keyFromText(`k${String(number).padStart(2, '0')}`)
const ALL = { range: { type: 'all' }, withoutPuts: false, withoutDeletes: false } as const

/** Each write takes a few neighboring keys. Writes may overlap, so a key may change twice. */
const anyWrites = fc.array(
  fc.record({
    type: fc.constantFrom('put', 'delete', 'sweep', 'sweep'),
    first: fc.nat(KEY_COUNT - 1),
    count: fc.integer({ min: 1, max: 12 }),
  }),
  { minLength: 1, maxLength: 5 },
)

function committed(writes: readonly { type: string; first: number; count: number }[]) {
  const store = new Store(new MemoryBackend())
  const filling = store.beginWrite()
  for (let i = 0; i < KEY_COUNT; i++) filling.put(keyOf(i), Buffer.from('old'), 0n)
  filling.end()
  const transaction = store.beginWrite()
  for (const { type, first, count } of writes) {
    const range = keyRange(keyOf(first), keyOf(first + count))
    if (type === 'put')
      for (let i = 0; i < count; i++) transaction.put(keyOf(first + i), Buffer.from('new'), 0n)
    else if (type === 'sweep' && transaction.canSweep(range)) transaction.sweep(range)
    else transaction.deleteRange(range)
  }
  const commit = transaction.end()
  store.writeSweeps()
  return { store, commit }
}

test('readers of both outlines of a revision can take turns at any event', async () => {
  let differing = 0
  await fc.assert(
    fc.asyncProperty(anyWrites, fc.infiniteStream(fc.boolean()), async (writes, turns) => {
      const { store, commit } = committed(writes)
      const { revision } = commit
      const stored: string[] = []
      const scanned = new OutlineBuilder()
      for await (const batch of store.history(revision, revision)) {
        for (const { revision: place, change } of batch) {
          stored.push(`${change.type} ${change.key}`)
          scanned.addKey(change.key, place.sub)
        }
      }
      const outlines: (readonly ChangeRun[])[] = [outlineOf(commit), scanned.finish()]
      if (outlines[0]!.length !== outlines[1]!.length) differing++
      const walked: string[] = []
      for (let position: WalkPosition | undefined = WALK_START; position !== undefined;) {
        const outline = outlines[Number(turns.next().value)]!
        const query = { ...ALL, withPrevious: false, revision, outline }
        const { events, rest }: WalkedEvents = new EventWalk(store, query, 1, position).read()!
        for (const { type, record } of events) walked.push(`${type} ${decodeKeyValue(record).key}`)
        expect(walked).toEqual(stored.slice(0, walked.length))
        position = rest
      }
      expect(walked).toEqual(stored)
    }),
    { numRuns: 200 * TEST_FACTOR },
  )
  expect(differing).toBeGreaterThan(50 * TEST_FACTOR)
})
