/** Bugs in watches. */

import type { Mutant } from './mutant.ts'

export const WATCH_MUTANTS: readonly Mutant[] = [
  {
    name: 'position-in-one-outline',
    profile: 'large-revisions',
    bug: 'readers with different outlines of a revision share slices by the index of a run (0.12.0)',
    file: 'mvcc/event-walk.ts',
    was: 'this.#cursor = cursorAt(query.outline, position)',
    is: 'this.#cursor = { run: position.sub, key: position.key }',
    also: [
      {
        file: 'mvcc/event-walk.ts',
        was: 'this.#found.push({ sub, key,',
        is: 'this.#found.push({ sub: run, key',
        uses: ['#visit(run: number, key: Key, index: KeyIndex)'],
      },
      {
        file: 'mvcc/stored-events.ts',
        was: 'const name = `its name`\n const known = this.#slices.get(name)',
        is: `const name = [entry.name, position.sub, position.key].join()
    const known = this.#slices.get(name)`,
        uses: ['sliceAt(entry: StoredEvents, position: WalkPosition)'],
      },
    ],
  },
  {
    name: 'watch-goes-back',
    bug: 'a snapshot rewinds a watch to the revision at which it caught up (etcd #15271)',
    file: 'mvcc/watch-hub.ts',
    was: `      this.#detach(watcher)
      watcher.state = 'starving'`,
    is: `      const { next: $next } = watcher
      this.#detach(watcher)
      watcher.next = $next
      watcher.state = 'starving'`,
  },
  {
    name: 'deaf-after-snapshot',
    bug: 'watches miss the changes in a snapshot (etcd #9086)',
    file: 'mvcc/watch-hub.ts',
    was: "    for (const watcher of attached) if (watcher.state === 'starving') this.#classify(watcher)",
    is: `    for (const watcher of attached) {
      if (watcher.state !== 'starving') continue
      watcher.next = Math.max(watcher.next, currentRevision + 1)
      this.#classify(watcher)
    }`,
    uses: ['assert(currentRevision >= this.#revision'],
  },
  {
    name: 'no-future-at-snapshot',
    bug: 'a snapshot crashes the process if a watch starts at a future revision (etcd #9775)',
    file: 'mvcc/watch-hub.ts',
    was: `      this.#detach(watcher)
      watcher.state = 'starving'`,
    is: `      assert(watcher.next <= this.#revision + 1, 'a watch does not begin in the future')
      this.#detach(watcher)
      watcher.state = 'starving'`,
    uses: ['assert(currentRevision >= this.#revision'],
  },
  {
    name: 'early-events',
    profile: 'snapshots',
    bug: 'a snapshot makes a watch from a future revision start too early (etcd #20221)',
    file: 'mvcc/watch-hub.ts',
    was: `      this.#detach(watcher)
      watcher.state = 'starving'`,
    is: `      this.#detach(watcher)
      watcher.next = Math.min(watcher.next, currentRevision + 1)
      watcher.state = 'starving'`,
    uses: ['assert(currentRevision >= this.#revision'],
    test: {
      file: 'mvcc/watch-hub.test.ts',
      name: 'a synced watcher receives the missed revisions, then new ones',
    },
  },
  {
    name: 'early-progress',
    bug: 'a watch from a future revision gets progress before its start (etcd #19487)',
    file: 'mvcc/watch-stream.ts',
    was: "if (!isQuiet || watcher.state !== 'synced' || startRevision > revision) continue",
    is: "if (!isQuiet || watcher.state !== 'synced') continue",
  },
  {
    name: 'hasty-progress',
    bug: 'progress overtakes events (etcd #15220)',
    file: 'mvcc/watch-stream.ts',
    was: "if (state !== 'synced') return this.#hub.awaitRevision(this, false)",
    is: 'void state',
  },
  {
    name: 'lost-progress',
    bug: 'a progress request is never answered (etcd #17507)',
    file: 'mvcc/watch-stream.ts',
    was: `watcher.tail = undefined
    this.#answerProgress()`,
    is: 'watcher.tail = undefined',
  },
  {
    name: 'skipped-watch',
    bug: 'a watch that lags behind a compaction skips what it missed (etcd #17529)',
    file: 'mvcc/watch-hub.ts',
    was: '    if (watcher.next < this.#store.compactedRevision) {',
    is: `    const { compactedRevision: $compactedRevision } = this.#store
    if (watcher.state !== 'ended') watcher.next = Math.max(watcher.next, $compactedRevision)
    if (watcher.next < $compactedRevision) {`,
  },
  {
    name: 'shared-events',
    bug: 'lists of events are shared between watches and grow (etcd #17247)',
    file: 'mvcc/watch-stream.ts',
    was: 'output.ownEvents ??= [...output.events]',
    is: 'output.ownEvents ??= output.events as Uint8Array[]',
  },
  {
    name: 'no-id-0',
    bug: 'watch 0 cannot be cancelled (etcd PR 14563)',
    file: 'mvcc/watch-stream.ts',
    was: `    const watcher = this.#watchers.get(id)
    if (watcher === undefined) return
    this.#forget(watcher)`,
    is: `    const watcher = this.#watchers.get(id)
    if (watcher === undefined || id === 0n) return
    this.#forget(watcher)`,
  },
  {
    name: 'negative-start',
    bug: 'a watch from a negative revision replays everything (etcd PR 20707)',
    file: 'mvcc/watch-stream.ts',
    was: `    if (options.startRevision < 0) return this.reject('compacted')
`,
    is: '',
  },
  {
    name: 'compacted-prev-kv',
    bug: 'a previous value is looked up though it is compacted',
    file: 'mvcc/watch-event.ts',
    was: `    if (this.#revision - 1 < store.compactedRevision) return this.plain()
`,
    is: '',
  },
  {
    name: 'unmarked-fragments',
    bug: 'fragments of a response are not marked as fragments',
    file: 'server/services/watch/watch-response.ts',
    was: 'const head = { ...last, fragment: true }',
    is: 'const head = last',
  },
  {
    name: 'watch-stays-charged',
    bug: 'a watch that has ended stays in the client account',
    file: 'mvcc/watch-stream.ts',
    was: 'this.#account?.countWatch(sizeOf(watcher), -1)',
    is: 'this.#account?.countWatch(0, -1)',
  },
]
