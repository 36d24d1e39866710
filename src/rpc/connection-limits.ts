/** The limits that close a client connection when exceeded. docs/limits.md lists their values. */

import { ClosedConnections } from '../base/closed-connections.ts'
import type { Logger } from '../base/ports.ts'

const REASONS = {
  'max-connections':
    'too many are open; raise --max-connections, or ulimit -n if that is what caps it',
  'handshake-timeout': 'the client did not finish its handshake in time',
  'header-timeout': 'the request headers did not arrive in time',
  'header-size': 'the request headers are too large',
  'body-timeout': 'the request body stalled',
  'idle-timeout': 'the client sent no further request',
  'websocket-message-size': 'a WebSocket message is too large',
  'keepalive-timeout': 'the client did not answer a ping within --grpc-keepalive-timeout',
  'keepalive-min-time': 'the client pings more often than --grpc-keepalive-min-time allows',
  'ping-flood': 'the client sent too many pings',
  'reset-flood': 'the client cancelled too many calls as soon as it had opened them',
  'stream-error-flood': 'the client sent too many malformed requests',
  'settings-flood': 'the client sent too many SETTINGS frames',
  'noise-flood': 'the client sent too many frames that have no effect',
} as const

export type ConnectionLimit = keyof typeof REASONS

export type ClosedClients = ClosedConnections<ConnectionLimit>

export function newClosedClients(logger: Logger): ClosedClients {
  return new ClosedConnections(REASONS, logger, { nowMs: () => performance.now() })
}
