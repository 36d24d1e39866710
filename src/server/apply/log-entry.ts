/**
 * What an entry of the log holds. Only what this program encoded is ever proposed; bytes that cannot
 * be read are damage, or of a version that this one does not understand. No member can go on then.
 */

import { assert, AssertionError } from '../../base/assert.ts'
import type { Entry } from '../../raft/types.ts'
import {
  type ConfChange,
  type ConfChange as EncodedConfChange,
  ConfChange_Type as ConfChangeType,
  decodeConfChange,
  decodeInternalRequest,
  type InternalRequest,
} from '../../codec/quoratepb.ts'
import { CodecError } from '../../codec/wire.ts'
import type { MembershipChange } from './membership.ts'
import type { Identity } from '../../auth/identity.ts'

export function requestOf(entry: Entry): InternalRequest {
  return read(entry, decodeInternalRequest)
}

/** The client that a request was proposed for. */
export function identityOf({ isInternal, username, authRevision }: InternalRequest): Identity {
  return isInternal ? { type: 'server' } : { type: 'client', user: username, authRevision }
}

export function confChangeOf(entry: Entry): ConfChange {
  const { index, data } = entry
  assert(data.length > 0, 'joint consensus is not supported: empty configuration change', { index })
  return read(entry, decodeConfChange)
}

/** The change of the membership that a configuration entry asks for. */
export function membershipChange(
  { type, member, maxLearners }: EncodedConfChange,
  { index }: Entry,
): MembershipChange {
  assert(member !== undefined, 'a configuration change names no member', { index })
  const { id, peerUrls } = member
  switch (type) {
    case ConfChangeType.ADD_VOTER:
      return { type: 'add-voter', member: { ...member, isLearner: false } }
    case ConfChangeType.ADD_LEARNER:
      return { type: 'add-learner', member: { ...member, isLearner: true }, maxLearners }
    case ConfChangeType.PROMOTE:
      return { type: 'promote', id }
    case ConfChangeType.UPDATE:
      return { type: 'update', id, peerUrls }
    case ConfChangeType.REMOVE:
      return { type: 'remove', id }
    default:
      throw new AssertionError('a configuration change of an unknown type', { type, index })
  }
}

function read<Message>(
  { index, term, data }: Entry,
  decode: (bytes: Uint8Array) => Message,
): Message {
  try {
    return decode(data)
  } catch (error) {
    if (!(error instanceof CodecError)) throw error
    const reason = error.message
    throw new AssertionError('an entry of the log cannot be read', { index, term, reason })
  }
}
