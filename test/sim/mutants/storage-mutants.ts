/** Bugs in writing, truncating and loading data. */

import type { Mutant } from './mutant.ts'

export const STORAGE_MUTANTS: readonly Mutant[] = [
  {
    name: 'log-cut-early',
    bug: 'the log is cut before the checkpoint that covers it is durable (etcd #3591, #2819)',
    file: 'server/upkeep/snapshotter.ts',
    was: 'await this.#measure(() => this.#state.saveCheckpoint(encoded))',
    is: `const $saved = this.#measure(() => this.#state.saveCheckpoint(encoded))
    await this.#onDurable(index)
    await $saved`,
    uses: ['await this.#onDurable(index)'],
    profile: 'crash-storm',
  },
  {
    name: 'checkpoint-before-records',
    bug: 'the applied index is durable before the applied changes (etcd #13766)',
    file: 'storage/state/live-state.ts',
    was: '      await flusher.barrier()\n',
    is: '',
    profile: 'crash-storm',
  },
  {
    name: 'unsynced-log',
    bug: 'the log is not synced (negative control)',
    file: 'storage/log/log-segment.ts',
    was: 'this.#files.openAppender(this.directory, isSynced, writer)',
    is: 'this.#files.openAppender(this.directory, isSynced && false, writer)',
    profile: 'crash-storm',
  },
  {
    name: 'segment-before-anchor',
    bug: 'a part of the log is removed while the disk still records it as the start',
    file: 'storage/log/raft-log-store.ts',
    was: 'await this.#db.put(ANCHOR_KEY, encodeAnchor(anchor), { sync })',
    is: 'await this.#db.put(ANCHOR_KEY, encodeAnchor(anchor), { sync: sync && false })',
    profile: 'crash-storm',
  },
  {
    name: 'segment-too-soon',
    bug: 'a part of the log is removed although its last group commit is needed',
    file: 'storage/log/log-segments.ts',
    was: 'segment !== this.#newest && segment.lastSequence < sequence',
    is: 'segment !== this.#newest && segment.lastSequence <= sequence',
    profile: 'crash-storm',
  },
  {
    name: 'unsynced-checkpoint',
    bug: 'a checkpoint is not synced, and the log is cut up to it',
    file: 'storage/state/state-database.ts',
    was: 'return this.#copies.db.put(key, bytes, { sync: true })',
    is: 'return this.#copies.db.put(key, bytes, { sync: false })',
    // Otherwise the checkpoint would become durable a little later.
    also: [
      {
        file: 'storage/state/live-state.ts',
        was: '      await database.settleCopies()\n',
        is: '',
      },
    ],
    profile: 'crash-storm',
  },
  {
    name: 'log-before-state',
    bug: 'a snapshot restarts the log before the state is in place (etcd PR 13933)',
    file: 'server/consensus/raft-node.ts',
    was: `    await this.#events?.onSnapshot(snapshot)
    await this.#log.reset(snapshot.index)`,
    is: `    await this.#log.reset(snapshot.index)
    await this.#events?.onSnapshot(snapshot)`,
    profile: 'snapshots',
  },
  {
    name: 'log-not-restarted',
    bug: 'a crash between the state of a snapshot and its log leaves the old log (etcd PR 13933)',
    file: 'server/bootstrap/bootstrap.ts',
    was: '? await followInstalled(log, recoveredLog, checkpoint)',
    is: '? (void followInstalled, log, recoveredLog)',
    profile: 'snapshots',
  },
  {
    name: 'unpublished-state',
    bug: 'a snapshot is used before it is durable',
    file: 'storage/state/staged-state.ts',
    was: `      await database.barrier(this.#newestKey)
`,
    is: '',
    also: [
      {
        file: 'storage/state/state-directory.ts',
        was: '    await this.files.syncTree(this.staging)\n',
        is: '',
      },
    ],
    profile: 'snapshots',
  },
  {
    name: 'failed-write-ignored',
    bug: 'a failed write is not fatal, so later ones are acknowledged and lost (LevelDB, PostgreSQL fsync)',
    file: 'storage/log/raft-log-store.ts',
    was: "      (error: unknown) => this.#fail('writing to', error),\n    )\n    return this.#appending",
    is: '      () => this.#onDurable(block, checksum),\n    )\n    return this.#appending',
    uses: ['() => this.#onDurable(block, checksum)'],
    profile: 'bad-disks',
  },
  {
    name: 'failed-barrier-untold',
    bug: 'a checkpoint is saved although the records below it could not be made durable',
    file: 'storage/state/state-database.ts',
    was: '    await db.del(key)\n',
    is: '',
    profile: 'bad-disks',
  },
  {
    name: 'hole-in-log',
    bug: 'an unreadable record is treated as the end of the log (LevelDB drops what it cannot read)',
    file: 'storage/log/raft-log-store.ts',
    was: 'if (problem !== undefined) return problem\n    replay.add(block, block.checksum)',
    is: 'if (problem !== undefined) continue\n    replay.add(block, block.checksum)',
    also: [
      {
        file: 'storage/log/raft-log-store.ts',
        was: "if (typeof block === 'string') return `${where} cannot be read: ${block}`",
        is: "if (typeof block === 'string') continue",
      },
      // Otherwise the mark beside the log would reveal the loss.
      {
        file: 'storage/log/raft-log-store.ts',
        was: '  if (mark.sequence > lastSequence) {',
        is: '  if (mark.sequence > Infinity) {',
      },
    ],
    profile: 'bad-disks',
  },
  {
    name: 'short-log-is-whole',
    bug: 'a log that lost its acknowledged tail is treated as torn (FAST 2018, protocol-aware recovery)',
    file: 'storage/log/raft-log-store.ts',
    was: '  if (mark.sequence > lastSequence) {',
    is: '  if (mark.sequence > Infinity) {',
    profile: 'bad-disks',
  },
  {
    name: 'saved-index-outlives-cut',
    bug: 'a restart uses a saved index though a later index compaction has finished',
    file: 'server/snapshot/index-image.ts',
    was: 'const isOutdated = heading.compactedRevision < oldestUsable',
    is: 'const isOutdated = heading.compactedRevision < -Infinity',
    profile: 'crash-storm',
  },
]
