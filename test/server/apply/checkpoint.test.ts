/** Checkpoint decoding, including malformed input from another member. */

import { pack } from 'msgpackr'
import { expect, test } from 'vitest'
import {
  decodeCheckpoint,
  encodeCheckpoint,
  initialCheckpoint,
} from '../../../src/server/apply/checkpoint.ts'
import { fullCheckpoint } from '../../fuzz/decoders/storage.ts'
import { CLUSTER_ID, MEMBER_ID } from '../support/member.ts'

const full = fullCheckpoint(initialCheckpoint(CLUSTER_ID, MEMBER_ID))
/** Fields that version 0.1.0 did not write, or that are optional. */
const OPTIONAL = ['stateHash', 'installed', 'joinedPeers', 'auth']

test('a checkpoint survives encoding and decoding', () => {
  expect(decodeCheckpoint(encodeCheckpoint(full))).toEqual(full)
})

test.each(Object.keys(full))('rejects a checkpoint whose %s has the wrong type', (name) => {
  for (const value of [null, -7, 0.5, Number.NaN, 'text', [null], [{}], {}, [['']]]) {
    expect(decodeCheckpoint(pack({ ...full, [name]: value }))).toBeUndefined()
  }
  const { [name as keyof typeof full]: left, ...rest } = full
  expect(left).toBeDefined()
  const decoded = decodeCheckpoint(pack(rest))
  if (OPTIONAL.includes(name)) expect(decoded).toBeDefined()
  else expect(decoded).toBeUndefined()
})

test.each([
  [4, 5, 10, true],
  [4, 4, 4, true],
  [-1, -1, 1, true],
  [-1, 4, 3, false],
  [5, 4, 10, false],
])(
  'compaction finished at %i, compacted at %i, revision %i: the checkpoint is valid: %s',
  (cut, compacted, revision, is) => {
    const marks = { finishedCompactRevision: cut, compactedRevision: compacted, revision }
    expect(decodeCheckpoint(pack({ ...full, ...marks })) !== undefined).toBe(is)
  },
)

test('accepts every alarm that a client can raise', () => {
  for (const memberId of ['0000000000000000', 'ffffffffffffffff', MEMBER_ID]) {
    for (const type of [-(2 ** 31), -1, 0, 1, 2, 7, 2 ** 31 - 1]) {
      const checkpoint = { ...full, alarms: [{ memberId, type }] }
      expect(decodeCheckpoint(encodeCheckpoint(checkpoint))).toEqual(checkpoint)
    }
  }
})

test('refuses to encode a checkpoint that could not be decoded', () => {
  expect(() => encodeCheckpoint({ ...full, revision: 0.5 })).toThrow('is decodable')
})

test('validates the items of the lists in a checkpoint', () => {
  const { membership, confState } = full
  const [member] = membership.members
  for (const wrong of [
    { membership: { ...membership, removed: [7] } },
    { membership: { ...membership, members: [{ ...member, peerUrls: [1] }] } },
    { confState: { ...confState, voters: ['1'] } },
    { leases: [{ id: 7, ttl: 60, remainingTtl: 0, grantIndex: 9 }] },
    { alarms: [{ memberId: MEMBER_ID, type: '1' }] },
  ]) {
    expect(decodeCheckpoint(pack({ ...full, ...wrong }))).toBeUndefined()
  }
})

const { voters, learners } = full.confState
const storedConfState = { voters, votersOutgoing: [], learners, learnersNext: [], autoLeave: false }

test('a checkpoint with the empty joint consensus fields of 0.11.0 is read without them', () => {
  expect(decodeCheckpoint(pack({ ...full, confState: storedConfState }))).toEqual(full)
})

test.each([{ votersOutgoing: voters }, { learnersNext: voters }, { autoLeave: true }])(
  'a checkpoint with the joint configuration %j is refused',
  (joint) => {
    const confState = { ...storedConfState, ...joint }
    expect(decodeCheckpoint(pack({ ...full, confState }))).toBeUndefined()
  },
)
