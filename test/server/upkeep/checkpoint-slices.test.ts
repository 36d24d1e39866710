import assert from 'node:assert'
import { expect, test } from 'vitest'
import {
  decodeCheckpoint,
  encodeCheckpoint,
  initialCheckpoint,
} from '../../../src/server/apply/checkpoint.ts'
import { encodeInSlices, needsSlices } from '../../../src/server/upkeep/checkpoint-slices.ts'
import { fullCheckpoint } from '../../fuzz/decoders/storage.ts'
import { turns } from '../support/doubles.ts'
import { CLUSTER_ID, MEMBER_ID } from '../support/member.ts'

test('a checkpoint with many leases takes several turns, is compact, and decodes whole', async () => {
  const leases = Array.from({ length: 5001 }, (_, i) => {
    return { id: BigInt(2 * i - 999) << 40n, ttl: 60 + i, grantIndex: i, remainingTtl: i % 7 }
  })
  const checkpoint = { ...fullCheckpoint(initialCheckpoint(CLUSTER_ID, MEMBER_ID)), leases }
  expect([checkpoint, { ...checkpoint, leases: [] }].map(needsSlices)).toEqual([true, false])
  let isDone = false
  const encoded = encodeInSlices(checkpoint).finally(() => (isDone = true))
  await turns(3)
  expect(isDone).toBe(false)
  assert.deepStrictEqual(decodeCheckpoint(await encoded), checkpoint)
  expect((await encoded).length / leases.length).toBeLessThan(20)
  // 64 is also the tag of the leases' record, which the decoder must have forgotten.
  const next = { ...checkpoint, appliedIndex: 64, leases: [] }
  assert.deepStrictEqual(decodeCheckpoint(encodeCheckpoint(next)), next)
})
