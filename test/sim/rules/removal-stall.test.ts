import { expect, test } from 'vitest'

import {
  ConfChange_Type as ConfChangeType,
  encodeConfChange,
} from '../../../src/codec/quoratepb.ts'
import type { Entry } from '../../../src/raft/types.ts'
import { isStalledByRemoval } from './removal-stall.ts'

const SELF = '0000000000000001'
const PEER = '0000000000000002'
const THIRD = '0000000000000003'
const WRITE: Entry = { index: 5, term: 2, type: 'EntryNormal', data: new Uint8Array() }

function change(type: ConfChangeType, id: string): Entry {
  return { ...WRITE, type: 'EntryConfChange', data: encodeConfChange({ type, member: { id } }) }
}

function isAllowed({
  voters = [SELF, PEER],
  commit = 4,
  entry = change(ConfChangeType.REMOVE, PEER),
  departed = [PEER],
}): boolean {
  return isStalledByRemoval({ id: SELF, voters, commit }, [entry], departed)
}

test('allows a voter to wait for its only peer, whose removal it has not committed', () => {
  expect(isAllowed({})).toBe(true)
})

test.each([
  ['a third voter remains', { voters: [SELF, PEER, THIRD] }],
  ['the member is a learner', { voters: [PEER, THIRD] }],
  ['the peer has not left', { departed: [THIRD] }],
  ['the removal is committed', { commit: 5 }],
  ['the uncommitted entry is a write', { entry: WRITE }],
  ['the entry only updates the peer', { entry: change(ConfChangeType.UPDATE, PEER) }],
  ['the entry removes another member', { entry: change(ConfChangeType.REMOVE, THIRD) }],
])('allows no stall if %s', (_, difference) => {
  expect(isAllowed(difference)).toBe(false)
})
