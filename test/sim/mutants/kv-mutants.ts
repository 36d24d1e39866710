/** Bugs in transactions, compaction and their recovery after a restart. */

import type { Mutant } from './mutant.ts'

export const KV_MUTANTS: readonly Mutant[] = [
  {
    name: 'txn-without-ranges',
    bug: 'members without the waiting client skip the ranges of a transaction, and so do not fail (etcd #18667)',
    file: 'server/apply/applier.ts',
    was: 'applyRequest(this.#state, proposed, entry)',
    is: `applyRequest(
      this.#state,
      request?.case !== 'txn' || proposer === this.#memberId
        ? proposed
        : { ...proposed, request: { case: 'txn', value: $withoutRanges(request.value) } },
      entry,
    )
    function $withoutRanges($txn) {
      const $keeps = ($op) => $op.request?.case !== 'requestRange'
      return { ...$txn, success: $txn.success.filter($keeps), failure: $txn.failure.filter($keeps) }
    }`,
    uses: [
      'const { proposer, requestId, request } = proposed',
      'this.#memberId = checkpoint.memberId',
    ],
  },
  {
    name: 'half-txn',
    bug: 'a failed transaction keeps its first put (etcd PR 18799)',
    file: 'server/apply/apply-txn.ts',
    was: `  const error = checkPath(kv, path)
  if (error !== undefined) return { ok: false, error }
  return write(`,
    is: `  const error = checkPath(kv, path)
  const $first = path.ops[0]?.request
  if (error !== undefined && $first?.case === 'requestPut' && $first.value.lease === 0n) {
    write(kv, ($transaction) => put(kv, $transaction, $first.value, {}))
  }
  if (error !== undefined) return { ok: false, error }
  return write(`,
    uses: ['put(kv, transaction, request.value, { header }, records)'],
  },
  {
    name: 'deletes-reappear',
    bug: 'a range in a transaction does not see earlier writes of that transaction (etcd PR 17230)',
    file: 'server/apply/response-records.ts',
    was: 'readRevision(request, this.#transaction.readRevision)',
    uses: ['new DeferredRange(field, response, execution)'],
    is: "readRevision(request, field === 'kvs' ? this.#transaction.revision - 1 : this.#transaction.readRevision)",
  },
  {
    name: 'revision-from-keys',
    bug: 'a restart takes the revision from the remaining puts, though a delete came last (etcd #17780, PR 6633)',
    file: 'mvcc/store.ts',
    was: `      ...marks,
      finishedCompactRevision: compactedRevision,
    })`,
    is: `      ...marks,
      revision: index.newest ?? 1,
      finishedCompactRevision: compactedRevision,
    })`,
    uses: ['const store = new Store(backend, index, { ...marks'],
    also: [
      {
        file: 'mvcc/restore.ts',
        was: '    kv.read(record.value)\n',
        is: `    kv.read(record.value)
    if (!tombstone) this.index.newest = revision.main
`,
        uses: ['const { revision, tombstone } = decodeRevision(record.key)'],
      },
    ],
  },
  {
    name: 'lost-tombstone',
    bug: 'a compaction removes the delete at its own revision (etcd #18089)',
    file: 'mvcc/key-index.ts',
    was: 'if (versionOf(older, first) === TOMBSTONE && mainOf(older, first) < revision) first++',
    is: 'if (versionOf(older, first) === TOMBSTONE) first++',
    also: [
      {
        file: 'mvcc/key-index.ts',
        was: 'if (index.version !== TOMBSTONE || index.main === revision) return index',
        is: 'if (index.version !== TOMBSTONE) return index',
      },
    ],
  },
  {
    name: 'forgotten-tombstone',
    bug: 'a restart forgets the delete at the compacted revision (etcd #19179)',
    file: 'mvcc/restore.ts',
    was: 'const isDead = tombstone && main < this.#marks.compactedRevision',
    is: 'const isDead = tombstone',
  },
  {
    name: 'tombstones-first',
    bug: 'a tombstone is reclaimed while an older put of its key is kept, so a start brings the key back',
    file: 'storage/state/reclaimer.ts',
    was: 'if (!isTombstone && deleted.has(hash)) held.add(hash)',
    is: 'if (!isTombstone && deleted.has(hash)) held.delete(hash)',
    profile: 'crash-storm',
  },
  {
    name: 'index-forgets-dead',
    bug: 'the saved index lacks the dead records that are kept',
    file: 'server/snapshot/index-image.ts',
    was: 'dead: new Uint8Array(one.dead)',
    is: 'dead: new Uint8Array(0), deadBytes: 0, heldBytes: 0, heldRecords: 0',
    profile: 'crash-storm',
  },
  {
    name: 'start-forgets-dead',
    bug: 'a start without the saved index overlooks the dead puts that are kept',
    file: 'mvcc/restore.ts',
    was: 'if (wasCompacted) this.#backend.discard(',
    is: 'if (wasCompacted) tombstone && this.#backend.discard(',
    uses: ['const tombstone = !isLive(index)'],
    profile: 'crash-storm',
  },
  {
    name: 'cut-before-checkpoint',
    bug: 'history is deleted before the checkpoint that records the compaction is durable',
    file: 'server/upkeep/compactor.ts',
    was: `    await snapshotter.barrier()
`,
    is: '',
  },
  {
    name: 'proposed-twice',
    bug: 'a request with unknown outcome is proposed again (etcd PR 8335)',
    file: 'server/consensus/proposer.ts',
    was: 'for (const proposal of this.#held.unblocked())',
    is: 'for (const proposal of [...this.#waiting.values()].slice(0, 20))',
    uses: ['const proposal = this.#waiting.get(applied.requestId)'],
    // Without the assertion, so that a checker has to notice the second write.
    also: [
      { file: 'server/consensus/proposal.ts', was: '!NEXT_STATES[from].includes(to)', is: 'false' },
    ],
  },
  {
    name: 'revoke-order',
    bug: "a lease's keys are deleted in the order of a map (etcd #6558)",
    file: 'lease/lease-keys.ts',
    was: '?? [...this.#few].sort()',
    is: '?? [...this.#few]',
  },
]
