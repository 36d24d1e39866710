/** How much clients may ask for, and what serves them. */

import type { EngineName } from '../../rpc/engines.ts'
import { oneOf, uint32, wholeNumber } from '../flag-values.ts'
import { BOOLEAN, DURATION, type Flag } from './flag.ts'

export const LIMIT_FLAGS = {
  'quota-backend-bytes': {
    placeholder: 'bytes',
    default: '0',
    description: 'size of the store at which writes stop; 0 is 2 GiB, a negative number no limit',
    parse: wholeNumber(-Number.MAX_SAFE_INTEGER, undefined, 'bytes'),
  },
  'max-request-bytes': {
    placeholder: 'bytes',
    default: '1572864',
    description: 'largest request that is accepted',
    parse: wholeNumber(0, undefined, 'bytes'),
  },
  'max-txn-ops': {
    placeholder: 'count',
    default: '128',
    description: 'most operations in one transaction',
    parse: wholeNumber(0),
  },
  'max-connections': {
    placeholder: 'count',
    default: '10000',
    description: 'most client connections; fewer where the system allows fewer open files',
    parse: wholeNumber(1),
  },
  'max-concurrent-streams': {
    placeholder: 'count',
    default: '4294967295',
    description: 'most streams that one client connection may have open',
    parse: uint32,
  },
  'grpc-engine': {
    placeholder: 'engine',
    default: 'native',
    description: 'what serves the gRPC calls: native, or grpc-js, the slower reference',
    parse: oneOf<EngineName>(['native', 'grpc-js']),
  },
  'rpc-thread': {
    ...BOOLEAN,
    default: 'false',
    description: 'has no effect; accepted for the command lines of earlier releases',
  },
  'grpc-keepalive-min-time': {
    ...DURATION,
    default: '5s',
    description: 'a client that pings more often is sent away (by the native engine)',
  },
  'grpc-keepalive-interval': {
    ...DURATION,
    default: '2h',
    description: 'silence of a client connection after which it is pinged',
  },
  'grpc-keepalive-timeout': {
    ...DURATION,
    default: '20s',
    description: 'how long a client connection may leave a ping unanswered',
  },
  'watch-progress-notify-interval': {
    ...DURATION,
    default: '10m',
    description: 'time between two progress notifications of a quiet watch',
  },
} as const satisfies Readonly<Record<string, Flag<unknown>>>
