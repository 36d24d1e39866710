/** The checks that count members stop on a caller's bug, instead of counting one member twice. */

import { expect, test } from 'vitest'

import { AssertionError } from '../../../src/base/assert.ts'
import { ChangeConfirmations } from '../../../src/server/cluster/change-confirmations.ts'
import { findCorruptMembers } from '../../../src/server/cluster/corruption-check.ts'
import { ManualClock } from '../support/doubles.ts'

const SELF = '00000000000000a1'
const OTHER = '00000000000000b2'

test('a confirmation refuses a voter that is listed twice', () => {
  const confirmations = new ChangeConfirmations({
    memberId: SELF,
    appliedIndex: () => 1,
    calls: { appliedIndex: async () => 1 },
    clock: new ManualClock(),
  })
  expect(() => confirmations.wait([SELF, OTHER, OTHER], 1000)).toThrow(AssertionError)
})

test('the corruption check refuses a verdict of the leader on itself', () => {
  const answers = new Map([[SELF, { verdict: 'equal' } as const]])
  expect(() => findCorruptMembers(SELF, 1, answers)).toThrow(AssertionError)
})
