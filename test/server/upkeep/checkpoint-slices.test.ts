import assert from 'node:assert'
import { expect, test } from 'vitest'
import { decodeCheckpoint, initialCheckpoint } from '../../../src/server/apply/checkpoint.ts'
import { encodeInSlices } from '../../../src/server/upkeep/checkpoint-slices.ts'
import { fullCheckpoint } from '../../fuzz/decoders/storage.ts'
import { turns } from '../support/doubles.ts'
import { CLUSTER_ID, MEMBER_ID } from '../support/member.ts'

test.each([
  [1000, true],
  [5001, false],
])('a checkpoint with %i leases decodes whole; it is encoded at once: %s', async (count, is) => {
  const leases = Array.from({ length: count }, (_, i) => {
    return { id: BigInt(2 * i - 999) << 40n, ttl: 60 + i, grantIndex: i, remainingTtl: i % 7 }
  })
  const checkpoint = { ...fullCheckpoint(initialCheckpoint(CLUSTER_ID, MEMBER_ID)), leases }
  let isDone = false
  const encoded = encodeInSlices(checkpoint).finally(() => (isDone = true))
  await turns(3)
  expect(isDone).toBe(is)
  assert.deepStrictEqual(decodeCheckpoint(await encoded), checkpoint)
})
