/** `-w fields`: one `"Name" : value` line for each field, in the order of a layout. */

import { textOfBytes } from '../process/raw-text.ts'
import { leaseText, quote } from './go-text.ts'
import { isList, type DecodedMessage, type Value } from './message.ts'

/** Returns the text after the colon, or undefined to omit the line. */
type Style = (value: never, isHex: boolean) => string | undefined

/**
 * A row prints one field, or each item if it is a list. If the third element is a layout, the field
 * is a message, and the label is a prefix for its rows. An empty row prints an empty line.
 */
type Row = readonly [label: string, field: string, how?: Style | Layout] | readonly []
type Layout = readonly Row[]

const memberId = (id: bigint, isHex: boolean): string => id.toString(isHex ? 16 : 10)
const leaseId = (id: bigint, isHex: boolean): string => (isHex ? leaseText(id) : String(id))
const named =
  (...names: string[]) =>
  (value: bigint): string =>
    names[Number(value)] ?? String(value)
/** These styles get a whole list, and print it on one line. */
const quotedList = (items: string[]): string => items.map(quote).join(' ')
const bracketedList = (items: string[]): string => `[${items.join(' ')}]`

const HEADER: Row = [
  '',
  'header',
  [
    ['ClusterID', 'cluster_id', memberId],
    ['MemberID', 'member_id', memberId],
    ['Revision', 'revision', (revision: bigint) => (revision > 0n ? String(revision) : undefined)],
    ['RaftTerm', 'raft_term'],
  ],
]
const PAIR: Layout = [
  ['Key', 'key'],
  ['CreateRevision', 'create_revision'],
  ['ModRevision', 'mod_revision'],
  ['Version', 'version'],
  ['Value', 'value'],
  ['Lease', 'lease', leaseId],
]
const RANGE: Layout = [HEADER, ['', 'kvs', PAIR], ['More', 'more'], ['Count', 'count']]
const PUT: Layout = [HEADER, ['Prev', 'prev_kv', PAIR]]
const DELETE: Layout = [HEADER, ['Deleted', 'deleted'], ['Prev', 'prev_kvs', PAIR]]
const OPERATION: Layout = [
  ['', 'response_range', RANGE],
  ['', 'response_put', PUT],
  ['', 'response_delete_range', DELETE],
]
const EVENT: Layout = [
  ['Type', 'type', named('PUT', 'DELETE')],
  ['Prev', 'prev_kv', PAIR],
  ['', 'kv', PAIR],
]
const LEASE: Layout = [HEADER, ['ID', 'ID', leaseId], ['TTL', 'TTL']]
const MEMBER: Layout = [
  ['ID', 'ID', memberId],
  ['Name', 'name'],
  ['PeerURL', 'peerURLs'],
  ['ClientURL', 'clientURLs'],
  ['IsLearner', 'isLearner'],
  [],
]
const ALARM: Layout = [
  ['MemberID', 'memberID', memberId],
  ['AlarmType', 'alarm', named('NONE', 'NOSPACE', 'CORRUPT')],
  [],
]
// etcdctl prints two spaces before the type.
const PERMISSION: Layout = [
  ['PermType', 'permType', named(' READ', ' WRITE', ' READWRITE')],
  ['Key', 'key'],
  ['RangeEnd', 'range_end'],
]

/** By message type. Other responses print only their header. */
const LAYOUTS: Readonly<Record<string, Layout>> = {
  RangeResponse: RANGE,
  PutResponse: PUT,
  DeleteRangeResponse: DELETE,
  TxnResponse: [HEADER, ['Succeeded', 'succeeded'], ['', 'responses', OPERATION]],
  WatchResponse: [HEADER, ['', 'events', EVENT]],
  LeaseGrantResponse: LEASE,
  LeaseKeepAliveResponse: LEASE,
  LeaseTimeToLiveResponse: [...LEASE, ['GrantedTTL', 'grantedTTL'], ['Key', 'keys']],
  LeaseLeasesResponse: [HEADER, ['', 'leases', [['ID', 'ID', leaseId]]]],
  MemberListResponse: [HEADER, ['', 'members', MEMBER]],
  AlarmResponse: [HEADER, ['', 'alarms', ALARM]],
  AuthRoleGetResponse: [HEADER, ['', 'perm', PERMISSION]],
  AuthRoleListResponse: [HEADER, ['Roles', 'roles', quotedList]],
  StatusResponse: [
    HEADER,
    ['Version', 'version'],
    ['StorageVersion', 'storageVersion'],
    ['DBSize', 'dbSize'],
    ['DBSizeInUse', 'dbSizeInUse'],
    ['DBSizeQuota', 'dbSizeQuota'],
    ['Leader', 'leader'],
    ['IsLearner', 'isLearner'],
    ['RaftIndex', 'raftIndex'],
    ['RaftAppliedIndex', 'raftAppliedIndex'],
    ['Errors', 'errors', bracketedList],
    ['Endpoint', 'endpoint'],
    [
      'Downgrade',
      'downgradeInfo',
      [
        ['TargetVersion', 'targetVersion'],
        ['Enabled', 'enabled'],
      ],
    ],
    [],
  ],
  HashKVResponse: [
    HEADER,
    ['Endpoint', 'endpoint'],
    ['Hash', 'hash'],
    ['HashRevision', 'hash_revision'],
    [],
  ],
  EndpointHealth: [
    ['Endpoint', 'endpoint'],
    ['Health', 'health'],
    ['Took', 'took', String],
    ['Error', 'error', String],
    [],
  ],
  SnapshotStatus: [
    ['Hash', 'hash'],
    ['Revision', 'revision'],
    ['Keys', 'totalKey'],
    ['Size', 'totalSize'],
    ['Version', 'version', String],
  ],
}

/** Printed with zeros when they are absent; other absent messages print nothing. */
const ALWAYS_PRESENT: DecodedMessage = {
  header: { cluster_id: 0n, member_id: 0n, revision: 0n, raft_term: 0n },
  downgradeInfo: { targetVersion: '', enabled: false },
}

export function fieldLines(type: string, message: DecodedMessage, isHex: boolean): string[] {
  const linesOf = (layout: Layout, fields: DecodedMessage, prefix: string): string[] =>
    layout.flatMap(([label = '', name, how = plainText]) => {
      if (name === undefined) return ['']
      const value = fields[name] ?? ALWAYS_PRESENT[name]
      const isSplit = isList(value) && how !== quotedList && how !== bracketedList
      return (isSplit ? value : [value]).flatMap((item) => {
        if (item === undefined) return []
        if (typeof how !== 'function') return linesOf(how, item as DecodedMessage, label)
        const text = how(item as never, isHex)
        if (text === undefined) return []
        return [`"${prefix}${label}" :${text === '' && isList(item) ? '' : ' '}${text}`]
      })
    })
  return linesOf(LAYOUTS[type] ?? [HEADER], message, '')
}

function plainText(value: Extract<Value, string | Uint8Array | bigint | number | boolean>): string {
  if (value instanceof Uint8Array) return quote(textOfBytes(value))
  return typeof value === 'string' ? quote(value) : String(value)
}
