/** The checks before a snapshot may replace a member's state. */

import { expect, test } from 'vitest'
import type { MsgSnap } from '../../../src/raft/types.ts'
import { encodeCheckpoint, initialCheckpoint } from '../../../src/server/apply/checkpoint.ts'
import { Membership } from '../../../src/server/apply/membership.ts'
import {
  SnapshotReceiver,
  type SnapshotReceiverPorts,
} from '../../../src/server/snapshot/snapshot-receiver.ts'
import { recordingLogger } from '../support/doubles.ts'
import { CLUSTER_ID, MEMBER_ID } from '../support/member.ts'

function membersWith(clientUrls: string[]) {
  const member = { id: MEMBER_ID, name: 'n1', peerUrls: ['peer'], clientUrls, isLearner: false }
  return { members: [member], removed: [], clusterVersion: '' }
}

test.for([
  ['accepts a later state', { revision: 5 }, true],
  ['leaves an outdated state to Raft', { revision: 4, appliedIndex: 9 }, true],
  ['stops at a later state with a lower revision', { revision: 4 }, false],
  ['stops at a state in which it has never run', { membership: membersWith([]) }, false],
] as const)('a member at index 10 and revision 5 %s', ([, fields, isAccepted]) => {
  const membership = membersWith(['client'])
  const logger = recordingLogger()
  const receiver = new SnapshotReceiver({
    ...{ memberId: MEMBER_ID, clusterId: CLUSTER_ID, logger },
    state: { stage: () => new Promise(() => undefined) },
    applier: {
      ...{ appliedIndex: 10, store: { currentRevision: 5 } },
      membership: new Membership(CLUSTER_ID, membership),
    },
  } as unknown as SnapshotReceiverPorts)
  const later = { appliedIndex: 20, appliedTerm: 2, revision: 15, membership }
  const checkpoint = { ...initialCheckpoint(CLUSTER_ID, MEMBER_ID), ...later, ...fields }
  const message = { snapshot: { index: checkpoint.appliedIndex, term: 2 } } as MsgSnap
  const receive = () => receiver.receive(message, encodeCheckpoint(checkpoint))
  if (isAccepted) expect(receive()).toBeDefined()
  else expect(receive).toThrow('have lost data')
})
