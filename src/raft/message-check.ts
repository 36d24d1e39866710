/** Stateless validation, so that no message from a broken or hostile peer breaks an invariant. */

import { isValidConfState } from './conf-change.ts'
import { NO_MEMBER, type Message, type MsgApp, type MsgProp } from './types.ts'

/** Larger terms and indexes are refused, because they leave no room to count up. */
const LIMIT = 2 ** 52

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0 && value <= LIMIT
}

/** Indexes are contiguous, and terms neither decrease nor exceed the message's. */
function areEntriesInOrder({ index, logTerm, term, entries }: MsgApp): boolean {
  let last = index
  let lastTerm = logTerm
  for (const entry of entries) {
    const inOrder = entry.index === last + 1 && entry.term >= lastTerm
    if (!inOrder || !Number.isSafeInteger(entry.term)) return false
    last = entry.index
    lastTerm = entry.term
  }
  return lastTerm <= term
}

function isProposalWellFormed({ forwardId, entries }: MsgProp): boolean {
  const changes = entries.some(({ type }) => type === 'EntryConfChange')
  if (!Number.isSafeInteger(forwardId) || entries.length === 0) return false
  return !changes || entries.length === 1
}

function isBodyWellFormed(message: Message): boolean {
  switch (message.type) {
    case 'MsgProp':
      return isProposalWellFormed(message)
    case 'MsgPropRefused':
      return Number.isSafeInteger(message.forwardId)
    case 'MsgApp':
      return (
        message.term > 0 &&
        isCount(message.index) &&
        isCount(message.logTerm) &&
        isCount(message.commit) &&
        areEntriesInOrder(message)
      )
    case 'MsgAppResp':
      return isCount(message.index) && isCount(message.rejectHint) && isCount(message.logTerm)
    case 'MsgVote':
    case 'MsgPreVote':
      return message.term > 0 && isCount(message.index) && isCount(message.logTerm)
    case 'MsgVoteResp':
    case 'MsgPreVoteResp':
      return isCount(message.commit) && isCount(message.commitTerm)
    case 'MsgHeartbeat':
      return message.term > 0 && isCount(message.commit) && isCount(message.round)
    case 'MsgHeartbeatResp':
      return isCount(message.commit) && isCount(message.round)
    case 'MsgReadIndex':
      return true
    case 'MsgReadIndexResp':
      return isCount(message.index)
    case 'MsgTimeoutNow':
      return message.term > 0
    case 'MsgSnap': {
      const { index, term, confState } = message.snapshot
      const marks = isCount(index) && isCount(term) && index > 0 && term > 0 && term <= message.term
      return marks && confState.voters.length > 0 && isValidConfState(confState)
    }
    default:
      // A message type from another version.
      return false
  }
}

export function isWellFormed(message: Message): boolean {
  return message.from !== NO_MEMBER && isCount(message.term) && isBodyWellFormed(message)
}
