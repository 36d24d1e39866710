/** The limits that close a peer connection when exceeded. docs/limits.md lists their values. */

import { ClosedConnections } from '../base/closed-connections.ts'
import type { Clock, Logger } from '../base/ports.ts'

const REASONS = {
  'peer-connections': 'too many peer connections are open',
  'peer-handshake': 'the peer did not finish its handshake in time',
  'peer-silence': 'the peer has been silent for too long',
  'peer-frame-size': 'the peer sent a frame that is too large',
  'peer-unread': 'the peer does not read the data sent to it',
  'peer-checkpoint-size': "the checkpoint of the peer's snapshot is too large",
} as const

export type PeerLimit = keyof typeof REASONS

export type ClosedPeers = ClosedConnections<PeerLimit>

export function newClosedPeers(logger: Logger, clock: Clock): ClosedPeers {
  return new ClosedConnections(REASONS, logger, clock)
}
