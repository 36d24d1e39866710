/** Valid calls with small, large and streamed responses, for the generators of every protocol. */

import fc from 'fast-check'
import { KEYS, LEASE_ID } from './fuzzed-member.ts'

export interface ApiCall {
  readonly grpcPath: string
  readonly jsonPath: string
  /** Keys and values are in base64, which JSON and protobuf.js both take. */
  readonly request: fc.Arbitrary<object>
}

const key = fc.constantFrom(...Object.values(KEYS)).map((bytes) => bytes.toString('base64'))
const OTHER = KEYS.other.toString('base64')
const value = fc
  .constantFrom(0, 10, 10, 20_000, 70_000)
  .map((bytes) => Buffer.alloc(bytes).toString('base64'))
const range = fc.record({ key, serializable: fc.boolean(), keys_only: fc.boolean() })
const put = fc.record({ key: fc.constant(OTHER), value, prev_kv: fc.boolean() })
const watch = fc.record({
  key,
  watch_id: fc.nat(2),
  prev_kv: fc.boolean(),
  fragment: fc.boolean(),
  start_revision: fc.constantFrom(0, 0, 2),
})
const txn = fc.record({
  success: fc.array(
    fc.oneof(fc.record({ request_range: range }), fc.record({ request_put: put })),
    { maxLength: 3 },
  ),
})

export const STREAM_CALLS: readonly ApiCall[] = [
  {
    grpcPath: '/etcdserverpb.Watch/Watch',
    jsonPath: '/v3/watch',
    request: fc.oneof(
      { weight: 3, arbitrary: fc.record({ create_request: watch }) },
      fc.record({ cancel_request: fc.record({ watch_id: fc.nat(2) }) }),
      fc.constant({ progress_request: {} }),
    ),
  },
  {
    grpcPath: '/etcdserverpb.Lease/LeaseKeepAlive',
    jsonPath: '/v3/lease/keepalive',
    request: fc.record({ ID: fc.constantFrom(LEASE_ID, 1) }),
  },
  {
    grpcPath: '/v3electionpb.Election/Observe',
    jsonPath: '/v3/election/observe',
    request: fc.constant({ name: OTHER }),
  },
]

export const API_CALLS: readonly ApiCall[] = [
  ...STREAM_CALLS,
  { grpcPath: '/etcdserverpb.KV/Range', jsonPath: '/v3/kv/range', request: range },
  { grpcPath: '/etcdserverpb.KV/Put', jsonPath: '/v3/kv/put', request: put },
  { grpcPath: '/etcdserverpb.KV/Txn', jsonPath: '/v3/kv/txn', request: txn },
  {
    grpcPath: '/v3lockpb.Lock/Lock',
    jsonPath: '/v3/lock/lock',
    request: fc.record({ name: fc.constant(OTHER), lease: fc.constantFrom(0, LEASE_ID) }),
  },
  {
    grpcPath: '/etcdserverpb.Maintenance/Status',
    jsonPath: '/v3/maintenance/status',
    request: fc.constant({}),
  },
]

/** The routes that take a GET. */
export const PAGES = [
  '/version',
  '/health',
  '/readyz?verbose',
  '/metrics',
  '/ui/',
  '/kv/large',
  '/kv/busy',
  '/services',
  '/none',
]
