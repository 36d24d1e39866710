/** Bugs in reads that wait for the disk or for their clients. */

import type { Mutant } from './mutant.ts'

export const SLOW_READ_MUTANTS: readonly Mutant[] = [
  {
    name: 'header-after-wait',
    bug: 'a cold range reports the revision at its end, not the one that it has read',
    file: 'server/reads/kv-reads.ts',
    was: 'return encoder.finish(rest)',
    is: 'return { ...encoder.finish(rest), header: headers.at(store.currentRevision) }',
    uses: ['const { access, clock, store, headers } = this.#parts'],
    profile: 'slow-reads',
  },
  {
    name: 'ranges-after-compare',
    bug: 'a transaction reads at a later revision than the compare that waited for the disk',
    file: 'server/reads/read-txn.ts',
    was: 'readRevision(op.value, revision)',
    is: 'readRevision(op.value, store.currentRevision)',
    uses: ['const revision = store.currentRevision'],
    profile: 'slow-reads',
  },
  {
    name: 'cold-read-unpinned',
    bug: 'a compaction removes the history of a read that waits for the disk',
    file: 'server/reads/kv-reads.ts',
    was: 'const pin = store.pin(revision)',
    is: 'const pin = store.pin(revision)\npin.release()',
    profile: 'slow-reads',
  },
  {
    name: 'install-during-read',
    bug: 'a snapshot replaces the state while a read waits for the disk',
    file: 'server/reads/sliced-reads.ts',
    was: 'await nextTurn()\nawait this.#idle()',
    is: 'await nextTurn()',
    profile: 'slow-reads',
  },
  {
    name: 'frozen-client-pins',
    bug: 'a stream keeps its pin while it waits for its client',
    file: 'server/reads/range-stream.ts',
    was: 'this.#pin.release()\nawait this.#waitOutside(wait)',
    is: 'await this.#waitOutside(wait)\nthis.#pin.release()',
    profile: 'slow-reads',
  },
  {
    name: 'frozen-client-blocks',
    bug: 'a snapshot waits for a stream that waits for its client',
    file: 'server/reads/range-stream.ts',
    was: 'await this.#waitOutside(wait)',
    is: 'await wait',
    profile: 'slow-reads',
  },
]
