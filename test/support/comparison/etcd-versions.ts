/**
 * How etcd's releases differ from this server, which follows the newest release unless that drops
 * something that clients need. A comparison with a real etcd looks up its version here and relaxes
 * only what is listed.
 */

import type { Message } from '../clients/grpc-client.ts'
import type { Program } from '../programs/programs.ts'

export interface Peculiarities {
  readonly release: string
  /**
   * Whether a sort_order or sort_target outside its enum is rejected. Releases before 3.5 accept
   * it, so such a request cannot be compared.
   */
  readonly checksSortOptions: boolean
  /** Whether HashKVResponse has `hash_revision` (3.6). */
  readonly hasHashRevision: boolean
  /**
   * Whether the hash omits the tombstones that a compaction at exactly their revision drops. Older
   * releases include them, so the hashes may differ permanently after any compaction.
   */
  readonly hashComparableAfterCompaction: boolean
  /**
   * Whether a transaction with two errors returns the same one. Before 3.7, a put's missing key is
   * reported before its missing lease. Before 3.5, all puts are checked before all ranges.
   */
  readonly checksTxnInOrder: boolean
  /**
   * Whether permissions and the quota apply to every write. Older releases may skip nested
   * transactions, the options of a put in a transaction, and all permissions during a NOSPACE
   * alarm. At a restart they drop a transaction's reads, and so apply one that they had refused for
   * a read.
   */
  readonly checksEveryWrite: boolean
  /** Whether the Alarm response has a header (3.5). */
  readonly alarmHasHeader: boolean
  /** Whether Status reports the storage version and the quota (3.6). */
  readonly statusHasStorage: boolean
  /**
   * Whether a keys_only range includes each key's lease. 3.7 serves it from its index, which has no
   * leases. Clients need them, so this server includes them.
   */
  readonly keysOnlyHasLease: boolean
}

// One difference is not in the table because it depends on timing: since late 3.5, a compaction
// caches the hash that it computes while running. HashKV at exactly that revision returns the
// cached hash, with the previous compacted revision.

/**
 * etcd's sort is stable only up to this many elements, where it uses insertion sort. In longer
 * ranges, keys with equal sort values come in any order.
 */
export const STABLE_SORT_MAX = 12

const CURRENT: Peculiarities = {
  release: 'newer',
  checksSortOptions: true,
  hasHashRevision: true,
  hashComparableAfterCompaction: true,
  checksTxnInOrder: true,
  checksEveryWrite: true,
  alarmHasHeader: true,
  statusHasStorage: true,
  keysOnlyHasLease: true,
}

const BY_RELEASE: readonly Peculiarities[] = [
  { ...CURRENT, release: '3.7', keysOnlyHasLease: false },
  { ...CURRENT, release: '3.6', checksTxnInOrder: false },
  {
    ...CURRENT,
    release: '3.5',
    hasHashRevision: false,
    hashComparableAfterCompaction: false,
    checksTxnInOrder: false,
    checksEveryWrite: false,
    statusHasStorage: false,
  },
  {
    ...CURRENT,
    release: '3.4',
    checksSortOptions: false,
    hasHashRevision: false,
    hashComparableAfterCompaction: false,
    checksTxnInOrder: false,
    checksEveryWrite: false,
    alarmHasHeader: false,
    statusHasStorage: false,
  },
]

/** An unlisted release gets no relaxation, so any difference fails the test. */
export function peculiaritiesOf(program: Program): Peculiarities {
  const release = program.version.slice(0, 2).join('.')
  return BY_RELEASE.find((entry) => entry.release === release) ?? CURRENT
}

/**
 * Whether a request may trigger a bug of every etcd release so far. etcd's duplicate-key check
 * treats a "from this key on" deletion (range_end 0x00) as an empty interval, so a transaction can
 * delete and put one key in one revision. The hash at that revision then omits the key. A
 * compaction at exactly that revision drops the new record, and the next read of the key crashes
 * etcd with "range failed to find revision pair". Tests neither compact nor hash the reference
 * there.
 */
export function maySlipThroughDuplicateCheck(txn: Message): boolean {
  const operations = operationsOf(txn)
  return (
    operations.some((op) => 'request_put' in op) &&
    operations.some((op) => op['request_delete_range']?.range_end?.equals(OPEN_END) === true)
  )
}

/**
 * A worse case of the same bug: if the put after the deletion keeps the value or the lease, the key
 * is already gone and etcd crashes with "unexpected error during txn".
 */
export function endsEtcd(txn: Message): boolean {
  return (
    maySlipThroughDuplicateCheck(txn) &&
    operationsOf(txn).some(
      ({ request_put: put }) => put?.ignore_value === true || put?.ignore_lease === true,
    )
  )
}

const OPEN_END = Buffer.from([0])

function operationsOf(txn: Message): Message[] {
  const direct: Message[] = [...(txn['success'] ?? []), ...(txn['failure'] ?? [])]
  const nested = direct.flatMap((op) =>
    'request_txn' in op ? operationsOf(op['request_txn']) : [],
  )
  return [...direct, ...nested]
}
