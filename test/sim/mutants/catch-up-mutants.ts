/** Bugs in keeping old entries on disk, and in reading them for a follower. */

import type { Mutant } from './mutant.ts'

export const CATCH_UP_MUTANTS: readonly Mutant[] = [
  {
    name: 'stale-fetch',
    bug: 'the result of a read is sent although the follower needs other entries by now',
    file: 'raft/fetches.ts',
    was: 'progress.fetched = entries',
    is: 'progress.fetched = entries.map(($entry, $at) => ({ ...$entry, index: progress.next + $at }))',
    profile: 'catch-up',
  },
  {
    name: 'overwritten-tail-read',
    bug: 'a read returns entries that a later block has overwritten',
    file: 'storage/log/log-index.ts',
    was: 'this.#truncate(firstIndex)\nconst span',
    is: 'const span',
    profile: 'catch-up',
  },
  {
    name: 'hold-ends-at-install',
    bug: 'the log is released before the backlog of a snapshot is sent (hashicorp/consul#9609)',
    file: 'server/upkeep/log-retention.ts',
    was: "state !== 'StateReplicate' && snapshot === undefined",
    is: "state !== 'StateSnapshot'",
    profile: 'catch-up',
  },
  {
    name: 'cache-decides-snapshot',
    bug: 'a follower gets a snapshot for entries that are still on disk',
    file: 'raft/raft-log.ts',
    was: 'this.#evict(this.#applied, maxBytes / 2)',
    is: 'this.compact(this.#applied)',
    profile: 'catch-up',
  },
]
